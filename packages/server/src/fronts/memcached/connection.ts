import type { Socket } from 'node:net';
import { authFailure, type IncomingCall, Reservation, toApiError } from '@quorate/api';
import { StoreError } from '@quorate/kv';
import type { Author } from '@quorate/protocol';
import type { CancelSignal, Timer } from '@quorate/replica';
import { carryCertifiedName, certifiedNameOf } from '../../network/tls/certified-name.ts';
import type { Command, StorageCommand } from './command.ts';
import { type ItemCommand, failure } from './command-executor.ts';
import { CommandParser } from './command-parser.ts';
import { CommandWave, startsEarly } from './command-wave.ts';
import { logIn } from './password-login.ts';
import { unauthenticated } from './reply.ts';
import { ReplyWriter } from './reply-writer.ts';
import type { Service } from './service.ts';

/**
 * The timeout, in milliseconds, for three waits: for the rest of a command, for the login if authentication is on, and
 * for the client to close its side of the connection after the member has closed its own.
 */
const commandTimeoutMs = 10_000;
/** The largest name and password together, in bytes. */
const loginMaxBytes = 1_024;
/** A connection may buffer this much of an incomplete command without reserving memory. */
const freeBytes = 64 * 1024;

/** Why a connection is closed, by its first byte. Read as text, such a request hangs, and lines in its data run as commands. */
const foreignProtocols: ReadonlyMap<number | undefined, string> = new Map([
  [
    0x80,
    "memcached's binary protocol is not supported; set the client to the text protocol (for PHP's sessions, memcached.sess_binary_protocol = Off)",
  ],
  [
    0x16,
    'it began a TLS handshake on a memcached:// port; turn off TLS in the client, or listen at memcacheds://',
  ],
]);

/** A command is executed even if its client closes the connection right after it. */
const neverCancelled: CancelSignal = {
  aborted: false,
  addEventListener: () => undefined,
  removeEventListener: () => undefined,
};

/**
 * One client connection. Its commands run in waves, and the replies are sent in the order of the commands. Nothing is
 * read from the network while a wave runs.
 */
export class Connection implements IncomingCall {
  readonly timeoutMs = null;
  readonly signal = neverCancelled;
  readonly connection: { readonly remoteAddress: string | undefined };
  /** The user who has logged in with a password. */
  #login: Author | undefined = undefined;
  readonly #socket: Socket;
  readonly #service: Service;
  readonly #parser: CommandParser;
  readonly #writer: ReplyWriter;
  readonly #memory: Reservation;
  /** A parsed command that did not fit into the previous wave. */
  #next: Command | null = null;
  #timer: Timer | null = null;
  #hasRead = false;
  #isBusy = false;
  #isStopping = false;

  constructor(socket: Socket, service: Service) {
    this.#socket = socket;
    this.#service = service;
    this.connection = { remoteAddress: socket.remoteAddress };
    carryCertifiedName(socket, this.connection);
    service.clients?.connect(socket, 'memcached', this.connection);
    this.#parser = new CommandParser(service.valueMaxBytes);
    this.#writer = new ReplyWriter(socket, this.connection, service);
    this.#memory = new Reservation(service.memory, this.connection);
  }

  metadata(): null {
    return null;
  }

  /** The user who has logged in with a password, or otherwise with a certificate. */
  get login(): Author | undefined {
    if (this.#login !== undefined) return this.#login;
    const user = certifiedNameOf(this.connection);
    return user === null ? undefined : { user, revision: this.#service.auth.revision };
  }

  /** Serves the client until the connection closes. */
  start(): void {
    const socket = this.#socket;
    // A client may close its side after the last command, and still wait for the replies.
    socket.allowHalfOpen = true;
    socket.on('readable', () => void this.#work());
    socket.once('end', () => void this.#work());
    socket.once('close', () => {
      this.#stopTimer();
      this.#memory.resize(0);
    });
    this.#watchTime();
  }

  /** Closes the connection as soon as no command runs. */
  stop(): void {
    this.#isStopping = true;
    if (!this.#isBusy) this.#socket.destroySoon();
  }

  async #work(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    const socket = this.#socket;
    try {
      for (let bytes = this.#read(); bytes !== null; bytes = this.#read()) {
        this.#parser.push(bytes);
        // Take turns, because parsing a long line is slow, and many clients may send long lines at once.
        if (this.#parser.heldBytes > freeBytes) await this.#service.items.turn(this);
        while (await this.#runWave());
        if (socket.destroyed) break;
        await this.#reserve();
        this.#watchTime();
      }
    } catch (error) {
      if (toApiError(error) === null) {
        const message = 'a memcached command failed in a way that is a fault of the server';
        this.#service.logger.error({ err: error }, message);
      }
      socket.destroy();
    }
    this.#isBusy = false;
    if (socket.readableEnded || this.#isStopping) socket.destroySoon();
  }

  #read(): Buffer | null {
    if (this.#isStopping || this.#socket.writableEnded) return null;
    const bytes = this.#socket.read() as Buffer | null;
    if (bytes === null) return null;
    this.#service.statistics.add('bytes_read', bytes.length);
    const refusal = this.#hasRead ? undefined : foreignProtocols.get(bytes[0]);
    this.#hasRead = true;
    if (refusal === undefined) return bytes;
    this.#service.clients?.failures.add(this.connection, 'protocol', refusal);
    this.#isStopping = true;
    return null;
  }

  /** Returns false if there is no complete command, or if the connection ends. */
  async #runWave(): Promise<boolean> {
    if (this.#socket.writableEnded || this.#socket.destroyed) return false;
    if (this.#service.access.shutsOut(this.connection)) {
      this.#closeWith(authFailure('protected-mode'));
      return false;
    }
    if (this.#mustLogIn()) return this.#runBeforeLogin();
    this.#parser.valueMaxBytes = this.#service.valueMaxBytes;
    const wave = new CommandWave();
    for (;;) {
      const command = this.#next ?? this.#parser.next();
      this.#next = null;
      if (command === null) break;
      if (wave.add(command)) continue;
      this.#next = command;
      break;
    }
    if (wave.commands.length === 0) return false;
    await this.#run(wave);
    return true;
  }

  async #run({ commands, readKeys }: CommandWave): Promise<void> {
    this.#stopTimer();
    const { items, executor } = this.#service;
    const caughtUp = readKeys.length === 0 ? Promise.resolve() : items.catchUp(readKeys, this);
    caughtUp.catch(() => undefined); // Each command that waits for it reports the error.
    const started = commands.map((command) => {
      if (!startsEarly(command)) return null;
      const running = executor.execute(command as ItemCommand, this, caughtUp);
      running.catch(() => undefined); // It is awaited below, unless another one fails first.
      return running;
    });
    for (const [index, command] of commands.entries()) {
      const running = started[index] ?? null;
      if (running !== null) this.#writer.add(await running);
      else await this.#answer(command, caughtUp);
      await this.#writer.room();
    }
    this.#writer.flush();
  }

  /** Executes a command that changes no item when its reply is due, so that few replies wait in memory. */
  async #answer(command: Command, caughtUp: Promise<void>): Promise<void> {
    const { executor, serverCommands } = this.#service;
    switch (command.kind) {
      case 'get':
        for await (const answer of executor.get(command, this, caughtUp)) {
          if (this.#socket.destroyed) return;
          this.#writer.add(answer);
          await this.#writer.room();
        }
        return;
      case 'quit':
        if (command.line !== null) this.#writer.add([`${command.line}\r\n`]);
        this.#writer.flush();
        this.#socket.end();
        return;
      case 'flush':
      case 'stats':
      case 'version':
      case 'verbosity':
      case 'no-op':
        this.#writer.add(await serverCommands.execute(command, this));
        return;
      case 'meta-get':
      case 'store':
      case 'arithmetic':
      case 'delete':
      case 'touch':
      case 'debug':
      case 'refused':
        this.#writer.add(await executor.execute(command, this, caughtUp));
    }
  }

  /** Whether the client must log in before anything else. */
  #mustLogIn(): boolean {
    try {
      this.#service.auth.rightsOf(this.login);
      return false;
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      this.#login = undefined;
      return true;
    }
  }

  /** As in memcached, the first `set` logs in with its data, and no other command is executed. */
  async #runBeforeLogin(): Promise<boolean> {
    this.#parser.valueMaxBytes = loginMaxBytes;
    const command = this.#next ?? this.#parser.next();
    this.#next = null;
    if (command === null) return false;
    const isLogin = command.kind === 'store' && command.mode === 'set' && command.reply.style === 'text';
    if (command.kind === 'quit') await this.#answer(command, Promise.resolve());
    else this.#writer.add([`${isLogin ? await this.#logIn(command) : unauthenticated}\r\n`]);
    this.#writer.flush();
    await this.#writer.room();
    return true;
  }

  async #logIn({ data }: StorageCommand): Promise<string> {
    const { statistics } = this.#service;
    this.#stopTimer();
    statistics.add('auth_cmds');
    try {
      const author = await logIn(Buffer.from(data).toString('utf8'), this, this.#service);
      if (author === null) return 'CLIENT_ERROR bad authentication token format';
      this.#login = author;
      return 'STORED';
    } catch (error) {
      statistics.add('auth_errors');
      const isWrong = toApiError(error)?.status === 'invalid-argument';
      return isWrong ? 'CLIENT_ERROR authentication failure' : failure(error).join('').trimEnd();
    }
  }

  /**
   * Reserves memory for a large incomplete command. If the pool has no room, closes the connection, and deletes the
   * item that the command was to replace.
   */
  async #reserve(): Promise<void> {
    const { heldBytes } = this.#parser;
    try {
      this.#memory.resize(heldBytes > freeBytes ? heldBytes : 0);
    } catch (error) {
      const key = this.#parser.replacedKey;
      if (key !== null) await this.#service.items.delete(key, this);
      this.#closeWith(error);
    }
  }

  #closeWith(error: unknown): void {
    this.#writer.add(failure(error));
    this.#writer.flush();
    this.#socket.destroySoon();
  }

  /**
   * Closes the connection if a command is not complete in time, or if the client does not log in or disconnect in time.
   */
  #watchTime(): void {
    if (this.#parser.isWithinCommand || this.#socket.writableEnded || this.#mustLogIn()) {
      this.#timer ??= this.#service.clock.setTimer(commandTimeoutMs, () => this.#socket.destroy());
    } else {
      this.#stopTimer();
    }
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}
