import { setImmediate as nextIteration } from 'node:timers/promises';
import { EngineError, thisMember } from '@quorate/kv';
import type { RaftCore } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { type BackupFigures, BackupWorkload } from './backup-workload.ts';
import { HistoryTimes } from '../checkers/history-times.ts';
import { ClusterVersions } from '../checkers/cluster-versions.ts';
import { Cluster } from '../cluster/cluster.ts';
import { Audience, type MemberIdentity, type RunObserver, type Violation } from '../cluster/run-observer.ts';
import type { SimulatedMember } from '../cluster/simulated-member.ts';
import { runDowntime } from '../downtime/run-downtime.ts';
import { FaultInjector } from '../faults/fault-injector.ts';
import { UpgradeDriver } from '../faults/upgrade-driver.ts';
import type { Life } from '../host/life.ts';
import { Kernel } from '../kernel/kernel.ts';
import { Trace, type TraceLevel } from '../kernel/trace.ts';
import type { NetworkCounts } from '../network/wire.ts';
import type { RunPlan, WorkloadPlan } from '../plan/plan.ts';
import { noWeights } from '../plan/workloads.ts';
import { runSlips, type SlipFigures } from '../slips/run-slips.ts';
import { HistoryRecorder } from '../workload/history-recorder.ts';
import { KeyValueClient } from '../workload/key-value-client.ts';
import type { RunParts } from '../workload/programs.ts';
import { rangeRequest, toBytes, toText } from '../workload/requests.ts';
import { checkFastWrites } from '../checkers/fast-writes.ts';
import type { ProgressFigures } from '../checkers/progress.ts';
import type { QuotaFigures } from '../checkers/quota-decisions.ts';
import { recountQuotas } from '../checkers/quota-recount.ts';
import { LeaseDeadlines } from '../checkers/lease-deadlines.ts';
import { LeaseEnds } from '../checkers/lease-ends.ts';
import { type AccessFigures, AccessWorkload } from './access-workload.ts';
import { ApplicationWorkload } from './application-workload.ts';
import { BallastWorkload } from './ballast-workload.ts';
import { runBulkLeader } from './bulk-leader.ts';
import { Checkers } from './checkers.ts';
import { CounterWorkload } from './counter-workload.ts';
import { EngineHosts } from './engine-hosts.ts';
import { type FixedLockFigures, FixedLockWorkload } from './fixed-lock-workload.ts';
import { isolateJobs, JobWorkload } from './job-workload.ts';
import { judgeHistory } from './judge-history.ts';
import { LeaseWorkload } from './lease-workload.ts';
import { type LockFigures, LockWorkload } from './lock-workload.ts';
import { LogReplay } from './log-replay.ts';
import { judgeProcessEnd } from './process-ends.ts';
import { OrderWorkload } from './order-workload.ts';
import { OverloadWorkload } from './overload-workload.ts';
import { type PlainFigures, PlainWorkload } from './plain-workload.ts';
import { ProgressWorkload } from './progress-workload.ts';
import { Recovery } from './recovery.ts';
import { ServiceWorkload } from './service-workload.ts';
import { SnapshotCounts, type SnapshotFigures } from './snapshot-counts.ts';
import { TenantWorkload } from './tenant-workload.ts';
import { type UndoFigures, UndoWorkload } from './undo-workload.ts';
import { WatchWorkload } from './watch-workload.ts';
import type { Workload } from './workload.ts';

/** A member notices a failed store at its next tick. The rest of this time is for closing its files on a slow disk. */
const failedStoreMaxMs = 20_000;

/** The result of a run, with its plan and its figures. */
export type RunResult = {
  readonly plan: RunPlan;
  readonly violation: Violation | null;
  readonly trace: readonly string[];
  readonly figures: RunFigures;
};

export type RunFigures = {
  readonly events: number;
  readonly simulatedMs: number;
  readonly operations: { readonly answered: number; readonly unknown: number; readonly failed: number };
  readonly messages: NetworkCounts;
  /** The number of processes that crashed or stopped themselves. */
  readonly deaths: number;
  /** The simulated time from the end of the faults until all members served requests. */
  readonly recoveryMs: number;
  /** True if the search for a valid order reached its limit, so that the history may be correct or not. */
  readonly undecided: boolean;
  /** True if a snapshot transfer has extended a deadline for progress. */
  readonly hadSlowTransfer: boolean;
  readonly snapshots: SnapshotFigures;
  readonly locks: LockFigures;
  readonly fixedLock?: FixedLockFigures | undefined;
  readonly access: AccessFigures;
  /** The number of runs of the scheduled job. */
  readonly jobRuns: number;
  /** The increments that were answered with a sum. */
  readonly increments: number;
  /** The calls of `transact` that have resolved. */
  readonly transactions?: number | undefined;
  /** The one-round-trip writes that were complete without the leader's answer. */
  readonly fastWrites: number;
  /** How often live data filled the quota. */
  readonly fills?: number | undefined;
  /** Null if the run has ended before its log was judged. */
  readonly quotas: QuotaFigures | null;
  readonly versions: UpgradeDriver['figures'];
  /** Null unless the plan demands progress while its faults last. */
  readonly progress: ProgressFigures | null;
  /** Null unless the plan has a continuous backup. */
  readonly backup: BackupFigures | null;
  readonly undo: UndoFigures | null;
  /** Null unless programs use plain HTTP. */
  readonly http: PlainFigures | null;
  /** Null unless the operator makes slips. */
  readonly slips: SlipFigures | null;
};

/** Runs a plan to its end or to the first violation. The result depends only on the plan. */
export async function runPlan(plan: RunPlan, level: TraceLevel): Promise<RunResult> {
  const engineHosts = EngineHosts.create(plan);
  const restoreJobs = await isolateJobs(plan.jobs);
  const rejections = new UnhandledRejections();
  try {
    const run = new Run(plan, level, engineHosts);
    await run.execute();
    await nextIteration(); // Node reports rejections that nobody handled when it comes to its event loop.
    return run.result(rejections.first);
  } finally {
    restoreJobs();
    rejections.close();
    await engineHosts.close();
  }
}

class Run {
  readonly #plan: RunPlan;
  readonly #kernel: Kernel;
  readonly #trace: Trace;
  readonly #checkers: Checkers;
  readonly #times: HistoryTimes;
  readonly #recorder: HistoryRecorder;
  readonly #cluster: Cluster;
  readonly #injector: FaultInjector;
  readonly #upgrades: UpgradeDriver;
  readonly #clients: readonly KeyValueClient[];
  readonly #workloads: readonly Workload[];
  readonly #locks: LockWorkload;
  readonly #fixedLock: FixedLockWorkload | null;
  readonly #access: AccessWorkload;
  readonly #jobs: JobWorkload;
  readonly #counters: CounterWorkload;
  readonly #progress: ProgressWorkload | null;
  readonly #ballast: BallastWorkload | null;
  readonly #backup: BackupWorkload | null;
  readonly #undo: UndoWorkload | null;
  readonly #plain: PlainWorkload | null;
  readonly #services: ServiceWorkload | null;
  #recovery: Recovery | null = null;
  #firstRecovery: Recovery | null = null;
  /** The hosts whose members read all their records after each entry: see `#scrubNext`. */
  readonly #scrubbed = new Set<number>();
  /** The processes that have a deadline to end, because their stores have failed. */
  readonly #failedLives = new Set<Life>();
  #violation: Violation | null = null;
  readonly #snapshotCounts = new SnapshotCounts();
  #slips: SlipFigures | null = null;
  #quotas: QuotaFigures | null = null;
  #undecided = false;
  /** Whether the slips or the outages had a slow snapshot transfer. They have clusters of their own. */
  #hadSlowTransfer = false;
  #deaths = 0;
  #latestLeaderTerm = 0;
  #servingSinceUs: number | null = null;
  #quietSinceUs: number | null = null;

  constructor(plan: RunPlan, level: TraceLevel, engineHosts: EngineHosts) {
    this.#plan = plan;
    this.#kernel = new Kernel(plan.engine === 'lmdb' ? 'timers-never-fire' : 'forbidden');
    this.#trace = new Trace(this.#kernel, level);
    const report = (violation: Violation): void => this.#report(violation);
    this.#checkers = new Checkers(report, plan, (host) => this.#cluster.at(host)?.clock?.monotonicMs() ?? 0);
    const leaseEnds = new LeaseEnds(() => this.#kernel.nowUs);
    this.#times = new HistoryTimes(plan, () => this.#kernel.nowUs);
    this.#recorder = new HistoryRecorder((write) => this.#checkers.acknowledged(write));
    const versions =
      plan.versions === undefined ? [] : ClusterVersions.of(report, plan.versions, () => this.#cluster);
    this.#cluster = new Cluster({
      plan,
      kernel: this.#kernel,
      trace: this.#trace,
      audience: new Audience([
        ...this.#checkers.observers,
        this.#observer(),
        this.#times,
        new LeaseDeadlines(report, plan, () => this.#kernel.nowUs),
        ...versions,
        ...(plan.leases.clients + plan.locks.clients > 0 ? [leaseEnds] : []),
      ]),
      engineHostOf: (host) => engineHosts.of(host),
      backupOf: (host, life) => this.#backup?.optionsOf(host, life),
      releaseOf: (host) => this.#upgrades.releaseOf(host),
      judgeEnd: (member, end) =>
        judgeProcessEnd(member, end, this.#injector.injectedInto(member), report, (id) =>
          this.#cluster.isMember(id),
        ),
    });
    const recorder = this.#recorder;
    const parts = { kernel: this.#kernel, trace: this.#trace, cluster: this.#cluster };
    const upgrades = new UpgradeDriver({
      ...parts,
      plan,
      versions: versions[0] ?? null,
      random: seededRandom(plan.seed, 'upgrades'),
    });
    this.#upgrades = upgrades;
    this.#injector = new FaultInjector({ ...parts, upgrades, random: seededRandom(plan.seed, 'faults') });
    this.#clients = workloadsOf(plan).map((workload, number) => {
      const random = seededRandom(plan.seed, `client.${number}`);
      return new KeyValueClient({ ...parts, number, workload, random, recorder, faults: plan.faults });
    });
    this.#locks = new LockWorkload(plan.locks, parts, leaseEnds);
    this.#fixedLock = plan.fixedLock === undefined ? null : new FixedLockWorkload(plan, parts, report);
    this.#access = new AccessWorkload(plan, parts, this.#checkers.stateMachineSafety);
    this.#jobs = new JobWorkload(plan.jobs, parts);
    this.#counters = new CounterWorkload(plan.counters ?? 0, parts);
    this.#progress = plan.progress === undefined ? null : new ProgressWorkload(plan.progress, parts, report);
    this.#ballast = plan.ballast === undefined ? null : new BallastWorkload(plan.ballast, parts, report);
    this.#backup = plan.backup === undefined ? null : new BackupWorkload(plan, plan.backup, parts);
    this.#undo = this.#backup === null ? null : new UndoWorkload(this.#backup, parts);
    this.#plain = plan.http === undefined ? null : new PlainWorkload(plan, parts, recorder);
    this.#services = plan.services === undefined ? null : new ServiceWorkload(parts);
    this.#workloads = this.#allWorkloads(parts, leaseEnds);
  }

  /** Adds the workloads of which the run needs no figures. */
  #allWorkloads(parts: RunParts, leaseEnds: LeaseEnds): Workload[] {
    const plan = this.#plan;
    return [
      new OrderWorkload(plan, parts),
      ...(plan.overload === undefined ? [] : [new OverloadWorkload(plan.overload, parts)]),
      new WatchWorkload(plan, parts),
      new LeaseWorkload(plan, parts, leaseEnds),
      this.#locks,
      this.#access,
      this.#jobs,
      new ApplicationWorkload(plan, parts, this.#checkers.stateMachineSafety),
      this.#counters,
      ...(plan.quotas === undefined ? [] : [new TenantWorkload(plan.quotas, parts)]),
      ...[
        this.#progress,
        this.#ballast,
        this.#backup,
        this.#undo,
        this.#plain,
        this.#services,
        this.#fixedLock,
      ].filter((workload) => workload !== null),
    ];
  }

  async execute(): Promise<void> {
    await this.#makeSlips();
    await this.#undergoDowntime();
    const loss = this.#plan.bulk === true ? await runBulkLeader(this.#plan, this.#trace) : null;
    if (loss !== null) this.#report(loss);
    if (this.#violation !== null) return;
    this.#cluster.startAll();
    this.#upgrades.start();
    this.#injector.schedule(this.#plan.faults);
    for (const client of this.#clients) {
      client.start();
    }
    for (const workload of this.#workloads) workload.start();
    this.#kernel.schedule(this.#plan.durationMs * 1000, () => this.#recover());
    try {
      await this.#kernel.run(Number.MAX_SAFE_INTEGER, () => {
        this.#backup?.trueTimes.observe();
        return this.#isOver;
      });
      if (this.#violation === null) {
        const { appliedEntries } = this.#checkers.stateMachineSafety;
        const replay = LogReplay.run(appliedEntries, this.#plan.quotas?.countStepKeys);
        this.#judgeEnd(replay);
        const wrong = await this.#backup?.restore(appliedEntries, replay);
        if (wrong !== undefined && wrong !== null) this.#report(wrong);
      }
    } catch (error) {
      // Some code loops without progress of simulated time, or threw an unexpected error.
      this.#report({ property: 'broken-run', explanation: textOf(error) });
    }
  }

  result(rejection: unknown): RunResult {
    if (rejection !== null) {
      this.#report({ property: 'unhandled-rejection', explanation: `nobody handled ${textOf(rejection)}` });
    }
    return {
      plan: this.#plan,
      violation: this.#violation,
      trace: this.#trace.lines,
      figures: {
        events: this.#kernel.eventCount,
        simulatedMs: Math.round(this.#kernel.nowUs / 1000),
        operations: this.#recorder.counts,
        messages: this.#cluster.network.counts,
        deaths: this.#deaths,
        recoveryMs: this.#firstRecovery?.tookMs ?? 0,
        undecided: this.#undecided,
        hadSlowTransfer: this.#hadSlowTransfer || this.#cluster.transfers.wasSlow,
        snapshots: this.#snapshotCounts.figures,
        locks: this.#locks.figures,
        fixedLock: this.#fixedLock?.figures,
        access: this.#access.figures,
        jobRuns: this.#jobs.starts.length,
        increments: this.#counters.answered,
        transactions: this.#services?.resolved,
        fastWrites: this.#recorder.completeWrites.length,
        fills: this.#ballast?.fills,
        quotas: this.#quotas,
        versions: this.#upgrades.figures,
        progress: this.#progress?.figures ?? null,
        undo: this.#undo?.figures ?? null,
        backup: this.#backup?.figures ?? null,
        http: this.#plain?.figures ?? null,
        slips: this.#slips,
      },
    };
  }

  /** The slips come first, and have their own hosts and time, because the checkers of the run assume one timeline. */
  async #makeSlips(): Promise<void> {
    const { slips } = this.#plan;
    if (slips === undefined) return;
    const { violation, figures, hadSlowTransfer } = await runSlips(this.#plan, slips, this.#trace);
    this.#hadSlowTransfer ||= hadSlowTransfer;
    this.#slips = figures;
    if (violation !== null) this.#report(violation);
  }

  /** The outages have their own hosts and time, too, because they last for hours. */
  async #undergoDowntime(): Promise<void> {
    const { downtime } = this.#plan;
    if (downtime === undefined || this.#violation !== null) return;
    const { violation, hadSlowTransfer } = await runDowntime(this.#plan, downtime, this.#trace);
    this.#hadSlowTransfer ||= hadSlowTransfer;
    if (violation !== null) this.#report(violation);
  }

  #observer(): RunObserver {
    return {
      processDied: () => {
        this.#deaths += 1;
      },
      messageSent: (message) => this.#injector.messageSent(message),
      coreStepped: (member, core, input) => {
        this.#noteLeader(member, core);
        this.#snapshotCounts.observe(member.host, input);
        if (input.type === 'applied') {
          this.#observeStore(member, this.#scrubbed.has(member.host));
        } else if (input.type === 'snapshot-installed') {
          this.#observeStore(member, true);
        } else if (input.type === 'tick') {
          this.#observeBacklog(member);
        }
      },
      coreRestored: (member) => this.#observeStore(member, false, true),
    };
  }

  get #isOver(): boolean {
    if (this.#violation !== null) return true;
    if (this.#recovery?.isDone !== true || this.#cluster.returning.size > 0) return false;
    // A follower may still install a snapshot after the faults. Its state machine cannot be read during that.
    if (this.#cluster.usable.some(({ store }) => store?.isInstalling === true)) return false;
    if (this.#awaitsFailedStore()) return false;
    const isUpgraded = this.#upgrades.finish((violation) => this.#report(violation));
    // A call that was in flight when the faults ended may be acknowledged after the recovery.
    const revisions = new Set(this.#cluster.usable.flatMap(({ store }) => store?.revision ?? []));
    return isUpgraded && this.#haveWorkloadsSettled() && revisions.size <= 1 && !this.#scrubNext();
  }

  /** Whether a member has a failed store. It must end in time, and `judgeProcessEnd` must say whether it may. */
  #awaitsFailedStore(): boolean {
    const failed = this.#cluster.usable.filter(({ hasFailedStore }) => hasFailedStore);
    for (const { identity, life } of failed) {
      if (life === null || this.#failedLives.has(life)) continue;
      this.#failedLives.add(life);
      this.#kernel.schedule(failedStoreMaxMs * 1000, () => {
        if (!life.alive) return;
        const explanation = `${identity.name} still runs ${failedStoreMaxMs} ms after its store has failed`;
        this.#report({ property: 'member-failure', explanation });
      });
    }
    return failed.length > 0;
  }

  /** Ends the faults and the clients. */
  #recover(): void {
    for (const client of this.#clients) {
      client.stop();
    }
    for (const workload of this.#workloads) workload.stop();
    this.#injector.stop();
    this.#cluster.retireUnknownMembers();
    this.#upgrades.stop();
    this.#checkRecovery();
    if (this.#cluster.returning.size === 0) return;
    this.#cluster.afterMs(60_000, () => {
      for (const name of this.#cluster.returning) {
        this.#report({ property: 'liveness', explanation: `${name} is no member a minute after the faults` });
      }
    });
  }

  #checkRecovery(): void {
    this.#recovery = new Recovery({
      kernel: this.#kernel,
      trace: this.#trace,
      cluster: this.#cluster,
      plan: this.#plan,
      recorder: this.#recorder,
      report: (violation) => this.#report(violation),
    });
    this.#firstRecovery ??= this.#recovery;
    this.#recovery.start();
  }

  /**
   * Makes a member meet a bit that has flipped in its engine, which may lie unread until the final checks. A start reads the tables of all
   * commits, and a digest all records. The cluster, which has recovered without that, must then recover again. False if no such member is left.
   */
  #scrubNext(): boolean {
    const member = this.#cluster.usable.find(
      (each) =>
        each.engines.isOnDisk &&
        this.#injector.injectedInto(each).stateDamage &&
        !this.#scrubbed.has(each.identity.host),
    );
    if (member === undefined) return false;
    try {
      this.#judgeMember(member);
    } catch (error) {
      if (!(error instanceof EngineError && error.code === 'damaged')) throw error;
      this.#trace.story(member.identity.name, `is judged after its repair: ${error.message}`);
    }
    this.#scrubbed.add(member.identity.host);
    this.#servingSinceUs = null;
    this.#quietSinceUs = null;
    member.kill(false);
    this.#cluster.release(member);
    this.#checkRecovery();
    return true;
  }

  #haveWorkloadsSettled(): boolean {
    this.#servingSinceUs ??= this.#kernel.nowUs;
    const hasSettled = (workload: Workload, sinceUs: number): boolean => {
      const state = workload.settle?.((this.#kernel.nowUs - sinceUs) / 1000) ?? true;
      if (typeof state !== 'boolean') this.#report(state);
      return state === true;
    };
    // Services go on after the faults. The bounds of the other workloads assume that nobody writes or renews a lease.
    if (this.#services !== null && !hasSettled(this.#services, this.#servingSinceUs)) return false;
    const quietSinceUs = (this.#quietSinceUs ??= this.#kernel.nowUs);
    return this.#workloads.every((workload) => hasSettled(workload, quietSinceUs));
  }

  #judgeEnd(replay: LogReplay): void {
    this.#quotas = replay.quotas.figures;
    if (replay.quotas.violation !== null) this.#report(replay.quotas.violation);
    const plainRecords = this.#plain?.history(replay) ?? [];
    for (const { client, call, answer } of plainRecords) {
      if (answer !== null) this.#checkers.acknowledged({ client, call, answer });
    }
    const records = [...this.#recorder.records, ...plainRecords];
    for (const member of this.#cluster.usable) this.#judgeMember(member);
    this.#checkers.revisionOrder.finish((index) => replay.commandsUpTo(index));
    for (const request of replay.requests) {
      this.#checkers.atMostOnce.observe(request, request.index);
    }
    const { store } = replay;
    this.#checkers.stateDigest.observe('the replayed log', store.appliedIndex, () => store.digest(), true);
    if (
      this.#ballast === null &&
      records.some(({ answer }) => answer?.kind === 'refused' && answer.code === 'no-space')
    ) {
      this.#report({
        property: 'space',
        explanation: 'a write was refused, although the live data fits into the quota',
      });
    }
    const times = this.#times.judge(this.#checkers.stateMachineSafety.appliedEntries, replay.revisions);
    if (times !== null) this.#report(times);
    const verdict = judgeHistory(records, replay);
    if (verdict.kind === 'violation') {
      this.#report({ property: 'linearizability', explanation: verdict.explanation });
    }
    const fastWrites = checkFastWrites(this.#recorder.completeWrites, records, ({ writeId }) =>
      replay.revisionOf(writeId),
    );
    if (fastWrites !== null) this.#report(fastWrites);
    this.#undecided = verdict.kind === 'undecided';
    for (const workload of this.#workloads) {
      const wrong = workload.judge(replay);
      if (wrong !== null) this.#report(wrong);
    }
  }

  #judgeMember(member: SimulatedMember): void {
    this.#observeStore(member.identity, true);
    if (this.#recovery?.includes(member) === true) this.#judgeDurability(member);
  }

  #judgeDurability(member: SimulatedMember): void {
    const { store } = member;
    if (store === null) {
      return;
    }
    this.#checkers.durability.finish(member.identity.name, store.compactedRevision, (key, revision) => {
      const kv = store.range(rangeRequest({ key: toBytes(key), revision }), thisMember).kvs[0];
      return kv === undefined ? null : { value: toText(kv.value), modRevision: kv.modRevision };
    });
  }

  #observeStore({ host, name }: MemberIdentity, always: boolean, hasStarted = false): void {
    const member = this.#cluster.at(host);
    const store = member?.store ?? null;
    if (member === undefined || store === null || store.isInstalling || store.isWithinEntry) return;
    // The member must find a damaged record by itself.
    const recounts = always || (hasStarted && !this.#injector.injectedInto(member).stateDamage);
    const miscount = recounts ? recountQuotas(name, store) : null;
    if (miscount !== null) this.#report(miscount);
    this.#checkers.revisionOrder.observe(name, store.appliedIndex, store.revision);
    this.#checkers.stateDigest.observe(name, store.appliedIndex, () => store.digest(), always);
  }

  #noteLeader({ host }: MemberIdentity, { role, term }: RaftCore): void {
    const member = this.#cluster.at(host);
    if (role === 'leader' && term > this.#latestLeaderTerm && member !== undefined) {
      this.#latestLeaderTerm = term;
      this.#injector.leaderElected(member);
      this.#progress?.leaderElected(host);
    }
  }

  #observeBacklog(identity: MemberIdentity): void {
    const backlog = this.#cluster.at(identity.host)?.replica?.measures();
    if (backlog !== undefined) {
      this.#checkers.boundedMemory.observeBacklog(identity, backlog);
    }
  }

  #report(violation: Violation): void {
    if (this.#violation === null) {
      this.#violation = violation;
      this.#trace.story('VIOLATION', `${violation.property}: ${violation.explanation}`);
    }
  }
}

/** The workload of each client. The plan may add a client that only compacts, and one whose revisions have several events. */
function workloadsOf({ workload, watch, http }: RunPlan): readonly WorkloadPlan[] {
  const workloads = Array.from({ length: workload.clients }, () => workload);
  if (http === true) {
    const weights = { ...noWeights, get: 2, transaction: 6, 'delete-range': 1, compact: 1 };
    workloads.push({
      ...workload,
      keys: Math.max(3, workload.keys),
      valueBytes: 0,
      thinkMeanMs: 150,
      weights,
    });
  }
  if (watch.compactMeanMs === null) return workloads;
  const weights = { ...noWeights, get: 1, compact: 1 };
  return [...workloads, { ...workload, thinkMeanMs: watch.compactMeanMs / 2, weights }];
}

/** Collects unhandled rejections during a run. */
class UnhandledRejections {
  first: unknown = null;
  readonly #note = (reason: unknown): void => {
    this.first ??= reason;
  };

  constructor() {
    process.on('unhandledRejection', this.#note);
  }

  close(): void {
    process.off('unhandledRejection', this.#note);
  }
}

function textOf(rejection: unknown): string {
  return rejection instanceof Error ? (rejection.stack ?? rejection.message) : String(rejection);
}
