import { rm } from 'node:fs/promises';
import type { Server, Socket } from 'node:net';
import { clearInterval, setInterval } from 'node:timers';
import type { diagnostics } from '@quorate/protocol';
import { messageOf, toError } from '@quorate/protocol/realms';
import { CleanupStack } from '@quorate/replica';
import { ServerError } from '@quorate/server';
import type { ServerConfiguration } from '@quorate/server/configuration';
import type { DirectoryHost, HostDescription, WallClockWatch } from '@quorate/server/directory-host';
import { clientSocketOf, handoverSocketOf, hostSocketOf } from '@quorate/server/directory-sockets';
import type { FileLock } from '@quorate/storage';
import { readVersion } from '../version.ts';
import { warnOnce } from '../member-configuration.ts';
import type { OpenMemberOptions } from '../member-options.ts';
import { type RunningMember, runMember } from '../running-member.ts';
import { backupConcerns, hadBackup, recordBackup } from './backup-concerns.ts';
import type { DirectoryIdentity } from './directory-identity.ts';
import { type EssentialOptions, essentialAfterBackup } from './essential-options.ts';
import { type Guest, type GuestObserver, Guests } from './guests.ts';
import type { OwnBackups } from './own-backups.ts';
import { keepListening, openServer } from './shared-sockets.ts';
import { heartbeatMs, type HostState, identityOf, toSentError } from './shared-state.ts';

/** How long a connection may wait for the member to serve. Our client gives up after the same time, and connects again. */
const waitMaxMs = 20_000;

/** The process in which a host runs. */
export interface HostingProcess {
  readonly options: OpenMemberOptions;
  readonly configuration: ServerConfiguration;
  readonly capabilities: readonly string[];
  readonly essentialOptions: EssentialOptions;
  readonly backups: OwnBackups;
  readonly identity: DirectoryIdentity | null;
  /** See `HostState`. */
  readonly handoverPauseSeconds: number;
  /** Gets the state whenever the other processes do, until the host has released the lock. */
  receiveOwn(state: HostState): void;
}

/** What the process must decide about. */
export type HostEvent =
  | { readonly finding: 'start-failed' | 'member-failed'; readonly error: Error }
  | { readonly finding: 'handover-asked' };

/**
 * Runs the member of a shared directory in the process that has the directory's lock, and serves all processes through the
 * sockets. It keeps the lock from before the start until after the close, so no other process starts while the member repairs itself.
 */
export class SharedHost implements DirectoryHost, GuestObserver {
  readonly lock: FileLock;
  readonly hasSearchedBackup: boolean;
  readonly #process: HostingProcess;
  readonly #wallClock: WallClockWatch;
  readonly #guests: Guests;
  readonly #essentialOptions: EssentialOptions;
  readonly #clients = new Set<Socket>();
  /** The connections to the client socket that wait for the member. */
  readonly #waiting = new Set<Socket>();
  readonly #closing = new AbortController();
  /** Closed in reverse order. */
  readonly #parts = new CleanupStack();
  #heartbeat: NodeJS.Timeout | undefined;
  #handoverServer: Server | null = null;
  #accept: ((socket: Socket) => void) | null = null;
  #running: RunningMember | null = null;
  #isReady = false;
  #recording: Promise<void> = Promise.resolve();
  #hasLock = true;
  #stop: HostEvent | null = null;
  /** The failure that the other processes are told of. */
  #announced: Error | null = null;
  #asker: Guest | null = null;
  #wake: (event: HostEvent | null) => void = () => undefined;

  /** Listens, and begins to start the member. It owns `lock` from now on, also if it rejects with `listen-failed`. */
  static async open(
    lock: FileLock,
    owner: HostingProcess,
    wallClock: WallClockWatch,
    hasSearchedBackup: boolean,
  ): Promise<SharedHost> {
    const host = new SharedHost(lock, owner, wallClock, hasSearchedBackup);
    const [parts, { dataDir }] = [host.#parts, owner.configuration];
    parts.defer(async () => {
      host.#hasLock = false;
      await lock.release();
    });
    try {
      for (const [path, accept] of [
        [clientSocketOf(dataDir), (socket: Socket) => host.#acceptClient(socket)],
        [hostSocketOf(dataDir), (socket: Socket) => host.#guests.accept(socket)],
      ] as const) {
        const listening = await keepListening(path, owner.identity, accept);
        parts.defer(async () => listening[Symbol.asyncDispose]());
      }
    } catch (error) {
      await host.close();
      const message = `cannot make the sockets for shared: true in ${dataDir} (${messageOf(error)}): the directory must be on a local disk that has room and allows sockets`;
      throw new ServerError('listen-failed', message, error);
    }
    // The host that has handed over to this one needs its socket until this member is open.
    parts.defer(async () => {
      if (host.#running !== null && host.#guests.chosen === null)
        await rm(handoverSocketOf(dataDir), { force: true });
    });
    host.#heartbeat = setInterval(() => {
      host.#guests.beat();
      host.#publish();
    }, heartbeatMs);
    parts.defer(async () => host.#recording);
    const started = host.#start();
    parts.defer(async () => started.then(async () => host.#running?.close()));
    return host;
  }

  private constructor(
    lock: FileLock,
    owner: HostingProcess,
    wallClock: WallClockWatch,
    hasSearchedBackup: boolean,
  ) {
    this.lock = lock;
    this.hasSearchedBackup = hasSearchedBackup;
    this.#process = owner;
    this.#wallClock = wallClock;
    this.#guests = new Guests(owner.capabilities, this);
    const { configuration, essentialOptions } = owner;
    this.#essentialOptions = hadBackup(configuration.dataDir)
      ? essentialAfterBackup(essentialOptions, configuration)
      : essentialOptions;
  }

  clockStepMs(): number {
    return this.#wallClock.stepMs();
  }

  describe(): HostDescription {
    return { pid: process.pid, release: readVersion(), processes: this.#guests.count + 1 };
  }

  olderSuccessor(): string | null {
    return this.#guests.olderSuccessor(readVersion());
  }

  concerns(): readonly diagnostics.Concern[] {
    const concerns = backupConcerns(this.#process.configuration, this.#guests.introductions);
    const older = this.olderSuccessor();
    if (older === null) return concerns;
    const text = `release ${older} shares the directory, and is older than the host`;
    const advice =
      'Upgrade that process. It prevents a raise of the cluster version, and may be unable to take over after one.';
    return [...concerns, { check: 'versions', isFailure: false, text, advice }];
  }

  serve(accept: ((socket: Socket) => void) | null): void {
    this.#accept = accept;
    if (accept === null) return;
    // Until now the member may have waited for others, without a folder `state`. A script may close it before it is ready.
    this.#recording = this.#recordBackup();
    for (const socket of this.#waiting) accept(socket.setTimeout(0));
    this.#waiting.clear();
  }

  guestsChanged(): void {
    this.#publish();
  }

  askedForHandover(guest: Guest): void {
    if (this.#closing.signal.aborted || this.#guests.chosen !== null) return;
    this.#asker = guest;
    this.#wake({ finding: 'handover-asked' });
  }

  /** Resolves to the next event, or to null after `interrupt`. */
  async nextEvent(): Promise<HostEvent | null> {
    return this.#stop ?? new Promise((resolve) => (this.#wake = resolve));
  }

  interrupt(): void {
    this.#wake(null);
  }

  /** Tells the other processes that the member could not start, or has stopped. */
  announce(failure: Error): void {
    this.#announced = failure;
    this.#publish();
  }

  /** Cancels the start or closes the member, and leaves the directory to the next host. */
  async close(): Promise<void> {
    // The others try the lock when their connections end, so it must be free by then.
    await this.#release().finally(() => this.dismissGuests());
  }

  /**
   * Like `close`, but only the process that has asked learns that the lock is free. The others stay connected until
   * `dismissGuests`, and processes that arrive meanwhile connect too, so that none of them gets the lock first.
   */
  async handOver(): Promise<void> {
    this.#guests.chosen = this.#asker;
    // From now on the state must not say that the member is open, or the pause would look like a handover that has failed.
    this.#closing.abort();
    const path = handoverSocketOf(this.#process.configuration.dataDir);
    try {
      this.#handoverServer = await openServer(path, (socket) => this.#guests.accept(socket));
    } finally {
      await this.#release().finally(() => this.#guests.chosen?.socket.destroy());
    }
  }

  dismissGuests(): void {
    clearInterval(this.#heartbeat);
    this.#handoverServer?.close();
    this.#guests.disconnect();
  }

  async #release(): Promise<void> {
    this.#closing.abort();
    this.#publish();
    try {
      await this.#parts.disposeAsync();
    } finally {
      for (const socket of this.#clients) socket.destroy();
    }
  }

  async #start(): Promise<void> {
    const { signal } = this.#closing;
    const { options, configuration } = this.#process;
    try {
      this.#running = await runMember({ ...options, signal }, configuration, this);
    } catch (error) {
      if (!signal.aborted) this.#fail(toError(error));
      return;
    }
    const { ready, failed } = this.#running;
    void failed.then((failure) => this.#fail(failure));
    void ready.then(() => {
      this.#isReady = this.#stop === null && !signal.aborted;
      this.#publish();
    });
    this.#publish();
  }

  async #recordBackup(): Promise<void> {
    await recordBackup(this.#process.configuration).catch((error: unknown) =>
      warnOnce(`doctor will not know that this store had a backup: ${messageOf(error)}`, 'QUORATE_SHARED'),
    );
  }

  #fail(error: Error): void {
    this.#stop = { finding: this.#isReady ? 'member-failed' : 'start-failed', error };
    this.#wake(this.#stop);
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

  #publish(): void {
    const state = this.#state();
    if (this.#hasLock) this.#process.receiveOwn(state);
    const { handoverPauseSeconds } = this.#process;
    this.#guests.publish({ ...state, handoverPauseSeconds }, this.#running !== null);
  }

  #state(): HostState {
    const { configuration, capabilities, backups, identity } = this.#process;
    const running = this.#closing.signal.aborted ? null : this.#running;
    return {
      ...identityOf(configuration),
      ...this.describe(),
      isOpen: running !== null,
      isReady: this.#isReady,
      isLeader: running?.isLeader() ?? false,
      clientUrls: running?.clientUrls() ?? [],
      trouble: running?.trouble() ?? null,
      failure: this.#announced && toSentError(this.#announced),
      capabilities,
      essentialOptions: this.#essentialOptions,
      backups: backups.targets,
      directory: identity?.file,
      isHandingOver: this.#guests.chosen !== null,
    };
  }
}
