import { QuorateError } from '@quorate/client';
import {
  checkProgress,
  measureProgress,
  type ProgressFigures,
  type ProgressRecord,
  type TimedPut,
} from '../checkers/progress.ts';
import type { Report } from '../cluster/run-observer.ts';
import type { ProgressPlan } from '../plan/plan.ts';
import { outcomeOf, type Program, Programs, type RunParts } from '../workload/programs.ts';
import type { Workload } from './workload.ts';

const renewedTtlSeconds = 5;

/**
 * A client that must be served while the faults last. All other workloads accept any outage, and the recovery is
 * checked only after the faults. So a cluster that stands still for as long as one member is unhealthy passes those checks.
 */
export class ProgressWorkload implements Workload {
  figures: ProgressFigures | null = null;
  readonly #plan: ProgressPlan;
  readonly #parts: RunParts;
  readonly #report: Report;
  readonly #programs: Programs;
  readonly #record: ProgressRecord = { puts: [], elections: [], hasLease: false, hasExpired: false };
  #renewed: { readonly id: bigint; readonly safeForMs: number } | null = null;
  #expiring: bigint | undefined;

  constructor(plan: ProgressPlan, parts: RunParts, report: Report) {
    this.#plan = plan;
    this.#parts = parts;
    this.#report = report;
    this.#programs = new Programs(parts);
  }

  start(): void {
    const options = { hasOwnHost: true, client: { timeoutMs: 10_000, preferLeader: true } } as const;
    this.#parts.cluster.afterMs(this.#plan.fromMs - this.#leadInMs, () =>
      this.#programs.start('witness', options, async (program) => this.#run(program)),
    );
  }

  leaderElected(host: number): void {
    this.#record.elections.push({ atMs: this.#nowMs, host });
  }

  /** Judges at once, because what happens after the faults does not count. */
  stop(): void {
    const record = this.#record;
    const renewed = this.#renewed;
    record.hasLease = renewed !== null && renewed.safeForMs > 0 && this.#hasMajority(renewed.id);
    record.hasExpired = this.#expiring !== undefined && !this.#hasMajority(this.#expiring);
    this.#programs.stop();
    this.figures = measureProgress(this.#plan, record, this.#nowMs);
    const violation = checkProgress(this.#plan, record, this.#nowMs);
    if (violation !== null) this.#report(violation);
  }

  judge(): null {
    return null;
  }

  async #run(program: Program): Promise<void> {
    const { client, process } = program;
    this.#renewed = await client.grantLease({ ttlSeconds: renewedTtlSeconds });
    // Longer than the lead-in, so that the key is due during the faults.
    const ttlSeconds = Math.floor(this.#leadInMs / 1000) + 1;
    const { lease } = await client.put('leased/witness/due', 'v', { ttlSeconds });
    this.#expiring = lease ?? undefined;
    for (let count = 0; ; count += 1) {
      void this.#put(program, count);
      await process.sleep(this.#plan.putEveryMs);
    }
  }

  async #put({ name, client, trace }: Program, count: number): Promise<void> {
    const put: TimedPut = { askedMs: this.#nowMs, endedMs: null, error: null };
    this.#record.puts.push(put);
    const outcome = await outcomeOf(client.put('leased/witness/count', String(count)));
    put.endedMs = this.#nowMs;
    if (outcome instanceof QuorateError) put.error = outcome.message;
    trace.detail(name, () => `put ${count} took ${(this.#nowMs - put.askedMs).toFixed(1)} ms`);
  }

  /** Whether most members have this lease. An unhealthy one may lag behind. */
  #hasMajority(lease: bigint): boolean {
    const { usable } = this.#parts.cluster;
    const holders = usable.filter(({ store }) => [...(store?.leases() ?? [])].some(({ id }) => id === lease));
    return holders.length * 2 > usable.length;
  }

  get #leadInMs(): number {
    return this.#plan.leadInMs ?? 1500;
  }

  get #nowMs(): number {
    return this.#parts.kernel.nowUs / 1000;
  }
}
