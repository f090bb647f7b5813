import type { Socket } from 'node:net';
import { clearInterval, setInterval } from 'node:timers';
import { messageOf, toError } from '@quorate/protocol/internal/realms';
import { CleanupStack } from '@quorate/replica/internal';
import { ServerError } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import type { DirectoryHost, WallClockWatch } from '@quorate/server/internal/directory-host';
import type { FileLock } from '@quorate/storage';
import type { OpenMemberOptions } from '../member-options.ts';
import { type RunningMember, runMember } from '../running-member.ts';
import { clientSocketOf, hostSocketOf, listenAt } from './shared-sockets.ts';
import { heartbeatMs, type HostState, identityOf, toSentError } from './shared-state.ts';

/** How long a connection may wait for the member to serve. Our client gives up after the same time, and connects again. */
const waitMaxMs = 20_000;

/**
 * Runs the member of a shared directory in the process that has the directory's lock, and serves all processes through the
 * sockets. It keeps the lock from before the start until after the close, so no other process starts while the member repairs itself.
 */
export class SharedHost implements DirectoryHost {
  readonly lock: FileLock;
  /** Why the member could not start, or has stopped. */
  failure: Error | null = null;
  readonly #configuration: ServerConfiguration;
  readonly #wallClock: WallClockWatch;
  /** The connections to the host socket, each with the line that it got last. */
  readonly #followers = new Map<Socket, string>();
  readonly #clients = new Set<Socket>();
  /** The connections to the client socket that wait for the member. */
  readonly #waiting = new Set<Socket>();
  readonly #closing = new AbortController();
  /** Closed in reverse order. */
  readonly #parts = new CleanupStack();
  #accept: ((socket: Socket) => void) | null = null;
  #running: RunningMember | null = null;
  #isReady = false;

  /** Listens, and begins to start the member. It owns `lock` from now on, also if it rejects with `listen-failed`. */
  static async open(
    lock: FileLock,
    options: OpenMemberOptions,
    configuration: ServerConfiguration,
    wallClock: WallClockWatch,
  ): Promise<SharedHost> {
    const host = new SharedHost(lock, configuration, wallClock);
    const [parts, { dataDir }] = [host.#parts, configuration];
    // The others try the lock when their connections end, so it must be free by then.
    parts.defer(() => host.#disconnect());
    parts.defer(async () => lock.release());
    try {
      for (const [path, accept] of [
        [clientSocketOf(dataDir), (socket: Socket) => host.#acceptClient(socket)],
        [hostSocketOf(dataDir), (socket: Socket) => host.#acceptFollower(socket)],
      ] as const) {
        const listening = await listenAt(path, accept);
        parts.defer(async () => listening[Symbol.asyncDispose]());
      }
    } catch (error) {
      await host.close();
      const message = `cannot make the sockets for shared: true in ${dataDir} (${messageOf(error)}): the directory must be on a local disk that has room and allows sockets`;
      throw new ServerError('listen-failed', message, error);
    }
    const heartbeat = setInterval(() => host.#publish(), heartbeatMs);
    parts.defer(() => clearInterval(heartbeat));
    const started = host.#start(options);
    parts.defer(async () => started.then(async () => host.#running?.member.close()));
    return host;
  }

  private constructor(lock: FileLock, configuration: ServerConfiguration, wallClock: WallClockWatch) {
    this.#wallClock = wallClock;
    this.lock = lock;
    this.#configuration = configuration;
  }

  clockStepMs(): number {
    return this.#wallClock.stepMs();
  }

  serve(accept: ((socket: Socket) => void) | null): void {
    this.#accept = accept;
    if (accept === null) return;
    for (const socket of this.#waiting) accept(socket.setTimeout(0));
    this.#waiting.clear();
  }

  /** Cancels the start or closes the member, and leaves the directory to the next host. Call it once. */
  async close(): Promise<void> {
    this.#closing.abort();
    this.#publish();
    await this.#parts.disposeAsync();
  }

  async #start(options: OpenMemberOptions): Promise<void> {
    const { signal } = this.#closing;
    try {
      this.#running = await runMember({ ...options, signal }, this.#configuration, this);
    } catch (error) {
      if (!signal.aborted) this.#fail(toError(error));
      return;
    }
    const { ready, failed } = this.#running.member;
    void failed.then((failure) => this.#fail(failure));
    // If `ready` rejects, the member has failed or is closed, and the state says that.
    void Promise.allSettled([ready]).then(([{ status }]) => {
      this.#isReady = status === 'fulfilled';
      this.#publish();
    });
    this.#publish();
  }

  #fail(failure: Error): void {
    this.failure = failure;
    this.#publish();
  }

  #acceptClient(socket: Socket): void {
    this.#clients.add(socket);
    socket.on('error', () => socket.destroy());
    socket.once('close', () => {
      this.#clients.delete(socket);
      this.#waiting.delete(socket);
    });
    if (this.#accept !== null) return this.#accept(socket);
    // Nobody reads a waiting connection, so the end of its client would go unnoticed.
    this.#waiting.add(socket.setTimeout(waitMaxMs, () => this.#waiting.has(socket) && socket.destroy()));
  }

  #acceptFollower(socket: Socket): void {
    this.#followers.set(socket, '');
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#followers.delete(socket));
    socket.resume();
    this.#publish();
  }

  #publish(): void {
    const line = JSON.stringify(this.#state());
    for (const [socket, last] of this.#followers) {
      // A process that does not read gets the newest state when it reads again.
      if (socket.writableLength > 0) continue;
      socket.write(line === last ? '\n' : `${line}\n`);
      this.#followers.set(socket, line);
    }
  }

  #state(): HostState {
    const running = this.#closing.signal.aborted ? null : this.#running;
    return {
      ...identityOf(this.#configuration),
      pid: process.pid,
      isOpen: running !== null,
      isReady: this.#isReady,
      isLeader: running?.member.isLeader ?? false,
      clientUrls: running?.member.clientUrls ?? [],
      trouble: running?.trouble() ?? null,
      failure: this.failure && toSentError(this.failure),
    };
  }

  #disconnect(): void {
    for (const socket of [...this.#clients, ...this.#followers.keys()]) socket.destroy();
  }
}
