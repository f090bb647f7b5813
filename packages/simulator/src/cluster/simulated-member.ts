import { type CheckpointOptions, firstRaisedVersion, Store, type WatchOptions } from '@quorate/kv';
import {
  type Configuration,
  defaultRaftOptions,
  type LoggedConfiguration,
  type LogIndex,
  type MemberId,
  membersOf,
  type RaftCore,
  type ReplicationOptions,
  replicationPreset,
  toMemberId,
} from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import {
  type CoreObserver,
  defaultVersionPolicy,
  type Description,
  isStateDamage,
  type MemberData,
  type MemberOptions,
  openMember,
  type Peer,
  type PeerEvents,
  type PeerTransport,
  type Replica,
  type SimulatedLimits,
  timelineHandshakeOf,
  type VersionPolicy,
  servedVersionMin,
} from '@quorate/replica';
import type { Identity } from '@quorate/storage';
import type { MemoryFileSystem } from '@quorate/storage/testing';
import type { SimulatedDisk } from '../disk/simulated-disk.ts';
import { Life } from '../host/life.ts';
import { type ClockSkew, SimulatedClock } from '../host/simulated-clock.ts';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import type { Network } from '../network/network.ts';
import { VersionTalk } from '../network/version-talk.ts';
import type { Endpoint } from '../network/wire.ts';
import type { CrashPoint, Release } from '../plan/fault.ts';
import type { ClusterPlan } from '../plan/plan.ts';
import type { EngineHost } from './engine-host.ts';
import { MemberApi } from './member-api.ts';
import { observeRenewals, withPeerRenewals } from './renewals.ts';
import type { Audience, MemberIdentity } from './run-observer.ts';
import type { SnapshotTransfers } from './snapshot-transfers.ts';
import { storyLogger } from './story-logger.ts';

/** The failure that ended a process. */
export type ProcessEnd = {
  readonly stage: 'starting' | 'running';
  readonly error: Error;
  /** The last configuration that the process knew to be committed. A leader may be the only one to know it. */
  readonly committed?: LoggedConfiguration | null;
};

/** How a member joined: as an initial member of the cluster, or by the configuration at a log index. */
export type Origin =
  | {
      readonly initialConfiguration: Configuration;
      readonly joinedAt: null;
      readonly joinedPeers: readonly [];
    }
  | {
      readonly initialConfiguration: null;
      readonly joinedAt: LogIndex;
      /** The other members in that configuration. */
      readonly joinedPeers: readonly Peer[];
    };

export type MemberParts = {
  readonly identity: MemberIdentity;
  readonly plan: ClusterPlan;
  readonly kernel: Kernel;
  readonly trace: Trace;
  readonly network: Network;
  readonly transfers: SnapshotTransfers;
  readonly disk: SimulatedDisk;
  readonly skew: ClockSkew;
  readonly engines: EngineHost;
  readonly random: RandomStream;
  readonly origin: Origin;
  /** The owner of its data directory, if the host has decided that as a server does. Default: it follows from `origin`. */
  readonly owner?: Identity;
  /** The release of its first process. */
  readonly release: Release;
  readonly audience: Audience;
  /** The continuous backup of a process. Default: none. */
  readonly backupOf?: ((host: number, life: Life) => MemberOptions['backup']) | undefined;
  /** The last step of a start, before the process takes clients. Default: none. */
  readonly afterOpening?: (replica: Replica) => Promise<void>;
  /** Called when a process could not start or stopped itself. It has already ended. */
  readonly ended: (member: SimulatedMember, end: ProcessEnd) => void;
};

/** The state of one process. It is lost when the process ends. */
type Process = {
  readonly life: Life;
  readonly clock: SimulatedClock;
  store: Store | null;
  log: MemberData['log'] | null;
  endpoint: Endpoint | null;
  replica: Replica | null;
  api: MemberApi | null;
  core: RaftCore | null;
  /** The process dies when it reaches this point of its disk operations. */
  crashPoint: CrashPoint | null;
  crash: (() => void) | null;
};

/** The limit for inputs that wait for a core. The messages that arrive during a pause can reach it. */
export const inputQueueMax = 512;

export const clusterId = 0xc0ffeen;

/**
 * A member of a simulated cluster: a host with a disk, a clock and an engine, and at most one process, which runs the
 * same code as the server.
 */
export class SimulatedMember {
  readonly identity: MemberIdentity;
  readonly disk: SimulatedDisk;
  readonly engines: EngineHost;
  readonly skew: ClockSkew;
  /** Change it only while no process runs. */
  release: Release;
  readonly #parts: MemberParts;
  #process: Process | null = null;
  #starts = 0;
  #directory: MemberData['directory'] | null = null;
  /** Whether its next process has the option for nilext writes. */
  #isNilext: boolean;

  constructor(parts: MemberParts) {
    this.#parts = parts;
    this.identity = parts.identity;
    this.disk = parts.disk;
    this.engines = parts.engines;
    this.skew = parts.skew;
    this.release = parts.release;
    this.#isNilext = parts.plan.mode === 'nilext';
  }

  /** The replica, or null while no process has completed its start, and unless the member `serves`. */
  get replica(): Replica | null {
    return this.#process?.replica ?? null;
  }

  /** What clients connect to, or null while no process has completed its start, and unless the member `serves`. */
  get api(): MemberApi | null {
    return this.serves ? (this.#process?.api ?? null) : null;
  }

  /** The core of the running process, for inspection, or null. */
  get core(): RaftCore | null {
    return this.#process?.core ?? null;
  }

  /** The other members in the configuration of the running process. Empty if no process runs. */
  get acquaintances(): readonly MemberId[] {
    const { core } = this;
    const { joinedAt, joinedPeers } = this.#parts.origin;
    if (core === null) {
      return [];
    }
    const members =
      core.committedConfiguration === null || core.committedConfiguration.index < (joinedAt ?? 0)
        ? joinedPeers.map(({ id }) => id)
        : membersOf(core.committedConfiguration.configuration);
    return members.filter((id) => id !== this.identity.id);
  }

  /** The state machine, or null before the process has opened it and after it has failed. */
  get store(): Store | null {
    return this.hasFailedStore ? null : (this.#process?.store ?? null);
  }

  /** Whether a read has met a fault of the engine. The store then throws it at every use, and the process ends at its next tick. */
  get hasFailedStore(): boolean {
    return (this.#process?.store?.fault ?? null) !== null;
  }

  /** The clock of the process, for deadlines. */
  get clock(): SimulatedClock | null {
    return this.#process?.clock ?? null;
  }

  /** The life of the running process, or null. */
  get life(): Life | null {
    return this.#process?.life ?? null;
  }

  /** Null unless a process is connected, in a run with several releases. */
  get talk(): VersionTalk | null {
    return this.#process?.endpoint?.talk ?? null;
  }

  /** The timeline in its identity file, as its last process knew it. */
  get history(): Identity['history'] {
    return this.#directory?.identity.history;
  }

  get isPaused(): boolean {
    return this.#process?.life.paused ?? false;
  }

  /** The answer to an inquiry, or null before the process has opened its data. */
  describe(): Description | null {
    const { store = null, log = null, core, endpoint } = this.#process ?? {};
    if (store === null || log === null) return null;
    const committed = core?.committedConfiguration ?? null;
    const started = [...store.memberAttributes().keys()].map(toMemberId);
    const hasReadLog = store.appliedIndex >= Math.min(log.recovered.lastIndex, log.lastIndex);
    return {
      clusterId: this.#parts.owner?.clusterId ?? clusterId,
      committed,
      started,
      isIncomplete: committed === null || !hasReadLog,
      history: endpoint ? timelineHandshakeOf(endpoint.events)?.claim() : undefined,
    };
  }

  /** Starts a process, unless one runs. Its start is complete when `replica` is not null. */
  start(life: Life = new Life(this.#parts.kernel)): void {
    if (this.#process !== null) {
      return;
    }
    const { kernel, skew, trace } = this.#parts;
    const process: Process = {
      life,
      clock: new SimulatedClock(kernel, life, skew),
      store: null,
      log: null,
      endpoint: null,
      replica: null,
      api: null,
      core: null,
      crashPoint: null,
      crash: null,
    };
    this.#process = process;
    this.#starts += 1;
    trace.story(this.identity.name, this.#starts === 1 ? 'starts' : 'starts again');
    this.#open(process).then(
      (replica) => this.#opened(process, replica),
      (error: unknown) => this.#endedItself(process, 'starting', error),
    );
  }

  /** False for an old member below `servedVersionMin`. It stands in for the writer of an old directory, and has no clients and no backup. */
  get serves(): boolean {
    return versionPolicyOf(this.#parts.plan, this.release).max >= servedVersionMin;
  }

  /** Sets the option for the next start. It stays on unless the member runs with the cluster version 3, which is returned. */
  changeMode(isNilext: boolean): boolean {
    const isRaised = (this.replica?.directory.formatVersion ?? 0) >= firstRaisedVersion;
    if (isNilext || isRaised) this.#isNilext = isNilext;
    return isRaised;
  }

  /** Ends the process at once. With `power`, the host loses power. */
  kill(power: boolean): void {
    const process = this.#process;
    if (process === null) {
      return;
    }
    const { trace, network } = this.#parts;
    this.#process = null;
    process.life.kill();
    process.api?.breakConnections();
    if (process.endpoint !== null) {
      network.disconnect(process.endpoint, !power);
    }
    this.disk.killProcesses();
    this.engines.processDied();
    if (power) {
      const lost = this.disk.losePower();
      const lostCommits = this.engines.losePower();
      trace.story(
        this.identity.name,
        `loses power: ${lost.bytes} unsynced bytes, ${lost.names} names and ${lostCommits} engine commits are gone`,
      );
    } else {
      trace.story(this.identity.name, 'crashes');
    }
    this.#parts.audience.processDied(this.identity);
  }

  /** Calls `crash` when the process reaches `point`. Returns false if no process runs. */
  crashAt(point: CrashPoint, crash: () => void): boolean {
    if (this.#process === null) {
      return false;
    }
    this.#process.crashPoint = point;
    this.#process.crash = crash;
    return true;
  }

  /** Stops the process cleanly. */
  async stop(): Promise<void> {
    const process = this.#process;
    const replica = process?.replica;
    if (process === null || replica === null || replica === undefined) {
      return;
    }
    this.#parts.trace.story(this.identity.name, 'stops');
    await process.api?.drain();
    await replica.close();
    if (this.#process === process) {
      this.#finish(process);
    }
  }

  pause(): void {
    if (this.#process !== null && !this.#process.life.paused) {
      this.#parts.trace.story(this.identity.name, 'is paused');
      this.#process.life.pause();
    }
  }

  resume(): void {
    if (this.isPaused) {
      this.#parts.trace.story(this.identity.name, 'goes on');
      this.#process?.life.resume();
    }
  }

  async #open(process: Process): Promise<Replica> {
    const { kernel, trace } = this.#parts;
    const { name } = this.identity;
    const fileSystem = this.disk.mount({
      kernel,
      life: process.life,
      trace,
      who: name,
      reached: (operation) => {
        if (process.crashPoint === operation) {
          process.crashPoint = null;
          process.crash?.();
        }
      },
    });
    const replica = await openMember(this.#optionsOf(process, fileSystem));
    await this.#parts.afterOpening?.(replica);
    return replica;
  }

  #optionsOf(process: Process, fileSystem: MemoryFileSystem): MemberOptions {
    const { plan, random, trace, origin, owner } = this.#parts;
    const { id, name } = this.identity;
    const own = plan.memberLimits?.[this.identity.host];
    const defaults = defaultRaftOptions({ id, electionTimeoutMs: 1, random: () => 0 });
    return {
      fileSystem,
      path: '/data',
      identity: owner ?? { clusterId, memberId: id, name, ...joiningOf(origin) },
      segmentMaxBytes: plan.segmentMaxBytes,
      recoveredCacheMaxBytes: plan.logCacheMaxBytes,
      founding: async () => origin.initialConfiguration,
      openStore: async (directory) => {
        const engine = await this.engines.openIn(fileSystem, directory, process.life);
        const { countStepKeys } = plan.quotas ?? {};
        return Store.open(engine, {
          watch: watchOptionsOf(plan),
          checkpoint: checkpointOptions,
          deletionSliceKeys,
          ...(countStepKeys !== undefined && { countStepKeys }),
          // So that a power loss finds commits to tear.
          ...(this.engines.isOnDisk && { commitMaxEntries: 4 }),
          transactionMaxOperations: own?.transactionMaxOperations ?? 128,
        });
      },
      version: 'simulated',
      versionPolicy: versionPolicyOf(plan, this.release),
      raft: {
        ...defaults,
        electionTimeoutTicks: plan.electionTimeoutTicks,
        heartbeatTicks: plan.heartbeatTicks,
        preVote: plan.preVote,
        checkQuorum: plan.checkQuorum,
        reads: plan.reads,
        replication: replicationOf(plan),
        logCacheMaxBytes: plan.logCacheMaxBytes,
        applyMaxEntries: plan.limits.applyMaxEntries,
        uncommittedMaxBytes: plan.limits.uncommittedMaxBytes,
        pendingReadsMax: plan.limits.pendingReadsMax,
      },
      nilext: this.#isNilext,
      health: healthOf(plan, this.identity.host),
      backup: this.serves ? this.#parts.backupOf?.(this.identity.host, process.life) : undefined,
      tickMs: plan.tickMs,
      retention: plan.retention,
      compaction: this.#parts.transfers.compaction,
      transfer: this.#parts.transfers.limits,
      clock: process.clock,
      random,
      logger: storyLogger(trace, name),
      corruptionCheckIntervalMs: plan.corruptionCheckIntervalMs,
      limits: {
        requestMaxBytes: own?.requestMaxBytes ?? 1_572_864,
        pendingProposalsMax: plan.limits.pendingProposalsMax,
        pendingProposalsMaxBytes: Math.max(1_048_576, plan.limits.uncommittedMaxBytes),
        pendingReadsMax: plan.limits.pendingReadsMax,
        proposalBatchMaxBytes: plan.pipelining?.batchMaxBytes,
        proposalWindowMaxBytes: plan.windowMaxBytes,
        inputQueueMax: inputQueueMax,
        applyLagMaxEntries: 5000,
        spaceQuotaBytes: own?.quotaBytes ?? plan.quotaBytes ?? Number.MAX_SAFE_INTEGER,
        compactsAtQuota: true,
        historyMaxVersions: Infinity,
      } satisfies SimulatedLimits as SimulatedLimits,
      connect: (events, data) => this.#connect(process, this.#observed(events), data),
      observer: this.#observerOf(process),
    };
  }

  #observed(events: PeerEvents): PeerEvents {
    const { audience, transfers } = this.#parts;
    return transfers.observe(withPeerRenewals(events, audience));
  }

  #connect(process: Process, events: PeerEvents, { store, directory }: MemberData): PeerTransport {
    const { plan, kernel, network } = this.#parts;
    const { id, host } = this.identity;
    this.#directory = directory;
    const { max } = versionPolicyOf(plan, this.release);
    const formatVersion = (): number => Math.max(store.versions.formatVersion, directory.formatVersion);
    const talk = plan.versions === undefined ? undefined : new VersionTalk(kernel, max, formatVersion);
    const introduction = {
      clusterId: directory.identity.clusterId,
      isUnpublished: () => directory.identity.unpublished === true,
      hasRun: (member: MemberId) => store.memberAttributes().has(member),
    };
    process.endpoint = { host, id, life: process.life, clock: process.clock, events, talk, introduction };
    return network.connect(process.endpoint);
  }

  #observerOf(process: Process): CoreObserver {
    const { audience } = this.#parts;
    return {
      opened: (log, store) => {
        audience.logRecovered(this.identity, log.recovered);
        process.store = store;
        process.log = log;
      },
      replacing: (snapshot) => {
        audience.logReplacing(this.identity, snapshot);
      },
      restored: (core) => {
        process.core = core;
        audience.coreRestored(this.identity, core);
      },
      stepped: (core, input, output) => {
        if (process.life.alive) {
          audience.coreStepped(this.identity, core, input, output);
        }
      },
      refused: (message, fault) => {
        audience.messageRefused(this.identity, message, fault);
      },
    };
  }

  #opened(process: Process, replica: Replica): void {
    if (!process.life.alive) {
      return;
    }
    process.replica = replica;
    observeRenewals(replica, this.#parts.audience);
    const { identity, plan, random, trace } = this.#parts;
    const logger = storyLogger(trace, identity.name);
    process.api = new MemberApi({ identity, plan, life: process.life, replica, random, logger });
    trace.story(identity.name, `is up with entries up to ${replica.status().lastIndex}`);
    this.#parts.audience.memberStarted(this.identity, replica);
    replica.failed
      .then(async (error) => {
        // No crash may come before the member has quarantined its damaged data.
        if (isStateDamage(error)) await replica.close();
        this.#endedItself(process, 'running', error);
      })
      .catch((error: unknown) => this.#endedItself(process, 'running', error));
  }

  #endedItself(process: Process, stage: ProcessEnd['stage'], cause: unknown): void {
    if (this.#process !== process) {
      return;
    }
    const error = cause instanceof Error ? cause : new Error(String(cause));
    this.#parts.trace.story(this.identity.name, `ends itself while ${stage}: ${error.message}`);
    const committed = this.core?.committedConfiguration ?? null;
    this.#finish(process);
    this.#parts.ended(this, { stage, error, committed });
  }

  /** Closes the resources of a process that has ended. */
  #finish(process: Process): void {
    this.#process = null;
    process.life.kill();
    process.api?.breakConnections();
    if (process.endpoint !== null) {
      this.#parts.network.disconnect(process.endpoint, true);
    }
    this.disk.killProcesses();
    this.engines.processDied();
    this.#parts.audience.processDied(this.identity);
  }
}

/** The options of a replica that has joined a running cluster. */
function joiningOf(origin: Origin) {
  if (origin.joinedAt === null) return {};
  const { joinedAt, joinedPeers } = origin;
  return { joinedAt, joinedPeers };
}

function versionPolicyOf({ versions }: ClusterPlan, release: Release): VersionPolicy {
  if (versions === undefined) return defaultVersionPolicy;
  const max = release === 'old' ? versions.old : defaultVersionPolicy.max;
  const isHeld = release === 'held' || (release === 'new' && versions.isHeld === true);
  return { max, isHeld, delayMs: versions.delayMs };
}

function healthOf({ health }: ClusterPlan, host: number): MemberOptions['health'] {
  const silenceMinMs = health?.silenceMinMs ?? null;
  return {
    ...(silenceMinMs === null ? {} : { silenceMinMs }),
    leaderPriority: health?.leaderPriorities[host] ?? 0,
  };
}

/** So small that short runs have many checkpoints. */
const checkpointOptions: CheckpointOptions = { minRecords: 1, partMaxKeys: 2 };

/** So few that most deletions of ranges and leases take several iterations. */
const deletionSliceKeys = 1;

function watchOptionsOf({ watch }: ClusterPlan): WatchOptions {
  const { bufferMaxBytes, totalMaxBytes, sliceMaxChanges } = watch;
  return { bufferMaxBytes, totalMaxBytes, slice: { maxChanges: sliceMaxChanges, maxBytes: 1_048_576 } };
}

function replicationOf({ mode, limits }: ClusterPlan): ReplicationOptions {
  const preset = replicationPreset(mode);
  return {
    ...preset,
    appendMaxEntries: Math.min(preset.appendMaxEntries, limits.appendMaxEntries ?? preset.appendMaxEntries),
    inflightMaxMessages: Math.min(
      preset.inflightMaxMessages,
      limits.inflightMaxMessages ?? preset.inflightMaxMessages,
    ),
    inflightMaxBytes: Math.min(preset.inflightMaxBytes, limits.inflightMaxBytes ?? preset.inflightMaxBytes),
  };
}
