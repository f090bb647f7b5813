import { addAbortListener } from 'node:events';
import type { Socket } from 'node:net';
import { performance } from 'node:perf_hooks';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf, toError } from '@quorate/protocol/realms';
import type { ServerConfiguration } from '@quorate/server/configuration';
import { ServerError } from '@quorate/server/errors';
import { callHost, handoverSocketOf, lastHolderOf } from '@quorate/server/directory-sockets';
import { warnOnce } from '../member-configuration.ts';
import type { OpenMemberOptions } from '../member-options.ts';
import { readVersion } from '../version.ts';
import { backupsOf, capabilitiesOf } from './capabilities.ts';
import { CapabilityWarnings } from './capability-warnings.ts';
import { decideHosting, deservesHandover, unsharedTries } from './decide-hosting.ts';
import { type DirectoryIdentity, identifyDirectory, isSameDirectory } from './directory-identity.ts';
import { type EssentialOptions, essentialOptionsOf, findLosses } from './essential-options.ts';
import { describeFinding, findShortage, type Found, withCause } from './findings.ts';
import { followHost } from './follow-host.ts';
import type { Hosting } from './hosting.ts';
import { OwnBackups } from './own-backups.ts';
import type { HostingProcess, SharedHost } from './shared-host.ts';
import {
  findMismatch,
  findOutdatedHost,
  fromSentError,
  type HostState,
  identityOf,
  type Introduction,
} from './shared-state.ts';
import { SharedView, silenceHint } from './shared-view.ts';
import { runsBackup, Succession } from './succession.ts';

/** The pause before the next look for a host. A new host listens within a few of them. */
const retryPauseMs = 25;
/** The pause after `unsharedTries`. */
const unsharedPauseMs = 500;
/** A host whose start has failed at a handover keeps listening this long, so that the previous host notices and returns at once. */
const lingerMs = 100;
/** After so many missed heartbeats, `openMember` gives up. Beats are counted, not timed, so that a pause of this process does not count. */
const openBeatsMax = 100;
/** After so many, a process stops waiting for a host that hands over. */
const heldBeatsMax = 10;
/** After so many states and heartbeats, `openMember` no longer waits for a handover. */
const handoverWaitsMax = 30;

/**
 * One process's use of a shared data directory. It gathers facts about the directory and its host, lets `decideHosting` choose,
 * and acts: it follows the host, or hosts the member itself.
 *
 * A failure of the running member is final for every process. A failure of a process's own start is final for that process, unless
 * it lacked descriptors or got a handover. So the processes do not take turns without end.
 */
export class SharedDirectory implements HostingProcess {
  readonly view = new SharedView();
  readonly options: OpenMemberOptions;
  readonly configuration: ServerConfiguration;
  readonly capabilities: readonly string[];
  readonly essentialOptions: EssentialOptions;
  readonly backups: OwnBackups;
  identity: DirectoryIdentity | null = null;
  /** Null if this process may not host. */
  readonly #hosting: Hosting | null;
  readonly #warnings: CapabilityWarnings;
  readonly #succession = new Succession();
  readonly #openedMs = Number(process.hrtime.bigint()) / 1e6;
  #ended: Promise<void> = Promise.resolve();
  #host: SharedHost | null = null;
  /** The host that this process was before a handover. It still has the connections of the other processes. */
  #formerHost: SharedHost | null = null;
  /** Whether the last host fell silent while it handed over, so that this process must not wait for it. */
  #skipsHandover = false;
  #tries = 0;
  #handoverWaits = 0;
  #lackingSinceMs: number | null = null;
  /** Why the last start after a handover has failed. */
  #handoverFailure: string | null = null;
  /** Whether the last introduction has named a displaced backup. The host believes it until the next one. */
  #hasToldOfDisplaced = false;

  /** `configuration.dataDir` is absolute. With `hosting`, it exists, and the result owns `hosting`. */
  static open(
    options: OpenMemberOptions,
    configuration: ServerConfiguration,
    hosting: Hosting | null,
  ): SharedDirectory {
    const directory = new SharedDirectory(options, configuration, hosting);
    directory.#ended = directory.#run();
    // `close` reports a failure to close the member, and the program calls that later.
    void Promise.allSettled([directory.#ended]);
    return directory;
  }

  private constructor(
    options: OpenMemberOptions,
    configuration: ServerConfiguration,
    hosting: Hosting | null,
  ) {
    this.options = options;
    this.configuration = configuration;
    this.#hosting = hosting;
    const given = capabilitiesOf(options, configuration);
    this.capabilities = [...given.keys()];
    this.essentialOptions = essentialOptionsOf(configuration);
    this.backups = new OwnBackups(configuration);
    this.#warnings = new CapabilityWarnings(given);
  }

  get dataDir(): string {
    return this.configuration.dataDir;
  }

  get handoverPauseSeconds(): number {
    return this.#succession.handoverPauseSeconds(performance.now());
  }

  receiveOwn(state: HostState): void {
    this.#succession.hosts(state, performance.now());
    this.#show(state);
    this.#review(null);
  }

  /** Closes the member if this process hosts it. Rejects if that fails, unless the member had failed before. Idempotent. */
  async close(): Promise<void> {
    this.view.end(new ServerError('start-cancelled', 'the start was cancelled'));
    // What has stopped the member, such as a full disk, fails its close too. `failed` has told that to all processes alike.
    await (this.view.hasFailed ? Promise.allSettled([this.#ended]) : this.#ended);
  }

  async #run(): Promise<void> {
    using _hosting = this.#hosting;
    using _listener = addAbortListener(this.view.ending, () => this.#host?.interrupt());
    try {
      while (!this.view.hasEnded) {
        let found: Found | null = await (this.#host?.nextEvent() ?? this.#findHost());
        while (found !== null) found = await this.#act(found);
      }
    } catch (error) {
      this.view.fail(toError(error));
    }
    this.#dismissGuests();
    await this.#host?.close();
  }

  async #findHost(): Promise<Found> {
    if (await this.#isReplaced()) return { finding: 'other-directory' };
    const mayWait = this.#formerHost === null && !this.#succession.isChosen && !this.#skipsHandover;
    const call = mayWait ? await callHost(this.configuration.dataDir, handoverSocketOf) : null;
    if (call?.kind === 'connected') return { finding: 'connected', socket: call.socket, isAtHandover: true };
    // On Windows the lock comes first, because a copy of the directory names the original's pipe.
    const isLockFirst = process.platform === 'win32' && this.#hosting !== null;
    return isLockFirst && this.#succession.isTurn(performance.now())
      ? { finding: 'nobody-listens', error: null }
      : this.#call('nobody-listens');
  }

  async #call(ifNobody: 'nobody-listens' | 'lock-held'): Promise<Found> {
    const call = await callHost(this.configuration.dataDir);
    if (call.kind === 'connected') return { finding: 'connected', socket: call.socket };
    return { finding: call.kind === 'nobody' ? ifNobody : call.kind, error: call.error };
  }

  /** Until `openMember` resolves, this process takes the directory as it finds it. */
  async #isReplaced(): Promise<boolean> {
    const { dataDir } = this.configuration;
    if (this.view.hasOpened && this.identity !== null)
      return !(await isSameDirectory(dataDir, this.identity));
    this.identity = await identifyDirectory(dataDir);
    return false;
  }

  /** Resolves to what the action has found out in turn, if anything. */
  async #act(raw: Found): Promise<Found | null> {
    const found = withCause(raw);
    const nowMs = performance.now();
    if (found.finding === 'no-descriptors') this.#lackingSinceMs ??= nowMs;
    const action = decideHosting({
      finding: found.finding,
      mayHost: this.#hosting !== null,
      hasOpened: this.view.hasOpened,
      isTurn: this.#succession.isTurn(nowMs),
      isChosen: this.#succession.isChosen,
      isHandoverPaused: this.handoverPauseSeconds > 0,
      tries: this.#tries,
      lackingMs: nowMs - (this.#lackingSinceMs ?? nowMs),
    });
    switch (action) {
      case 'follow':
        return 'socket' in found ? this.#follow(found.socket, found.isAtHandover === true) : null;
      case 'host':
        return this.#host === null && !this.view.hasEnded ? this.#becomeHost() : null;
      case 'hand-over':
        return this.#handOver();
      case 'wait':
        return this.#wait(found);
      case 'fail': {
        const { error } = await describeFinding(found, this.configuration.dataDir, this.view.holder);
        this.#host?.announce(error);
        this.view.fail(error);
        return null;
      }
    }
  }

  async #becomeHost(): Promise<Found | null> {
    if (this.#hosting === null) return null;
    // The library lmdb crashes the process if it runs out of descriptors while it opens its files.
    const shortage = this.view.hasOpened || this.#succession.isChosen ? findShortage() : null;
    if (shortage !== null) return shortage;
    try {
      const result = await this.#hosting.lock();
      if (result.kind === 'held') {
        this.view.holder = result.by;
        return await this.#call('lock-held');
      }
      // The directory may have been replaced since the last look.
      let isReplaced = true;
      try {
        isReplaced = await this.#isReplaced();
      } finally {
        if (isReplaced) await result.lock.release();
      }
      if (isReplaced) return { finding: 'other-directory' };
      this.#host = await this.#hosting.open(result.lock, this);
      [this.#tries, this.view.holder, this.view.obstacle] = [0, `process ${process.pid}`, null];
      return null;
    } catch (error) {
      return { finding: 'start-failed', error: toError(error) };
    } finally {
      this.#dismissGuests();
    }
  }

  async #handOver(): Promise<null> {
    [this.#formerHost, this.#host] = [this.#host, null];
    this.#succession.beginsHandover(performance.now());
    // The lock is free even then, and a start shows whether the cause lasts.
    await this.#formerHost
      ?.handOver()
      .catch((error: unknown) =>
        warnOnce(`could not close the member cleanly for a handover: ${messageOf(error)}`, 'QUORATE_SHARED'),
      );
    this.#succession.handedOver(performance.now());
    return null;
  }

  #dismissGuests(): void {
    this.#formerHost?.dismissGuests();
    this.#formerHost = null;
  }

  async #wait(found: Found): Promise<null> {
    const { view, configuration } = this;
    const hasFailed = found.finding === 'start-failed' || found.finding === 'no-descriptors';
    if (hasFailed) {
      if (this.#succession.isChosen) {
        this.#handoverFailure = messageOf(found.error);
        await this.#pause(lingerMs);
      }
      // What has failed the start may fail the close too, and is known already.
      await Promise.allSettled([this.#host?.close()]);
      this.#host = null;
      this.#succession.failedToStart(performance.now());
    } else if (found.finding !== 'nobody-listens' || this.#hosting === null) this.#tries += 1;
    if (found.finding === 'queue-full')
      view.holder = (await lastHolderOf(configuration.dataDir)) ?? view.holder;
    if (hasFailed || this.#tries > unsharedTries)
      view.obstacle = (await describeFinding(found, configuration.dataDir, view.holder)).trouble;
    await this.#pause(this.#tries > unsharedTries ? unsharedPauseMs : retryPauseMs);
    return null;
  }

  async #follow(socket: Socket, isAtHandover: boolean): Promise<Found | null> {
    const { view } = this;
    let isHeld = isAtHandover;
    // A directory that had no lock a moment ago has one now. A blocked host does not name itself.
    if (!view.hasOpened) await this.#isReplaced();
    view.holder = (await lastHolderOf(this.configuration.dataDir)) ?? view.holder;
    this.#introduce(socket, false);
    let isOfOriginal = false;
    const observer = {
      heard: (state: HostState | null): void => {
        isOfOriginal ||= state !== null && this.#isOfOriginal(state);
        if (isOfOriginal) return void socket.destroy();
        view.missedBeats = 0;
        if (state === null) return;
        isHeld = state.isHandingOver && state.isChosen !== true;
        if (state.isOpen) this.#skipsHandover = false;
        this.#receive(state);
        this.#review(socket);
      },
      ticked: (): void => {
        this.#missBeat();
        this.#review(socket);
        // A former host that is paused has no member any more, and must not keep this process from the next host.
        if (!isHeld || view.missedBeats < heldBeatsMax) return;
        this.#skipsHandover = true;
        socket.destroy();
      },
    };
    const hasAnswered = await followHost(socket, observer, view.ending);
    view.show(null);
    view.missedBeats = 0;
    if (isOfOriginal)
      return { finding: this.#hosting === null ? 'nobody-listens' : 'lock-held', error: null };
    if (hasAnswered) {
      [this.#tries, view.obstacle] = [0, null];
      this.#succession.hostEnded(performance.now());
    } else {
      this.#tries += 1;
      await this.#pause(this.#tries > unsharedTries ? unsharedPauseMs : retryPauseMs);
    }
    return null;
  }

  /** On Windows, a copy of a directory names the pipe of the original's host. */
  #isOfOriginal({ directory }: HostState): boolean {
    return process.platform === 'win32' && directory !== undefined && directory !== this.identity?.file;
  }

  #introduce(socket: Socket, asksForHandover: boolean, displacedBackups: readonly string[] = []): void {
    // A host that is paused reads nothing.
    if (socket.writableLength > 0) return;
    const { capabilities } = this;
    const mayHost = this.#hosting !== null;
    const hasFailedStart = this.#handoverFailure !== null;
    const introduction: Introduction = {
      pid: process.pid,
      release: readVersion(),
      backups: backupsOf(this.configuration),
      displacedBackups,
      mayHost,
      capabilities,
      openedMs: this.#openedMs,
      asksForHandover,
      hasFailedStart,
    };
    socket.write(`${JSON.stringify(introduction)}\n`);
    this.#hasToldOfDisplaced = displacedBackups.length > 0;
  }

  #missBeat(): void {
    const { view } = this;
    view.missedBeats += 1;
    if (view.hasOpened || view.missedBeats < openBeatsMax) return;
    const message = `the data directory ${this.configuration.dataDir} is in use by ${view.holder}, which is paused or blocked. ${silenceHint}`;
    view.fail(new ServerError('locked', message));
  }

  /** Takes the state of another process. */
  #receive(state: HostState): void {
    const { view } = this;
    if (view.hasEnded) return;
    const outdated = findOutdatedHost(state);
    if (outdated !== null) {
      // An old script may get the lock between two hosts. The processes that use the member already wait for its end.
      if (!view.hasOpened) view.fail(outdated);
      view.obstacle = { cause: `cannot be used: ${outdated.message}`, hint: `Stop process ${state.pid}.` };
      return;
    }
    [view.holder, view.obstacle] = [`process ${state.pid}`, null];
    this.#succession.follows(state, performance.now());
    if (state.isOpen) {
      this.#lackingSinceMs = null;
      this.#dismissGuests();
    }
    const mismatch = findMismatch(identityOf(this.configuration), state, view.holder);
    if (mismatch !== null) {
      // A process with wrong options may get the lock between two hosts. Those that use the member already wait for its end.
      if (state.isOpen && !view.hasOpened) view.fail(mismatch);
      view.obstacle = { cause: `cannot be used: ${mismatch.message}`, hint: `Stop ${view.holder}.` };
      return;
    }
    // Another process's start may have failed because of its own options, so one that has used the member tries for itself.
    const triesItself = view.hasOpened && !state.isOpen && view.state === null;
    if (state.failure !== null && !triesItself) return view.fail(fromSentError(state.failure));
    this.#show(state);
  }

  #show(state: HostState): void {
    this.view.show(state.isOpen ? state : null);
    if (!state.isOpen || !state.isReady) return;
    this.#lackingSinceMs = null;
    if (runsBackup(state)) this.#handoverFailure = null;
  }

  /** Runs at each state and each heartbeat. `socket` leads to the host, and is null in the host itself. */
  #review(socket: Socket | null): void {
    const { state } = this.view;
    if (state === null) return;
    const { pid, capabilities } = state;
    const obstacle = this.#handoverObstacle(state);
    const wantsHandover = socket !== null && obstacle === null;
    // A member that is not ready may need a long time to start again. A single member is ready within moments.
    if (wantsHandover && state.isReady) this.#introduce(socket, true);
    const waits = wantsHandover && (state.isReady || state.members === '');
    if (!waits || (this.#handoverWaits += 1) > handoverWaitsMax) this.view.open();
    const [isSelf, nowMs] = [socket === null, performance.now()];
    const due = this.#warnings.see({ pid, capabilities, isSelf, obstacle }, nowMs);
    for (const { message, code } of due) warnOnce(message, code);
    for (const message of this.backups.see(state, isSelf, nowMs)) warnOnce(message, 'QUORATE_BACKUP');
    const { displaced } = this.backups;
    if (socket !== null && (displaced.length > 0 || this.#hasToldOfDisplaced))
      this.#introduce(socket, false, displaced);
  }

  /** Why this process does not ask this host for a handover. Null if it does. */
  #handoverObstacle({ capabilities: host, essentialOptions }: HostState): string | null {
    if (this.#hosting === null) return 'this process has mayHost: false';
    if (!deservesHandover(this.capabilities, host)) {
      const missing = host.filter((each) => !this.capabilities.includes(each));
      return `this process cannot take over, because it lacks that process's options for the ${missing.join(' and the ')}`;
    }
    const losses = findLosses(this.essentialOptions, essentialOptions);
    if (losses.length > 0) return `a handover to this process would ${losses.join(' and ')}`;
    if (this.handoverPauseSeconds === 0) return null;
    const cause = this.#handoverFailure === null ? '' : ` (${this.#handoverFailure})`;
    return `a handover has failed${cause}, so the next one waits a minute`;
  }

  async #pause(ms: number): Promise<void> {
    const signal = this.view.ending;
    await sleep(ms, undefined, { signal }).catch((error: unknown) => {
      if (!signal.aborted) throw error;
    });
  }
}
