import { hasStaleReport, standingStaleReports, thisMember, versionOfKind } from '@quorate/kv';
import type { StaleReport } from '@quorate/protocol';
import { staleMessage } from '@quorate/text/findings';
import type { Driver } from '../driver/driver.ts';
import type { Feature } from '../driver/feature.ts';
import { ReplicaError } from '../replica-error.ts';

/** The most waiting reports: enough for one per member and some for backups. The first already stops the cluster. */
const waitingMax = 16;

/**
 * Raises the alarm STALE, which stops the service of all members, when there is proof that the cluster lacks acknowledged writes.
 * The report goes through the log. So the alarm outlasts restarts, and so does the operator's decision to clear it.
 */
export class StaleAlarm implements Feature {
  readonly #driver: Driver;
  /** The reports that this member has not seen applied, by id. */
  readonly #waiting = new Map<string, StaleReport>();
  /** The ids of the reports that the member's log file shows as standing. */
  readonly #logged = new Set<string>();
  #attempt: Promise<void> | null = null;

  constructor(driver: Driver) {
    this.#driver = driver;
  }

  /** Whether the cluster version has this alarm. Old copies of data directories may predate the raise. */
  get #hasVersion(): boolean {
    return this.#driver.store.versions.formatVersion >= versionOfKind.reportStale;
  }

  /**
   * Raises the alarm as soon as the cluster can, unless the cluster has already had a report with this id. Idempotent.
   */
  report(report: StaleReport): void {
    const { store } = this.#driver;
    const { id } = report;
    if (this.#waiting.size >= waitingMax || this.#waiting.has(id) || hasStaleReport(store, id)) return;
    this.#waiting.set(id, report);
  }

  ticked(): void {
    const { store, core } = this.#driver;
    if (store.isInstalling) return;
    if (this.#logged.size > 0 || store.alarms().length > 0) this.#log();
    if (this.#waiting.size === 0 || this.#attempt !== null || core.leader === null || !this.#hasVersion)
      return;
    this.#attempt = this.#propose().finally(() => {
      this.#attempt = null;
    });
  }

  async close(): Promise<void> {
    await this.#attempt;
  }

  async #propose(): Promise<void> {
    const { clock, logger, electionTimeoutMs } = this.#driver;
    try {
      for (const [id, reportStale] of this.#waiting) {
        const call = { deadlineMs: clock.monotonicMs() + 5 * electionTimeoutMs, author: thisMember };
        await this.#driver.propose({ $case: 'reportStale', reportStale }, call);
        this.#waiting.delete(id);
      }
    } catch (error) {
      if (error instanceof ReplicaError) logger.debug({ err: error }, 'could not raise the alarm STALE yet');
      else this.#driver.fail(error);
    }
  }

  #log(): void {
    const { store, logger } = this.#driver;
    const standing = standingStaleReports(store);
    for (const id of this.#logged) {
      if (standing.some((report) => report.id === id)) continue;
      this.#logged.delete(id);
      logger.info({ resolved: `stale ${id}` }, 'the alarm STALE is cleared');
    }
    for (const { id, description } of standing) {
      if (this.#logged.has(id)) continue;
      this.#logged.add(id);
      logger.error({ standing: `stale ${id}` }, staleMessage(description));
    }
  }
}
