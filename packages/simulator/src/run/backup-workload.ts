import type { Entry } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import { type BackupOptions, servedVersionMin } from '@quorate/replica';
import { plainSealer } from '@quorate/replica/testing/plain-backup';
import { checkRemovals, Holdings } from '../backup/bucket-history.ts';
import { judgeDrills } from '../backup/drill-judge.ts';
import { Drills } from '../backup/drills.ts';
import { SimulatedBucket } from '../backup/simulated-bucket.ts';
import { loggedStates } from '../backup/time-rule.ts';
import { TrueTimes } from '../backup/true-times.ts';
import type { Violation } from '../cluster/run-observer.ts';
import type { Life } from '../host/life.ts';
import type { BackupPlan, RunPlan } from '../plan/plan.ts';
import type { RunParts } from '../workload/programs.ts';
import type { LogReplay } from './log-replay.ts';
import type { Workload } from './workload.ts';

export type BackupFigures = {
  readonly objects: number;
  readonly removals: number;
  readonly chains: number;
  /** How often a restored store was compared with the true history. */
  readonly restores: number;
  /** How often the reader gave a state for a wall-clock time, and how often it refused any task. */
  readonly timestamps: number;
  readonly refusals: number;
  /** How often the bound on the loss was demanded. */
  readonly deadlines: number;
};

/** What the leader had applied when it was looked at. */
type Sample = {
  readonly atMs: number;
  readonly life: Life;
  readonly term: number;
  readonly revision: number;
};

/** A leader takes its wall-clock time for right within a second and half a round trip. */
const unnoticedSkewMs = 1500;
const slowingFaults: ReadonlySet<string> = new Set([
  'disk-stall',
  'slow-disk',
  'disk-full',
  'stutter',
  'pause',
]);
const sampleEveryMs = 250;
/** The bound on the loss, with the periods of `drawBackup`. */
const lossMaxMs = 2000;
/** After the faults, an attempt that hangs may have up to 32 times `stallMs` left. */
const settleMaxMs = 20_000;

/** The continuous backup of a run, and its judge. */
export class BackupWorkload implements Workload {
  readonly bucket: SimulatedBucket;
  readonly trueTimes: TrueTimes;
  readonly #drills: Drills;
  readonly #run: RunPlan;
  readonly #plan: BackupPlan;
  readonly #parts: RunParts;
  /** Since one process has been leading, and neither its disk nor the bucket has been slow. */
  #samples: Sample[] = [];
  #violation: Violation | null = null;
  #newest = { changes: 0, revision: 0 };
  #deadlines = 0;

  constructor(run: RunPlan, plan: BackupPlan, parts: RunParts) {
    this.#run = run;
    this.#plan = plan;
    this.#parts = parts;
    this.bucket = new SimulatedBucket(plan, parts.kernel, parts.trace, seededRandom(run.seed, 'bucket'));
    this.trueTimes = new TrueTimes(parts);
    this.#drills = new Drills(parts, this.bucket, this.trueTimes);
  }

  get figures(): BackupFigures {
    const created = this.bucket.changes.filter(({ bytes }) => bytes !== null);
    const { done } = this.#drills;
    const found = done.filter(({ outcome }) => outcome.kind === 'found').map(({ task }) => task);
    return {
      objects: created.length,
      removals: this.bucket.changes.length - created.length,
      chains: new Set(created.map(({ name }) => name.split('/')[1])).size,
      restores: found.filter(({ kind }) => kind === 'restore').length,
      timestamps: found.filter((task) => task.kind !== 'verify' && task.target.kind === 'time').length,
      refusals: done.filter(({ outcome }) => outcome.kind === 'refused').length,
      deadlines: this.#deadlines,
    };
  }

  optionsOf(host: number, life: Life): BackupOptions {
    const { retentionMs, limits } = this.#plan;
    return { bucket: this.bucket.connect(host, life), sealer: plainSealer(), retentionMs, limits };
  }

  start(): void {
    const sample = (): void => {
      this.#sample();
      this.#parts.cluster.afterMs(sampleEveryMs, sample);
    };
    sample();
    this.#drills.start();
  }

  stop(): void {
    this.#drills.stop();
    this.bucket.endFaults();
  }

  /** In the end, the bucket must have every write that was made before the faults ended. */
  settle(servingMs: number): boolean | Violation {
    const revision = this.#parts.cluster.leader?.store?.revision;
    if (revision !== undefined && this.#restorableRevision >= revision) return true;
    return servingMs > settleMaxMs ? this.#late(revision ?? 0, `${settleMaxMs} ms after the faults`) : false;
  }

  judge(): Violation | null {
    const keptMsAt = (atMs: number): number => this.#plan.retentionMs - this.#aheadMaxMs(atMs);
    return this.#violation ?? checkRemovals(this.bucket.changes, keptMsAt);
  }

  /** How far the wall-clock time on which the voters agree may be ahead. Among three or more, one clock alone hardly moves it. */
  #aheadMaxMs(atMs: number): number {
    const { faults, members, spares } = this.#run;
    const jumps = faults.map((fault) =>
      fault.kind === 'wall-clock-jump' && fault.atMs <= atMs ? Math.max(0, fault.byMs) : 0,
    );
    const outvotedMs = members >= 3 && spares === 0 ? Math.max(0, Math.max(...jumps) - unnoticedSkewMs) : 0;
    return jumps.reduce((sum, byMs) => sum + byMs, 0) - outvotedMs;
  }

  /** Runs the last drills, and compares all of them with the committed `entries`. */
  async restore(entries: readonly Entry[], { truth, revisions }: LogReplay): Promise<Violation | null> {
    await this.#drills.finish();
    return judgeDrills(this.#drills.done, { entries, truth, states: loggedStates(entries, revisions) });
  }

  get #restorableRevision(): number {
    const { changes, content } = this.bucket;
    if (this.#newest.changes !== changes.length) {
      this.#newest = { changes: changes.length, revision: new Holdings(content.objects.keys()).newest };
    }
    return this.#newest.revision;
  }

  #sample(): void {
    const atMs = this.#parts.kernel.nowUs / 1000;
    const { leader } = this.#parts.cluster;
    const status = leader?.replica?.status();
    if (
      status === undefined ||
      leader === null ||
      leader.life === null ||
      leader.store === null ||
      leader.store.versions.formatVersion < servedVersionMin ||
      this.#isSlowed(atMs)
    ) {
      this.#samples = [];
      return;
    }
    const { life, store } = leader;
    // Without a quorum, a leader can neither catch up nor begin a chain.
    const isServing =
      store.appliedTerm === status.term && store.revision > (this.#samples.at(-1)?.revision ?? 0);
    this.#samples = this.#samples.filter(
      (sample) => isServing && sample.life === life && sample.term === status.term,
    );
    this.#samples.push({ atMs, life, term: status.term, revision: store.revision });
    const due = this.#samples.findLast((sample) => sample.atMs <= atMs - lossMaxMs);
    if (due === undefined) return;
    this.#deadlines += 1;
    if (this.#restorableRevision < due.revision)
      this.#violation ??= this.#late(due.revision, `at ${atMs} ms, ${lossMaxMs} ms after it was applied`);
  }

  /** An attempt that hangs may outlast its fault by as much again. */
  #isSlowed(nowMs: number): boolean {
    const periods = [...this.#plan.faults, ...this.#run.faults.filter(({ kind }) => slowingFaults.has(kind))];
    return periods.some(
      (fault) =>
        'forMs' in fault && nowMs >= fault.atMs && nowMs <= fault.atMs + 2 * fault.forMs + sampleEveryMs,
    );
  }

  #late(revision: number, when: string): Violation {
    return {
      property: 'backup-loss',
      explanation: `the bucket restores revision ${this.#restorableRevision}, and lacks ${revision} ${when}`,
    };
  }
}
