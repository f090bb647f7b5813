import type { Socket } from 'node:net';
import { createInterface } from 'node:readline';
import { clearInterval, setInterval } from 'node:timers';
import { setTimeout as sleep } from 'node:timers/promises';
import { codeOf, messageOf, toError } from '@quorate/protocol/internal/realms';
import { ServerError } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { lockDirectory, WallClockWatch } from '@quorate/server/internal/directory-host';
import type { OpenMemberOptions } from '../member-options.ts';
import { stopped, type Trouble } from '../member-trouble.ts';
import { SharedHost } from './shared-host.ts';
import { connectTo, hostSocketOf } from './shared-sockets.ts';
import { findMismatch, fromSentError, heartbeatMs, type HostState, identityOf } from './shared-state.ts';

/** The pause before the next try of the lock, while its holder has no socket. A new host listens within a few of them. */
const retryPauseMs = 25;
/** After so many tries in a row, the holder counts as one that does not share the directory. Later tries are rarer. */
const unsharedTries = 80;
const unsharedPauseMs = 500;
/** After so many missed heartbeats, errors say that the host is paused or blocked. */
const silentBeats = 3;
/** After so many, `openMember` gives up. Beats are counted, not timed, so that a pause of this process does not count. */
const openBeatsMax = 100;

const takeoverHint = 'Try again. Another process takes over when the host has ended.';
const silenceHint =
  'Only the end of that process lets another one take over. Resume or kill it, and keep long synchronous work off its event loop.';

/**
 * One process's use of a shared data directory. It tries the directory's lock, and hosts the member if it gets that. Then it
 * follows the host, which may be itself, until that connection ends, and tries the lock again. Nothing else decides who hosts.
 *
 * A failure of the running member is final for every process, and so is the failure of a process's own start. So each process
 * makes at most one start that fails.
 */
export class SharedDirectory {
  /** Resolves when the member first runs in some process. Rejects if it cannot, and with `start-cancelled` after `close`. */
  readonly opened: Promise<void>;
  /** Like `EmbeddedMember.ready`, but it stays pending at a failure or a close. */
  readonly ready: Promise<void>;
  readonly failed: Promise<Error>;
  /** The state of the host, while that has an open member. */
  state: HostState | null = null;
  /** The holder of the lock, such as `process 7`. */
  holder = 'another process';
  readonly #options: OpenMemberOptions;
  readonly #configuration: ServerConfiguration;
  readonly #opening = Promise.withResolvers<void>();
  readonly #readiness = Promise.withResolvers<void>();
  readonly #failing = Promise.withResolvers<Error>();
  readonly #ending = new AbortController();
  readonly #listeners = new Set<() => void>();
  #ended: Promise<void> = Promise.resolve();
  #host: SharedHost | null = null;
  #failure: Error | null = null;
  #hasOpened = false;
  #missedBeats = 0;
  /** Why the holder of the lock cannot be reached, once that has lasted. */
  #unreachable: Trouble | null = null;
  /** Set while the host has another `name` or other `members`. */
  #wrongHost: Trouble | null = null;

  /** `configuration.dataDir` is absolute, and exists. */
  static open(options: OpenMemberOptions, configuration: ServerConfiguration): SharedDirectory {
    const directory = new SharedDirectory(options, configuration);
    directory.#ended = directory.#run();
    // `close` reports a failure to close the member, and the program calls that later.
    void Promise.allSettled([directory.#ended]);
    return directory;
  }

  private constructor(options: OpenMemberOptions, configuration: ServerConfiguration) {
    this.#options = options;
    this.#configuration = configuration;
    this.opened = this.#opening.promise;
    this.ready = this.#readiness.promise;
    this.failed = this.#failing.promise;
  }

  get hasEnded(): boolean {
    return this.#ending.signal.aborted;
  }

  /** Why the member cannot serve this process. Null if nothing is known to be wrong. */
  trouble(): Trouble | null {
    if (this.#failure !== null) return stopped(this.#failure);
    if (this.#unreachable !== null) return this.#unreachable;
    if (this.#missedBeats >= silentBeats)
      return { cause: `does not answer: its host, ${this.holder}, is paused or blocked`, hint: silenceHint };
    if (this.#wrongHost !== null) return this.#wrongHost;
    return this.state === null
      ? { cause: 'is moving to another process', hint: takeoverHint }
      : this.state.trouble;
  }

  /** Calls `listener` when a host has opened the member, and when this process stops using the directory. Returns its removal. */
  onChange(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => this.#listeners.delete(listener);
  }

  /** Closes the member if this process hosts it. Rejects if that fails, unless the member had failed before. Idempotent. */
  async close(): Promise<void> {
    this.#end(new ServerError('start-cancelled', 'the start was cancelled'));
    // What has stopped the member, such as a full disk, fails its close too. `failed` has told that to all processes alike.
    await (this.#failure === null ? this.#ended : Promise.allSettled([this.#ended]));
  }

  async #run(): Promise<void> {
    using wallClock = WallClockWatch.start();
    try {
      for (let tries = 0; !this.hasEnded; ) {
        const socket = await this.#reachHost(tries, wallClock);
        const hasAnswered = socket !== null && (await this.#follow(socket));
        tries = hasAnswered ? 0 : tries + 1;
        if (tries > 0) await this.#pause(tries > unsharedTries ? unsharedPauseMs : retryPauseMs);
      }
    } catch (error) {
      this.#fail(toError(error));
    }
    await this.#host?.close();
  }

  /** Becomes the host if the lock is free, and connects to the host. Null if the holder of the lock does not listen. */
  async #reachHost(tries: number, wallClock: WallClockWatch): Promise<Socket | null> {
    const { dataDir } = this.#configuration;
    if (this.#host === null) {
      const result = await lockDirectory(dataDir);
      if (result.kind === 'acquired')
        this.#host = await SharedHost.open(result.lock, this.#options, this.#configuration, wallClock);
      this.holder = result.kind === 'acquired' ? `process ${process.pid}` : result.by;
    }
    try {
      return await connectTo(hostSocketOf(dataDir));
    } catch (error) {
      if (tries >= unsharedTries) this.#noteUnreachable(error);
      return null;
    }
  }

  #noteUnreachable(error: unknown): void {
    // The queue of a socket is full if its process accepts no connections.
    const isSilent = codeOf(error) === 'EAGAIN';
    const inUse = `the data directory ${this.#configuration.dataDir} is in use by ${this.holder}`;
    const problem = isSilent
      ? `${inUse}, which is paused or blocked`
      : `${inUse}, which does not share it (${messageOf(error)})`;
    const hint = isSilent
      ? silenceHint
      : 'That process was opened without shared: true, has a release before 0.7.0, or runs on another machine: stop it first. Otherwise it is blocked in its start, or its folder sockets was deleted.';
    if (!this.#hasOpened) throw new ServerError('locked', `${problem}. ${hint}`, error);
    this.#unreachable = { cause: `cannot be reached: ${problem}`, hint };
  }

  /** Reads the host's states until the connection ends. Resolves to false if the host has sent nothing. */
  async #follow(socket: Socket): Promise<boolean> {
    if (this.hasEnded) socket.destroy();
    const lines = createInterface({ input: socket });
    socket.once('close', () => lines.close());
    // An error of the socket means that the host has ended, like any other end of the connection.
    lines.on('error', () => lines.close());
    const ended = new Promise((resolve) => lines.once('close', resolve));
    let hasAnswered = false;
    lines.on('line', (line) => {
      [hasAnswered, this.#missedBeats, this.#unreachable] = [true, 0, null];
      if (line !== '') this.#receive(line);
    });
    const beats = setInterval(() => this.#missBeat(), heartbeatMs);
    const stopListening = this.onChange(() => this.hasEnded && socket.destroy());
    await ended;
    stopListening();
    clearInterval(beats);
    socket.destroy();
    [this.state, this.#missedBeats, this.#wrongHost] = [null, 0, null];
    return hasAnswered;
  }

  #missBeat(): void {
    this.#missedBeats += 1;
    if (this.#hasOpened || this.#missedBeats < openBeatsMax) return;
    const message = `the data directory ${this.#configuration.dataDir} is in use by ${this.holder}, which is paused or blocked. ${silenceHint}`;
    this.#fail(new ServerError('locked', message));
  }

  #receive(line: string): void {
    // A host that is killed while it writes leaves a part of a line.
    if (this.hasEnded || !line.endsWith('}')) return;
    const state = JSON.parse(line) as HostState;
    this.holder = `process ${state.pid}`;
    const mismatch = findMismatch(identityOf(this.#configuration), state, this.holder);
    if (mismatch !== null) {
      // A process with wrong options may get the lock between two hosts. Those that use the member already wait for its end.
      if (state.isOpen && !this.#hasOpened) this.#fail(mismatch);
      this.#wrongHost = { cause: `cannot be used: ${mismatch.message}`, hint: `Stop ${this.holder}.` };
      return;
    }
    // Another process's start may have failed because of its own options, so one that has used the member tries for itself.
    const triesItself = this.#hasOpened && this.#host === null && !state.isOpen && this.state === null;
    if (state.failure !== null && !triesItself)
      return this.#fail(this.#host?.failure ?? fromSentError(state.failure));
    const isNew = this.state === null && state.isOpen;
    this.state = state.isOpen ? state : null;
    if (state.isOpen && state.isReady) this.#readiness.resolve();
    if (!isNew) return;
    this.#hasOpened = true;
    this.#opening.resolve();
    for (const listener of this.#listeners) listener();
  }

  #fail(failure: Error): void {
    if (this.hasEnded) return;
    this.#failure = failure;
    this.#failing.resolve(failure);
    this.#end(failure);
  }

  #end(reason: Error): void {
    this.state = null;
    this.#opening.reject(reason);
    this.#ending.abort();
    for (const listener of this.#listeners) listener();
  }

  async #pause(ms: number): Promise<void> {
    const { signal } = this.#ending;
    await sleep(ms, undefined, { signal }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }
}
