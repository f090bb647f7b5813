import { nowMs } from '../clock/now.ts';
import type { Mix } from '../workload/mixes.ts';
import type { ClusterTargetOptions } from './cluster-target.ts';
import { mergeLatencies } from './latencies.ts';
import type { Pace } from './load-generator.ts';
import { LoadThread, type ThreadFigures } from './load-thread.ts';
import { forEachKind, type LoadFigures } from './measurement.ts';
import { mergeErrors } from './request-errors.ts';
import { AnswerCounts } from './answer-counts.ts';

export type LoadPlan = ClusterTargetOptions & {
  readonly mix: Mix;
  readonly pace: Pace;
  /** The number of keys, which must exist: see `writeAllKeys`. */
  readonly keys: number;
  readonly seed: number;
  /** The number of threads that make the load. */
  readonly threads: number;
};

export type LoadResult = LoadFigures & {
  /** Times of the measurement, in milliseconds of `PreciseClock`. */
  readonly startMs: number;
  readonly endMs: number;
  /** The part of the time in which the busiest thread was busy. Near 1, the load and not the cluster is the limit. */
  readonly busy: number;
};

/** A load on a cluster, from its start until it is stopped. Threads of their own make it, so that nothing delays it. */
export class Load implements AsyncDisposable {
  /** All answers since the start. */
  readonly timeline: AnswerCounts;
  readonly #threads: readonly LoadThread[];

  private constructor(timeline: AnswerCounts, threads: readonly LoadThread[]) {
    this.timeline = timeline;
    this.#threads = threads;
  }

  /** Resolves when all threads send requests. Rejects if one fails. */
  static async start(plan: LoadPlan): Promise<Load> {
    const { mix, keys, seed, pace } = plan;
    const threads = pace.kind === 'clients' ? Math.min(plan.threads, pace.clients) : plan.threads;
    const timeline = new AnswerCounts(nowMs());
    const { startMs, buffer } = timeline;
    const load = new Load(
      timeline,
      Array.from({ length: threads }, (_, thread) => {
        const connections = Math.max(1, part(plan.connections, thread, threads));
        return new LoadThread({
          endpoints: plan.endpoints,
          access: plan.access ?? {},
          connections,
          valueSizeBytes: plan.valueSizeBytes,
          timeoutMs: plan.timeoutMs,
          workload: { mix, keys, seed, thread, threads },
          pace: partOfPace(pace, thread, threads),
          timeline: { startMs, buffer },
        });
      }),
    );
    await load.#orFailure(Promise.all(load.#threads.map((thread) => thread.started)));
    return load;
  }

  /** Measures the requests that begin while `work` runs. Rejects if `work` or a thread fails. */
  async during(work: () => Promise<void>): Promise<LoadResult> {
    const startMs = nowMs();
    for (const thread of this.#threads) void thread.measure(Number.POSITIVE_INFINITY);
    await this.#orFailure(work());
    return this.#takeFigures(startMs);
  }

  /** Measures the next `count` requests. */
  async duringRequests(count: number): Promise<LoadResult> {
    const startMs = nowMs();
    const threads = this.#threads.length;
    const spent = this.#threads.map((thread, index) => thread.measure(part(count, index, threads)));
    await this.#orFailure(Promise.all(spent));
    return this.#takeFigures(startMs);
  }

  /** Begins no more requests. Resolves when all have ended. */
  async stop(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.stop()));
  }

  /** Ends the load at once, with its requests in flight. */
  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread[Symbol.asyncDispose]()));
  }

  async #takeFigures(startMs: number): Promise<LoadResult> {
    const endMs = nowMs();
    const results = await this.#orFailure(Promise.all(this.#threads.map((thread) => thread.takeFigures())));
    return { startMs, endMs, ...combine(results) };
  }

  #orFailure<Result>(work: Promise<Result>): Promise<Result> {
    return Promise.race([work, ...this.#threads.map((thread) => thread.ended)]);
  }
}

/** The share of one of several threads. The shares are whole numbers and their sum is `total`. */
function part(total: number, thread: number, threads: number): number {
  return Math.floor((total * (thread + 1)) / threads) - Math.floor((total * thread) / threads);
}

function partOfPace(pace: Pace, thread: number, threads: number): Pace {
  return pace.kind === 'clients'
    ? { ...pace, clients: part(pace.clients, thread, threads) }
    : { ...pace, perSecond: pace.perSecond / threads };
}

function combine(results: readonly ThreadFigures[]): Pick<LoadResult, 'latencies' | 'errors' | 'busy'> {
  return {
    latencies: forEachKind((kind) => mergeLatencies(results.map(({ figures }) => figures.latencies[kind]))),
    errors: mergeErrors(results.map(({ figures }) => figures.errors)),
    busy: Math.max(...results.map(({ busy }) => busy)),
  };
}
