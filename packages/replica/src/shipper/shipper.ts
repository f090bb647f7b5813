import { logClockOf } from '@quorate/kv';
import { advice, adviceOf, logged } from '@quorate/text';
import { type MonotonicMs, toLogIndex } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch, Feature } from '../driver/feature.ts';
import {
  type BackupLimits,
  type BackupOptions,
  type BackupStatus,
  defaultBackupLimits,
} from '../options/backup-options.ts';
import type { ClusterClock } from '../time/cluster-clock.ts';
import type { Timestamps } from '../time/timestamps.ts';
import { AppliedLog, witnessMaxEntries } from './applied-log.ts';
import { UnshippedWrites } from './unshipped-writes.ts';
import { type ChainCheck, checkChain } from './chain-check.ts';
import { ChainEncryption } from './chain-encryption.ts';
import { ChainFinder, type OwnChain } from './chain-finder.ts';
import { ChainTimelines } from './chain-timelines.ts';
import { listChains, nameChain } from './chain-names.ts';
import { type Attempt, Job, waitAtMost } from './job.ts';
import { Retention } from './retention.ts';
import { Schedule } from './schedule.ts';
import { type ChainState, type Role, shipping } from './shipper-state.ts';
import { StaleCheck, type StaleCheckParts } from './stale-check.ts';
import { Succession } from './succession.ts';
import { Uploader } from './uploader.ts';
import { timestampAfter, WriteTimes } from './write-times.ts';

/** A failure is reported until its job succeeds. So failed work that is otherwise rare is due again after this time. */
const failedWorkEveryMs = 5_000;

/** Even a backlog without writes is uploaded at this fraction of `backlogMaxBytes`, so that the log can drop it. */
const idleBacklogRatio = 1 / 16;
/** A member that stops within this time after it has led uploads its remaining entries. */
const handoverMaxMs = 10_000;

/**
 * Keeps the continuous backup (DESIGN.md, "Continuous backup"). The leader uploads. Followers list the bucket
 * periodically to see how far the leader has come, and keep their log and their `WriteTimes` from there on. Each tick
 * starts the work that is due.
 */
export class Shipper implements Feature {
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  readonly #limits: BackupLimits;
  readonly #times: WriteTimes;
  readonly #log: AppliedLog;
  readonly #timelines: ChainTimelines;
  readonly #finder: ChainFinder;
  readonly #encryption: ChainEncryption;
  readonly #staleCheck: StaleCheck;
  readonly #uploader: Uploader;
  readonly #retention: Retention;
  readonly #schedule: Schedule;
  readonly #unshipped: UnshippedWrites;
  readonly #timestamps: Timestamps;
  readonly #jobs: Readonly<Record<'segments' | 'snapshot' | 'retention' | 'cutPoints', Job>>;
  readonly #counts = { failures: 0, chainsGivenUp: 0 };
  #wasFailing = false;
  #role: Role = { name: 'following', term: null, ledMs: -Infinity };
  #state: ChainState = { name: 'none', stored: null, unrestorableSinceMs: null };

  constructor(
    driver: Driver,
    wallClock: ClusterClock,
    options: BackupOptions,
    {
      timestamps,
      ...parts
    }: Pick<StaleCheckParts, 'alarm' | 'history'> & { readonly timestamps: Timestamps },
  ) {
    this.#driver = driver;
    this.#options = options;
    this.#schedule = new Schedule(options);
    this.#limits = this.#schedule.limits;
    const { markEveryMs, stallMs, snapshotStallMs, retryMaxMs, snapshotRetryMaxMs, tidyEveryMs } =
      this.#limits;
    this.#times = new WriteTimes(driver.clock, markEveryMs);
    this.#log = new AppliedLog(driver);
    this.#unshipped = new UnshippedWrites(driver, this.#log, this.#times);
    this.#timestamps = timestamps;
    this.#timelines = new ChainTimelines(driver, options);
    this.#finder = new ChainFinder(driver, options, this.#log, this.#timelines);
    this.#encryption = new ChainEncryption(driver, options, this.#finder.own);
    this.#staleCheck = new StaleCheck(driver, options, {
      ...parts,
      log: this.#log,
      timelines: this.#timelines,
      finder: this.#finder,
    });
    this.#uploader = new Uploader(driver, options, this.#log);
    this.#retention = new Retention(driver, wallClock, options, this.#timelines);
    this.#jobs = {
      segments: this.#job('keep the backup', stallMs, retryMaxMs),
      snapshot: this.#job('upload a snapshot', snapshotStallMs, snapshotRetryMaxMs),
      retention: this.#job('remove old backups', snapshotStallMs, tidyEveryMs),
      cutPoints: this.#job('note on its disk the backlog for the backup', snapshotStallMs, retryMaxMs),
    };
    // A killed process may have left a spool file.
    this.#jobs.snapshot.start(async () => this.#uploader.spool.remove());
  }

  /** The last entry that the log may drop. */
  get removableThrough(): number {
    const bound = this.#driver.log.firstWithin(this.#limits.backlogMaxBytes);
    return Math.max(this.#chain?.proofIndex ?? 0, bound) - 1;
  }

  status(): BackupStatus {
    const { segments, snapshot, retention } = this.#jobs;
    const chain = this.#chain;
    const isLeader = this.#role.term !== null;
    const failure = segments.error ?? snapshot.error;
    const isRestorable = chain !== null && chain.snapshot !== null;
    const working = isRestorable && this.#isShipping ? 'shipping' : 'starting';
    const nowMs = this.#driver.clock.monotonicMs();
    // The extra wait of a longer `segmentEveryMs` is intended, and must not raise alerts. The age is capped rather than
    // set to 0, which would say that the backup lacks nothing.
    const waitedMs = nowMs - (this.#pendingSinceMs ?? nowMs);
    const overdueMs = Math.max(0, waitedMs - this.#limits.segmentEveryMs);
    const countedMs = Math.min(waitedMs, defaultBackupLimits.segmentEveryMs + overdueMs);
    const ageMs = Math.round(Math.max(countedMs, nowMs - (this.#state.unrestorableSinceMs ?? nowMs)));
    const problem = this.#staleCheck.isHolding ? 'nothing is uploaded while the alarm STALE is raised' : null;
    return {
      url: this.#options.bucket.url,
      state: isLeader ? (failure === null ? working : 'failing') : 'standby',
      ageMs: isLeader || ageMs > 3 * this.#limits.lookEveryMs ? ageMs : 0,
      revision: isRestorable ? chain.end.revision : null,
      span: isRestorable && chain.start !== null ? { from: chain.start, to: chain.end } : null,
      error: (failure ?? retention.error)?.message ?? (isLeader ? problem : null),
      ...this.#uploader.counts,
      ...this.#counts,
    };
  }

  /** Whether this member has led since before the oldest write that the backup lacks. Otherwise that write may be older than `ageMs`. */
  get isAgeExact(): boolean {
    const chain = this.#chain;
    if (this.#role.term === null || chain === null || chain.snapshot === null) return false;
    return this.#driver.core.termAt(toLogIndex(chain.end.index)) === this.#role.term;
  }

  /** See `CheckChain`. A broken chain triggers an audit, which repairs the loss of objects. */
  async checkChain(signal: AbortSignal): Promise<ChainCheck | null> {
    const chain = this.#chain;
    if (this.#role.term === null || chain === null || chain.snapshot === null) return null;
    const check = await checkChain(this.#options.bucket, chain, this.#driver.clock, signal);
    if (check.kind === 'broken') this.#schedule.requestAudit();
    return check;
  }

  /** See `ChainEncryption.exposedChains`. Empty unless this member leads. Rejects with a BucketError or a BackupError. */
  async exposedChains(signal: AbortSignal): Promise<readonly string[]> {
    if (this.#role.term === null) return [];
    return this.#encryption.exposedChains({ signal, progressed: () => signal.throwIfAborted() });
  }

  applied(batch: AppliedBatch): void {
    this.#unshipped.applied(batch);
  }

  turn(): void {
    const { core, clock } = this.#driver;
    const term = core.role === 'leader' ? core.term : null;
    if (term === this.#role.term) return;
    if (this.#role.term !== null) {
      this.#jobs.snapshot.cancel();
      this.#jobs.retention.cancel();
    }
    this.#jobs.segments.cancel();
    this.#role =
      term === null ? { name: 'following', term, ledMs: clock.monotonicMs() } : { name: 'searching', term };
  }

  ticked(nowMs: MonotonicMs): void {
    this.turn();
    this.#noteCutPoint(nowMs);
    const { segments, snapshot, retention } = this.#jobs;
    this.#staleCheck.ticked();
    if (this.#staleCheck.isHolding) {
      for (const job of [segments, snapshot, retention]) job.cancel();
      return;
    }
    // An error is reported until its job succeeds, so the other jobs retry as soon as the bucket works again.
    if (this.#wasFailing && segments.error === null) for (const job of [snapshot, retention]) job.retryNow();
    this.#wasFailing = segments.error !== null;
    const [maySend, maySnapshot, mayRunRetention] = [segments, snapshot, retention].map((job) =>
      job.poll(nowMs),
    );
    const { store, log, corruptionGate } = this.#driver;
    if (this.#role.term === null) {
      if (maySend === true && this.#isFollowDue(nowMs))
        segments.start(async (attempt) => this.#follow(attempt));
      return;
    }
    if (store.appliedTerm !== this.#role.term) return;
    if (this.#isShipping && this.#chain !== null && this.#chain.end.index + 1 < this.#log.firstIndex) {
      this.#giveUp(
        this.#log.firstIndex > log.firstIndex
          ? 'the log of this member is damaged'
          : `the bucket lacks more than the ${this.#limits.backlogMaxBytes} bytes of log that are kept for it`,
      );
    }
    const chain = this.#isShipping ? this.#chain : null;
    if (
      maySend === true &&
      (chain === null ||
        this.#timelines.isUnrecorded(chain.id.chain) ||
        this.#isRefreshDue(nowMs) ||
        this.#isSegmentDue(chain, nowMs))
    ) {
      segments.start(async (attempt) => this.#lead(attempt));
    }
    const role = this.#role;
    if (chain === null || role.name !== 'shipping') return;
    if (this.#timelines.isUnrecorded(chain.id.chain)) return;
    const isWanted = (chain.snapshot === null || role.isSnapshotDue) && segments.error === null;
    if (maySnapshot === true && isWanted && !store.isWithinEntry && !corruptionGate.isUncertain) {
      role.dueThrough = store.appliedIndex;
      snapshot.start(async (attempt) => this.#sendSnapshot(chain, attempt));
    }
    const retentionEveryMs = Math.min(
      this.#schedule.retentionEveryMs,
      retention.error === null ? Infinity : failedWorkEveryMs,
    );
    if (mayRunRetention === true && nowMs - this.#schedule.lastMs.retention >= retentionEveryMs) {
      this.#schedule.lastMs.retention = nowMs;
      retention.start(async (attempt) => this.#removeOld(chain, attempt));
    }
  }

  /**
   * Before a clean stop of a member that leads or has just led: uploads the remaining entries, for at most `stopMaxMs`.
   * A leader also does the other work that is due, because a short-lived program has no other time for it.
   */
  async drain(): Promise<void> {
    const { clock, isStopped } = this.#driver;
    const { segments, snapshot, retention } = this.#jobs;
    const fromMs = clock.monotonicMs();
    if (
      isStopped ||
      this.#staleCheck.isHolding ||
      (this.#role.name === 'following' &&
        fromMs - this.#role.ledMs > Math.min(handoverMaxMs, this.#limits.lookEveryMs))
    )
      return;
    const rest = async (): Promise<void> => {
      while (segments.isRunning) await segments.idle();
      if (!this.#driver.isStopped && this.#pendingSinceMs !== null) {
        segments.start(async (attempt) => {
          if (!this.#isShipping) await this.#refreshChain(attempt);
          if (this.#staleCheck.isHolding) return;
          if (this.#isShipping && this.#chain === null) await this.#begin(attempt);
          await this.#sendRest(attempt);
        });
        await segments.idle();
      }
      if (this.#driver.isStopped || this.#role.term === null) return;
      this.ticked(clock.monotonicMs());
      await Promise.all([snapshot.idle(), retention.idle()]);
    };
    await waitAtMost(clock, this.#limits.stopMaxMs, rest());
    const lacksSinceMs = this.#state.unrestorableSinceMs ?? this.#pendingSinceMs ?? Infinity;
    if (lacksSinceMs > fromMs || this.#chain?.isAhead === true) return;
    this.#logger.warn(
      {},
      `stops while the backup in ${this.#options.bucket.url} lacks writes. The next leader uploads them, also after a restart`,
    );
  }

  stop(): void {
    for (const job of Object.values(this.#jobs)) job.cancel();
  }

  /** Does not wait long for a bucket that ignores the abort. An aborted attempt touches neither log nor store again. */
  async close(): Promise<void> {
    const ended = Promise.all(Object.values(this.#jobs).map(async (job) => job.idle()));
    await waitAtMost(this.#driver.clock, this.#limits.stopMaxMs, ended);
  }

  /** When the oldest write that is not known to be uploaded was applied, or null. */
  get #pendingSinceMs(): MonotonicMs | null {
    const end = (this.#chain ?? this.#state.stored)?.end ?? { index: 0, revision: 0 };
    const seen = this.#role.term === null ? this.#finder.unproven : null;
    return this.#times.firstWriteAfter(seen !== null && seen.index > end.index ? seen : end);
  }

  get #logger(): Driver['logger'] {
    return this.#options.logger ?? this.#driver.logger;
  }

  get #chain(): OwnChain | null {
    return this.#state.name === 'open' ? this.#state.chain : null;
  }

  get #isShipping(): boolean {
    return this.#role.name === 'shipping';
  }

  #isFollowDue(nowMs: MonotonicMs): boolean {
    const { gatherMs, lastMs } = this.#schedule;
    const chain = this.#chain;
    const isLong = chain !== null && this.#hasIdleBacklog(chain);
    // A member that has no chain yet, or a long backlog, keeps log that it may not need.
    const usualMs = Math.min(this.#limits.lookEveryMs, chain === null || isLong ? 5 * gatherMs : Infinity);
    const everyMs = this.#driver.core.leader === null ? 2 * gatherMs : usualMs;
    const sinceMs = this.#pendingSinceMs ?? (isLong || chain?.snapshot === null ? -Infinity : nowMs);
    const isDue = nowMs - Math.max(lastMs.listing, sinceMs) >= everyMs || lastMs.listing === -Infinity;
    return isDue || this.#isRetryDue(nowMs);
  }

  /** Without a write to upload, only a listing shows that a failure is over. */
  #isRetryDue(nowMs: MonotonicMs): boolean {
    const isIdle = this.#jobs.segments.error !== null && this.#pendingSinceMs === null;
    return isIdle && nowMs - this.#schedule.lastMs.listing >= failedWorkEveryMs;
  }

  #isRefreshDue(nowMs: MonotonicMs): boolean {
    if (this.#chain?.snapshot === null || this.#jobs.snapshot.isRunning) return false;
    return this.#isRetryDue(nowMs) || this.#schedule.isListingDue(nowMs);
  }

  #isSegmentDue(chain: OwnChain, nowMs: MonotonicMs): boolean {
    const isAwaited = this.#role.name === 'shipping' && chain.end.index < this.#role.dueThrough;
    return (
      isAwaited || this.#schedule.isSegmentDue(this.#pendingSinceMs, nowMs) || this.#hasIdleBacklog(chain)
    );
  }

  #hasIdleBacklog({ end }: OwnChain): boolean {
    return this.#unshipped.exceeds(this.#limits.backlogMaxBytes * idleBacklogRatio, end.index);
  }

  #noteCutPoint(nowMs: MonotonicMs): void {
    const { store } = this.#driver;
    const { cutPoints } = this.#uploader;
    if (!this.#jobs.cutPoints.poll(nowMs) || store.isWithinEntry || store.isInstalling) return;
    const lastIndex = Math.max(cutPoints.lastIndex, this.#chain?.end.index ?? 0);
    if (this.#unshipped.exceeds(2 * this.#limits.segmentMaxBytes, lastIndex))
      this.#jobs.cutPoints.start(async () => cutPoints.add());
  }

  async #removeOld({ id, snapshot }: OwnChain, attempt: Attempt): Promise<void> {
    const kept = await this.#retention.run(id, this.#finder.own, this.#schedule.retentionEveryMs, attempt);
    const chain = this.#chain;
    if (snapshot === null || chain?.id.chain !== id.chain) return;
    chain.start = kept[0] ?? null;
    if (!kept.some(({ wallMs }) => wallMs === snapshot.wallMs)) this.#schedule.requestAudit();
  }

  /** A cluster that has lost its majority has no leader. Then each member uploads what it knows to be committed. */
  async #follow(attempt: Attempt): Promise<void> {
    await this.#refreshChain(attempt);
    const waitedMs = this.#driver.clock.monotonicMs() - (this.#pendingSinceMs ?? Infinity);
    if (this.#driver.core.leader === null && waitedMs >= 2 * this.#schedule.gatherMs)
      await this.#sendRest(attempt);
  }

  async #lead(attempt: Attempt): Promise<void> {
    const { clock } = this.#driver;
    if (!this.#isShipping || this.#isRefreshDue(clock.monotonicMs())) await this.#refreshChain(attempt);
    if (!this.#isShipping || this.#staleCheck.isHolding) return;
    if (this.#chain === null) return this.#begin(attempt);
    if (!(await this.#recordTimeline(this.#chain, attempt))) return;
    // One segment per tick may not keep up with the writes.
    const { appliedIndex } = this.#driver.store;
    while (this.#chain !== null && this.#isSegmentDue(this.#chain, clock.monotonicMs())) {
      const chain = this.#chain;
      if (!(await this.#sendSegment(chain, attempt)) || chain.end.index >= appliedIndex) return;
    }
  }

  async #refreshChain(attempt: Attempt): Promise<void> {
    const { clock, store } = this.#driver;
    const known = this.#chain;
    this.#schedule.lastMs.listing = clock.monotonicMs();
    const found = await this.#findChain(known, attempt);
    if (found !== null) {
      this.#staleCheck.found(found);
      await this.#unshipped.noteUnseenWrites(found.end, attempt);
    }
    // Until it applies an entry of its term, a leader may not have replayed its history id and its cluster version.
    const isInOffice = store.appliedTerm === this.#role.term;
    const freshness = isInOffice ? await this.#staleCheck.check(found, attempt) : null;
    if (this.#role.name === 'searching' && isInOffice && freshness !== 'stale')
      await this.#encryption.refuseUploadInClear(attempt);
    attempt.progressed();
    const [role, state] = [this.#role, this.#state];
    if (freshness === 'stale') return;
    if (role.name === 'searching' && isInOffice) this.#role = shipping(role.term);
    if (found === null || freshness === 'overruled') {
      if (known !== null && this.#isShipping) {
        this.#giveUp(
          freshness === 'overruled'
            ? 'the alarm STALE was cleared, which keeps the data of this cluster'
            : 'its end is not in the log of this member, or its objects have changed',
        );
      }
      return;
    }
    const isSame = found.id.chain === known?.id.chain && found.end.index === known.end.index;
    this.#state = {
      name: 'open',
      chain: found,
      stored: found,
      unsent: isSame && state.name === 'open' ? state.unsent : null,
      unrestorableSinceMs:
        found.snapshot === null ? (state.unrestorableSinceMs ?? clock.monotonicMs()) : null,
    };
    this.#times.forgetThrough(found.end.index);
    // The bucket may have lost a segment whose times are forgotten.
    if (found.end.index < (known?.end.index ?? 0)) this.#unshipped.noteState();
  }

  async #findChain(known: OwnChain | null, attempt: Attempt): Promise<OwnChain | null> {
    const nowMs = this.#driver.clock.monotonicMs();
    const { name } = this.#role;
    // If the chain has not grown, the leader may have begun another chain.
    const isCurrent = (chain: OwnChain | null): boolean =>
      name === 'shipping' || (chain?.end.index ?? 0) > (known?.end.index ?? Infinity);
    if (
      known !== null &&
      known.snapshot !== null &&
      name !== 'searching' &&
      !this.#schedule.isAuditDue(nowMs)
    ) {
      const followed = await this.#finder.follow(known, attempt);
      if (followed !== null && isCurrent(followed)) return followed;
    }
    const same = known === null ? null : await this.#finder.examine(known.id, known, attempt);
    const found = isCurrent(same) ? same : await this.#finder.find(same, attempt);
    this.#schedule.lastMs.audit = nowMs;
    return found;
  }

  /** Begins a chain at the applied entry. Its segments do not wait for its first snapshot. */
  async #begin(attempt: Attempt): Promise<void> {
    const { store, clock, random, options, electionTimeoutMs } = this.#driver;
    const { bucket } = this.#options;
    await this.#encryption.refuseUploadInClear(attempt);
    const newest = (await listChains(bucket, options.clusterId, attempt)).at(-1);
    await new Succession(this.#driver, this.#options).announce(attempt);
    // A deposed leader must not begin a chain, which would seem to be the newest.
    await this.#driver.catchUp({ deadlineMs: clock.monotonicMs() + 5 * electionTimeoutMs });
    attempt.progressed();
    if (store.isWithinEntry) return;
    const { appliedIndex: index, revision } = store;
    const wallMs = timestampAfter(this.#state.stored?.end.wallMs ?? 0, Math.floor(this.#timestamps.nowMs()));
    const loggedMs = logClockOf(store)?.wallMs;
    this.#times.endPeriod();
    const link = await this.#log.firstLink(index, attempt);
    // Wait briefly for a command, because no other member could recognize a chain that has none before it. A starting
    // member soon proposes a command, when it publishes itself.
    if (link === null && clock.monotonicMs() - this.#schedule.lastMs.listing < this.#schedule.gatherMs) {
      return waitAtMost(clock, this.#limits.markEveryMs);
    }
    attempt.progressed();
    const previous = this.#state.stored?.id.chain;
    const replaced = previous !== undefined && this.#finder.own.has(previous) ? previous : null;
    const chain = nameChain(wallMs, newest, replaced, random);
    this.#finder.own.add(chain);
    this.#staleCheck.witnessed.add(chain);
    this.#state.unrestorableSinceMs ??= this.#pendingSinceMs ?? clock.monotonicMs();
    this.#times.forgetThrough(index);
    const begun: OwnChain = {
      id: { clusterId: options.clusterId, chain },
      end: { index, revision, wallMs: loggedMs ?? wallMs, link: link ?? random.integer(2 ** 30) },
      listedThrough: index,
      proofIndex: index - witnessMaxEntries,
      start: null,
      snapshot: null,
      segments: 0,
      segmentBytes: 0,
      isAhead: false,
    };
    this.#state = { ...this.#state, name: 'open', chain: begun, unsent: null };
    const message = `begins the backup chain ${chain} in ${bucket.url} with a snapshot`;
    if (newest === undefined || replaced !== null || this.#timelines.isOfOther(newest))
      this.#logger.info({ chain, index }, message);
    else
      this.#logger.warn(
        { chain, index },
        `${message}, because it cannot show that an earlier chain there is its own. Such chains are never removed`,
      );
    await this.#recordTimeline(begun, attempt);
  }

  /**
   * Records the chain's history id before each upload. Resolves with false if the chain has turned out to be of another
   * timeline.
   */
  async #recordTimeline({ id: { chain } }: OwnChain, attempt: Attempt): Promise<boolean> {
    await this.#timelines.record(chain, attempt);
    if (!this.#timelines.isOfOther(chain)) return true;
    this.#finder.own.delete(chain);
    if (this.#isShipping && this.#chain?.id.chain === chain)
      this.#giveUp('a cluster with another history id has continued it');
    return false;
  }

  #giveUp(reason: string): void {
    const chain = this.#chain?.id.chain;
    this.#logger.error(
      { chain },
      `gives up the backup chain ${chain}, because ${reason}. Writes after revision ${this.#chain?.end.revision} can be restored only when a new snapshot is uploaded`,
    );
    const { stored, unrestorableSinceMs } = this.#state;
    this.#counts.chainsGivenUp += 1;
    this.#state = { name: 'none', stored, unrestorableSinceMs };
    if (this.#role.name === 'shipping') this.#role = shipping(this.#role.term);
    this.#jobs.snapshot.cancel();
  }

  async #sendRest(attempt: Attempt): Promise<void> {
    const { appliedIndex } = this.#driver.store;
    for (let chain = this.#chain; chain?.isAhead === false; chain = this.#chain) {
      if (chain.end.index >= appliedIndex || this.#pendingSinceMs === null) return;
      if (!this.#staleCheck.mayContinue(chain)) return;
      if (!this.#isShipping) await this.#encryption.refuseUploadInClear(attempt);
      if (!(await this.#sendSegment(chain, attempt))) return;
    }
  }

  /** Resolves with whether the chain has grown. */
  async #sendSegment(chain: OwnChain, attempt: Attempt): Promise<boolean> {
    const { segmentMaxBytes } = this.#limits;
    if (!(await this.#recordTimeline(chain, attempt))) return false;
    attempt.progressed();
    const state = this.#state;
    if (state.name !== 'open' || state.chain !== chain) return false;
    const nowMs = this.#driver.clock.monotonicMs();
    this.#schedule.lastMs.segment = nowMs;
    const marks = this.#times.marksAfter(chain.end, this.#timestamps.nowMs() - nowMs);
    if (marks.length === 0) return false;
    const segment = state.unsent ?? (await this.#uploader.encode(chain, marks, segmentMaxBytes, attempt));
    attempt.progressed();
    if (chain !== this.#chain) return false;
    if (segment === null) {
      this.#giveUp('too much was written between two entries whose revisions this member knows');
      return false;
    }
    state.unsent = segment;
    const sizeBytes = await this.#uploader.uploadSegment(segment, attempt);
    if (chain !== this.#chain) return false;
    const { object } = segment;
    state.unsent = null;
    state.stored = chain;
    this.#times.forgetThrough(object.index);
    chain.end = object;
    chain.proofIndex = object.firstIndex;
    chain.segments += 1;
    chain.segmentBytes += sizeBytes;
    if (this.#role.name === 'shipping') this.#role.isSnapshotDue ||= this.#schedule.isSnapshotDue(chain);
    return true;
  }

  async #sendSnapshot(chain: OwnChain, attempt: Attempt): Promise<void> {
    const { clock } = this.#driver;
    const { segments, segmentBytes } = chain;
    try {
      const wallMs =
        logClockOf(this.#driver.store)?.wallMs ??
        timestampAfter(chain.end.wallMs, Math.floor(this.#timestamps.nowMs()));
      const object = await this.#uploader.spoolSnapshot(chain, wallMs, attempt);
      // A new leader recognizes a chain by its last segment, so no snapshot may be ahead of that.
      while ((this.#chain?.end.index ?? 0) < object.index) {
        await waitAtMost(clock, this.#limits.markEveryMs);
        attempt.signal.throwIfAborted();
      }
      const sizeBytes = await this.#uploader.uploadSnapshot(object, attempt);
      const { index, revision } = object;
      this.#logger.info(
        { index, bytes: sizeBytes },
        `uploaded a snapshot of revision ${revision}: ${sizeBytes} bytes`,
      );
      const current = this.#chain;
      if (current?.id.chain !== chain.id.chain) return;
      current.start ??= object;
      current.snapshot = { wallMs, sizeBytes };
      current.segments -= segments;
      current.segmentBytes -= segmentBytes;
      this.#state.stored = current;
      if (this.#role.name === 'shipping') this.#role.isSnapshotDue = false;
      this.#state.unrestorableSinceMs = null;
    } finally {
      await this.#uploader.spool.remove();
    }
  }

  #job(purpose: string, stallMs: number, retryMaxMs: number): Job {
    const { clock } = this.#driver;
    const failed = (error: Error, isFirst: boolean): void => {
      this.#counts.failures += 1;
      const message = advice`could not ${purpose} in ${this.#options.bucket.url}, and retries: ${adviceOf(error)}`;
      this.#logger[isFirst ? 'warn' : 'debug'](
        ...logged('code' in error ? { code: error.code } : { err: error }, message),
      );
    };
    return new Job({ clock, stallMs, retryMaxMs, failed });
  }
}
