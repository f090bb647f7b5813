import type { CommandBody, CommandResponse, Store } from '@quorate/kv';
import { type MemberId, type RaftCore, toLogIndex, withFirstCommand } from '@quorate/raft';
import type { DataDirectory } from '@quorate/storage';
import { sourcesOf } from './sources-of.ts';
import type { Call } from './call.ts';
import { Driver } from './driver/driver.ts';
import { ForwardedWrites } from './driver/forwarded-writes.ts';
import type { ReadKeys } from './driver/feature.ts';
import { Health, type HealthReport } from './health/health.ts';
import { LeaderSilence } from './health/leader-silence.ts';
import { HistoryRetention } from './history/history-retention.ts';
import { RevisionTimes } from './history/revision-times.ts';
import { TimelineGuard } from './identity/timeline-guard.ts';
import { connectWithTimeline, type TimelineHandshake } from './identity/timeline-handshake.ts';
import { OwnTimeline } from './identity/own-timeline.ts';
import { refuseRolledBack, RollbackGuard } from './identity/rollback-guard.ts';
import { Alarms } from './integrity/alarms.ts';
import { CorruptionCheck } from './integrity/corruption-check.ts';
import { LargestPrefixes } from './integrity/largest-prefixes.ts';
import { QuotaCount } from './integrity/quota-count.ts';
import { QuotaCompaction } from './integrity/quota-compaction.ts';
import type { ReserveUse } from './integrity/reserve.ts';
import { StaleAlarm } from './integrity/stale-alarm.ts';
import { StateRepair } from './integrity/state-repair.ts';
import { WallTimeGate } from './leases/wall-time-gate.ts';
import { ExpiryGate } from './leases/expiry-gate.ts';
import { LeaseService } from './leases/lease-service.ts';
import { OwnershipTimes } from './leases/ownership-times.ts';
import type { RenewalFile } from './options/renewal-file.ts';
import { Leadership } from './membership/leadership.ts';
import { Membership } from './membership/membership.ts';
import type { DurabilityLog } from './nilext/durability-log.ts';
import { FastWrites } from './nilext/fast-writes.ts';
import { openDurabilityLog } from './nilext/open-durability-log.ts';
import { restoreCore } from './opening/restore-core.ts';
import type { BackupStatus } from './options/backup-options.ts';
import type { ReplicaMeasures, ReplicaOptions, ReplicaStatus } from './options/replica-options.ts';
import type { MembershipChange, MembershipOutcome } from './peers/membership-change.ts';
import type { PeerRequest, ResponseTo } from './peers/peer-call.ts';
import { SharedTransport } from './peers/shared-transport.ts';
import type { Clock, Logger } from './ports.ts';
import type { ReadTurns } from './reads/read-turns.ts';
import { Reports, type ReportSource } from './reports/reports.ts';
import { PredecessorGate } from './sessions/predecessor-gate.ts';
import { SessionService } from './sessions/session-service.ts';
import type { CheckChain } from './shipper/chain-check.ts';
import { Shipper } from './shipper/shipper.ts';
import { Snapshots } from './snapshot/snapshots.ts';
import { Timestamps } from './time/timestamps.ts';
import { ClusterClock } from './time/cluster-clock.ts';
import { ExpiryClock } from './time/clock-policies.ts';
import { LogTimes } from './timing/log-times.ts';
import { TransactionTurns } from './turns/transaction-turns.ts';
import { ClusterVersion } from './version/cluster-version.ts';

/** One member of a cluster. It combines the driver with the features. */
export class Replica {
  readonly store: Store;
  readonly clock: Clock;
  readonly logger: Logger;
  /** For reads that may be long. */
  readonly readTurns: ReadTurns;
  /** Leases, which delete their keys when they end. */
  readonly leases: LeaseService;
  /** Sessions of clients, in which a retried write takes effect once. */
  readonly sessions: SessionService;
  /** Resolves if the member has stopped because its disk failed or an invariant is broken. Never rejects. */
  readonly failed: Promise<Error>;
  /** One-round-trip writes. */
  readonly fastWrites: FastWrites;
  /** Which commands the log may have. */
  readonly clusterVersion: ClusterVersion;
  /** Whether the disk hangs, and why the member has handed over leadership. */
  readonly health: HealthReport;
  /** The periods in which each revision was the latest. */
  readonly revisionTimes: Pick<RevisionTimes, 'spans'>;
  /** The key prefixes that take the most space, which explain the alarm NOSPACE. */
  readonly largestPrefixes: Pick<LargestPrefixes, 'read'>;
  readonly #driver: Driver;
  readonly #timeline: OwnTimeline;
  readonly #timelineGuard: TimelineGuard;
  readonly #membership: Membership;
  readonly #leadership: Leadership;
  readonly #shipper: Shipper | null;
  readonly #snapshots: Snapshots;
  readonly #logTimes: LogTimes;
  readonly #alarms: Alarms;
  readonly #staleAlarm: StaleAlarm;
  readonly #transactionTurns: TransactionTurns;
  readonly #reports = new Reports();
  #closing: Promise<void> | null = null;

  /**
   * Starts the member with opened data. See `openMember`. The replica owns data and transport from now on, even if this
   * rejects: with a ReplicaError `inconsistent-data` if log and store do not belong together, with a StorageError, or
   * with the error of `connect`.
   */
  static async open(options: ReplicaOptions): Promise<Replica> {
    let replica: Replica | null = null;
    let durabilityLog: DurabilityLog | null = null;
    let renewalFile: RenewalFile | null = null;
    const history = new OwnTimeline(options);
    const met: TimelineHandshake['met'] = (peer, summary, claim) => {
      if (replica !== null) replica.#timelineGuard.met(peer, summary, claim);
    };
    const transport = new SharedTransport((events) =>
      connectWithTimeline(options.connect, events, history, met),
    );
    const shared: ReplicaOptions = { ...options, connect: (events) => transport.connect(events) };
    try {
      refuseRolledBack(options.data.directory);
      await history.readLog();
      const raft = withFirstCommand(options.raft, (term, index) => history.lineage.firstCommand(term, index));
      const core = await restoreCore({ ...shared, raft });
      history.restored(core);
      durabilityLog = await openDurabilityLog(shared);
      renewalFile = (await options.openRenewalFile?.(options.data.directory.stateDirectory)) ?? null;
      replica = new Replica(shared, core, durabilityLog, history, renewalFile);
      replica.#start();
      return replica;
    } catch (error) {
      await transport.close();
      if (replica === null) renewalFile?.close();
      if (replica === null) await durabilityLog?.close();
      else await replica.#driver.close();
      await options.data.abandon(error);
      throw error;
    }
  }

  private constructor(
    options: ReplicaOptions,
    core: RaftCore,
    durabilityLog: DurabilityLog | null,
    history: OwnTimeline,
    renewalFile: RenewalFile | null,
  ) {
    const driver = new Driver(options, core);
    this.#driver = driver;
    this.store = driver.store;
    this.clock = driver.clock;
    this.logger = driver.logger;
    this.readTurns = driver.readTurns;
    this.failed = driver.failed;
    this.#logTimes = new LogTimes(driver);
    driver.add(this.#logTimes);

    const staleAlarm = new StaleAlarm(driver);
    this.#staleAlarm = staleAlarm;
    driver.add(staleAlarm);
    const wallClock = new ClusterClock(driver);
    const timestamps = new Timestamps(driver, wallClock);
    driver.timestamper = timestamps;
    driver.add(timestamps);
    this.#shipper =
      options.backup === undefined
        ? null
        : new Shipper(driver, wallClock, options.backup, { alarm: staleAlarm, history, timestamps });
    const snapshots = new Snapshots(driver, this.#shipper);
    this.#snapshots = snapshots;
    this.#membership = new Membership(driver);
    this.#leadership = new Leadership(driver, this.#membership);
    const expiryClock = new ExpiryClock(driver, wallClock);
    const ownership = renewalFile && new OwnershipTimes(driver, renewalFile);
    this.leases = new LeaseService(driver, expiryClock, ownership);
    this.sessions = new SessionService(driver);
    this.fastWrites = new FastWrites(driver, durabilityLog);
    this.clusterVersion = new ClusterVersion(driver);
    this.#timeline = history;
    this.#timelineGuard = new TimelineGuard(driver, history, staleAlarm);
    driver.add(this.#timelineGuard);
    driver.add(new RollbackGuard(driver, history, this.#membership));
    this.health = addHealth(driver);
    driver.add(snapshots);
    driver.add(this.#leadership);
    [this.largestPrefixes, this.#alarms] = addIntegrity(
      driver,
      new StateRepair(driver, snapshots, this.#leadership),
    );
    driver.add(this.#membership);
    driver.add(wallClock);
    driver.add(expiryClock);
    // `LeaseService` and `ExpiryGate` query `ownership`, so it must see each applied batch before they do.
    if (ownership !== null) driver.add(ownership);
    driver.add(this.leases);
    driver.add(new ExpiryGate(driver, expiryClock, ownership));
    driver.add(new WallTimeGate(driver, expiryClock));
    driver.add(this.sessions);
    driver.add(this.fastWrites);
    driver.add(new ForwardedWrites(driver));
    driver.add(this.#reports);
    this.revisionTimes = new RevisionTimes(driver, timestamps);
    if (options.retention !== undefined)
      driver.add(new HistoryRetention(driver, wallClock, options.retention));
    driver.add(this.clusterVersion);
    driver.add(new PredecessorGate(driver));
    this.#transactionTurns = new TransactionTurns(driver.clock);
    driver.add(this.#transactionTurns);
    if (this.#shipper !== null) driver.add(this.#shipper);
  }

  /** @internal When the entries of the log were appended, flushed and committed. */
  get logTimes(): LogTimes {
    return this.#logTimes;
  }

  /** @internal Raises the cluster's alarm STALE. */
  get staleAlarm(): Pick<StaleAlarm, 'report'> {
    return this.#staleAlarm;
  }

  /** @internal The queue of transactions that have failed and will try again. */
  get transactionTurns(): TransactionTurns {
    return this.#transactionTurns;
  }

  /** @internal Checks the chain of the continuous backup. Null if the member has no such backup. */
  get chainChecker(): {
    readonly checkChain: CheckChain;
    exposedChains(signal: AbortSignal): Promise<readonly string[]>;
  } | null {
    return this.#shipper;
  }

  /** The member's data directory, which is open while the member runs. */
  get directory(): DataDirectory {
    return this.#driver.options.data.directory;
  }

  /** See `Driver.propose`. */
  propose(body: CommandBody, call: Call): Promise<CommandResponse> {
    return this.#driver.propose(body, call);
  }

  /** See `Driver.linearize`. */
  linearize(call: Call, keys?: ReadKeys): Promise<void> {
    return this.#driver.linearize(call, keys);
  }

  /** See `Leadership.transferTo`. */
  async transferLeadership(to: MemberId, call: Call): Promise<void> {
    return this.#leadership.transferTo(to, call);
  }

  /** See `Leadership.requestTransfer`. */
  async requestLeadershipTransfer(to: MemberId, call: Call): Promise<void> {
    return this.#leadership.requestTransfer(to, call);
  }

  /** See `Leadership.handOver`. */
  async handOver(call: Call): Promise<void> {
    return this.#leadership.handOver(call);
  }

  /**
   * Changes the membership of the cluster: makes all of `changes`, or none. Any member can do this. Resolves when the
   * new configuration is committed and in force. Rejects with a ReplicaError, whose code says why the change was
   * refused.
   */
  async changeMembership(changes: readonly MembershipChange[], call: Call): Promise<MembershipOutcome> {
    this.#driver.checkCall(call);
    return this.#membership.change(changes, call);
  }

  /** See `Driver.callPeer`. */
  async callPeer<Request extends PeerRequest>(
    peer: MemberId,
    request: Request,
    call: Call,
  ): Promise<ResponseTo<Request>> {
    return this.#driver.callPeer(peer, request, call);
  }

  /** Sets the source of the reports that peers ask for. Until then their requests are refused. */
  reportFrom(source: ReportSource): void {
    this.#reports.source = source;
  }

  /** The member's name for messages. */
  nameOf(id: MemberId): string {
    return this.#driver.nameOf(id);
  }

  /** Every response needs the status, so this must be cheap. */
  status(): ReplicaStatus {
    const { core, options, store } = this.#driver;
    const { firstIndex, lastIndex } = core.state.log;
    const { claim } = this.#timeline;
    return {
      memberId: options.memberId,
      clusterId: options.clusterId,
      historyId: claim.isCommitted ? claim.id : undefined,
      role: core.role,
      term: core.term,
      leader: core.leader,
      commitIndex: core.commit,
      appliedIndex: toLogIndex(store.appliedIndex),
      firstIndex,
      lastIndex,
      configuration: core.configuration,
    };
  }

  /**
   * The ids of the clusters that this cluster has replaced, as far as they are known. Null unless it was restored or
   * recovered.
   */
  get restoredFrom(): readonly bigint[] | null {
    return sourcesOf(this.#driver.options.data.directory.identity);
  }

  /** Whether an alarm CORRUPT concerns this member, or the alarm STALE is raised. It then serves no data. */
  get isIsolated(): boolean {
    return this.#driver.corruptionGate.isUncertain;
  }

  /** The space that the state machine may use, in bytes. */
  get spaceQuotaBytes(): number {
    return this.#driver.options.limits.spaceQuotaBytes;
  }

  /** Null if the member has no reserve for a full store. */
  reserveUse(): ReserveUse | null {
    return this.#alarms.reserveUse();
  }

  /** Null if the member has no continuous backup. */
  backupStatus(): BackupStatus | null {
    return this.#shipper?.status() ?? null;
  }

  /** @internal False if `BackupStatus.ageMs` is only a lower bound. */
  get isBackupAgeExact(): boolean {
    return this.#shipper?.isAgeExact ?? false;
  }

  /** For metrics and checks. */
  measures(): ReplicaMeasures {
    return this.#driver.measures();
  }

  /** Stops the member, and answers waiting writes with what is known of them. Idempotent. */
  async close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    if (this.#shipper !== null) await this.#shipper.drain();
    const compaction = this.#driver.isStopped ? null : this.#snapshots.compactOverdue();
    if (compaction !== null) await compaction;
    await this.#driver.close();
    const { options, failure } = this.#driver;
    await options.data.close(failure);
  }

  #start(): void {
    const removal = this.#membership.removal();
    if (removal !== null) throw removal;
    this.#driver.start(this.#membership);
    this.#membership.updatePeers();
  }
}

/** Adds the features that look after the space and the content of the state machine. */
function addIntegrity(driver: Driver, repair: StateRepair): [LargestPrefixes, Alarms] {
  const compaction = driver.options.limits.compactsAtQuota ? new QuotaCompaction(driver) : null;
  if (compaction !== null) driver.add(compaction);
  driver.add(new QuotaCount(driver));
  const largest = new LargestPrefixes(driver);
  driver.add(largest);
  const alarms = new Alarms(driver, compaction, largest);
  driver.add(alarms);
  driver.add(new CorruptionCheck(driver, repair));
  return [largest, alarms];
}

function addHealth(driver: Driver): Health {
  const health = new Health(driver);
  driver.add(health);
  const { silenceMinMs } = driver.options.health;
  if (silenceMinMs !== undefined) driver.add(new LeaderSilence(driver, silenceMinMs));
  return health;
}
