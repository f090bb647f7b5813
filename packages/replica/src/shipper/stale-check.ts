import { type ChainPoint, chainStartMs, clockToleranceMs } from '@quorate/backup';
import { hasStaleReport, standingStaleReports } from '@quorate/kv';
import type { StaleReport } from '@quorate/protocol';
import { formatDate } from '@quorate/text';
import type { Driver } from '../driver/driver.ts';
import { appliedTimeline, type OwnTimeline } from '../identity/own-timeline.ts';
import type { StaleAlarm } from '../integrity/stale-alarm.ts';
import type { BackupOptions } from '../options/backup-options.ts';
import type { AppliedLog } from './applied-log.ts';
import { ChainComparison } from './chain-comparison.ts';
import { type ChainFinder, examinedMax, type OwnChain } from './chain-finder.ts';
import type { ChainTimelines } from './chain-timelines.ts';
import { listChains } from './chain-names.ts';
import type { Attempt } from './job.ts';

export type StaleCheckParts = {
  readonly alarm: StaleAlarm;
  readonly history: OwnTimeline;
  readonly log: AppliedLog;
  readonly timelines: ChainTimelines;
  readonly finder: ChainFinder;
};

/** What a leader may do with the backup. */
export type Freshness =
  /** Nothing shows that the cluster was rolled back. */
  | 'current'
  /** The backup has writes that the cluster lacks, and stays as it is until the operator decides. */
  | 'stale'
  /**
   * The operator has kept the cluster's data. A new chain, which sorts after the chain with the lost writes, records
   * that.
   */
  | 'overruled';

type Loss = { readonly chain: string; readonly end: ChainPoint };

/**
 * Reports the alarm STALE if the backup shows that the cluster was rolled back. DESIGN.md, "Continuous backup", has the
 * rules.
 */
export class StaleCheck {
  /**
   * The chains that this process has begun, or whose end it has found in its own log while they were the newest.
   * Whatever another writer has added to the bucket since then is from a copy that runs beside this cluster.
   */
  readonly witnessed = new Set<string>();
  readonly #driver: Driver;
  readonly #options: BackupOptions;
  readonly #parts: StaleCheckParts;
  readonly #comparison: ChainComparison;
  #report: StaleReport | null = null;

  constructor(driver: Driver, options: BackupOptions, parts: StaleCheckParts) {
    this.#driver = driver;
    this.#options = options;
    this.#parts = parts;
    this.#comparison = new ChainComparison(driver, options, parts.log);
  }

  /** Whether the alarm is raised, or this member's report is on its way. The bucket must not change meanwhile. */
  get isHolding(): boolean {
    return this.#report !== null || standingStaleReports(this.#driver.store).length > 0;
  }

  /** Whether a member that is no confirmed leader may upload to its chain. */
  mayContinue({ id }: OwnChain): boolean {
    return !this.isHolding && (this.witnessed.has(id.chain) || !this.#applies);
  }

  ticked(): void {
    if (this.#report === null) return;
    if (hasStaleReport(this.#driver.store, this.#report.id)) this.#report = null;
    else this.#parts.alarm.report(this.#report);
  }

  /** Notes the chain that a member has found. */
  found({ id: { chain }, end, isAhead }: OwnChain): void {
    const { newest } = this.#parts.finder;
    if (!isAhead && (newest === undefined || chain >= newest || hasOutlasted(end, newest)))
      this.witnessed.add(chain);
  }

  /** For a leader that has applied an entry of its term. It makes no request if the chain that it has `found` is witnessed. */
  async check(found: OwnChain | null, attempt: Attempt): Promise<Freshness> {
    const { finder } = this.#parts;
    const isSettled = !this.#applies || (found !== null && this.witnessed.has(found.id.chain));
    const loss = isSettled ? null : await this.#findLoss(attempt);
    attempt.progressed();
    if (loss === null) {
      if (found !== null) this.witnessed.add(found.id.chain);
      return 'current';
    }
    finder.refuse(loss.chain, 'it has writes that this cluster lacks');
    const id = `backup chain ${loss.chain}`;
    if (!hasStaleReport(this.#driver.store, id))
      this.#report = { id, memberId: 0n, description: this.#describe(loss) };
    return this.isHolding ? 'stale' : 'overruled';
  }

  /** Without a history id, another chain may be that of an earlier bootstrap, which proves no loss. */
  get #applies(): boolean {
    const { store, options } = this.#driver;
    return appliedTimeline(store, options.clusterId) !== null;
  }

  /** The newest chain with writes that the cluster lacks, unless the cluster has gone on in a chain of its own after that began. */
  async #findLoss(attempt: Attempt): Promise<Loss | null> {
    const { timelines } = this.#parts;
    const { clusterId } = this.#driver.options;
    const listed = await listChains(this.#options.bucket, clusterId, attempt);
    if (listed.length === 0 || listed.some((chain) => this.witnessed.has(chain))) return null;
    await timelines.refresh(attempt);
    // Skip unrecorded chains, which include those from below cluster version 6. A clone could share the backup then,
    // and that must not stop an upgrade.
    const chains = listed.filter((chain) => !timelines.isOfOther(chain) && !timelines.isUnrecorded(chain));
    let loss: Loss | null = null;
    for (const chain of chains.slice(-examinedMax).toReversed()) {
      const comparison = await this.#comparison.compare({ clusterId, chain }, attempt);
      if (comparison === null || comparison.kind === 'foreign') continue;
      const { kind, end } = comparison;
      if (kind !== 'lost-writes') return loss !== null && hasOutlasted(end, loss.chain) ? null : loss;
      loss ??= { chain, end };
    }
    return loss;
  }

  #describe({ chain, end }: Loss): string {
    const own = this.#parts.history.summary() ?? `revision ${this.#driver.store.revision}`;
    return `the backup in ${this.#options.bucket.url} has acknowledged writes that this cluster lacks, as when its members have started on old copies of their data directories. The backup's chain ${chain} reaches revision ${end.revision} at ${formatDate(end.wallMs)}; the cluster has ${own}. Compare both sides first: if that chain is from a clone with the same backup URL, nothing is lost here. To keep the backup's data, stop all members, and put the real directories back or restore the backup. To keep the cluster's data, run "quorate alarm disarm". Revisions and fencing tokens are then given out again`;
  }
}

/**
 * Whether a chain still grew after the `later` chain began. Then both ran side by side, and `later` is not its
 * continuation.
 */
function hasOutlasted(end: ChainPoint, later: string): boolean {
  return end.wallMs > chainStartMs(later) + clockToleranceMs;
}
