import type { Stage } from '@quorate/replica';

/** The requests of the last minute. */
export type RequestSummary = {
  readonly count: number;
  readonly slowCount: number;
  /** The number of distinct seconds in which a slow request has ended. */
  readonly slowSeconds: number;
  /** The slow requests' share of the total time of all requests, from 0 to 1. */
  readonly slowTimeShare: number;
  /** The stage that was most often the longest stage of a slow request, and how often. Null if no request was slow. */
  readonly most: { readonly stage: Stage; readonly count: number } | null;
};

type Second = {
  readonly number: number;
  count: number;
  tookMs: number;
  slowMs: number;
  /** The slow requests by their longest stage. */
  readonly slow: Map<Stage, number>;
};

const secondsMax = 60;

/** Counts requests by the second in which they have ended. */
export class RecentRequests {
  /** The newest last. */
  readonly #seconds: Second[] = [];

  /** Adds `count` requests with the same duration. `stage` is their longest stage, or null if they were not slow. */
  add(nowMs: number, tookMs: number, count: number, stage: Stage | null): void {
    const number = Math.floor(nowMs / 1000);
    let second = this.#seconds.at(-1);
    if (second?.number !== number) {
      second = { number, count: 0, tookMs: 0, slowMs: 0, slow: new Map() };
      if (this.#seconds.push(second) > secondsMax) this.#seconds.shift();
    }
    second.count += count;
    second.tookMs += tookMs * count;
    if (stage === null) return;
    second.slowMs += tookMs * count;
    second.slow.set(stage, (second.slow.get(stage) ?? 0) + count);
  }

  summary(nowMs: number): RequestSummary {
    const seconds = this.#seconds.filter(({ number }) => number > nowMs / 1000 - secondsMax);
    const stages = new Map<Stage, number>();
    for (const [stage, count] of seconds.flatMap(({ slow }) => [...slow]))
      stages.set(stage, (stages.get(stage) ?? 0) + count);
    const [most] = [...stages].sort(([, one], [, other]) => other - one);
    const slowMs = sum(seconds.map((second) => second.slowMs));
    return {
      count: sum(seconds.map(({ count }) => count)),
      slowCount: sum([...stages.values()]),
      slowSeconds: seconds.filter(({ slow }) => slow.size > 0).length,
      slowTimeShare: slowMs === 0 ? 0 : slowMs / sum(seconds.map(({ tookMs }) => tookMs)),
      most: most === undefined ? null : { stage: most[0], count: most[1] },
    };
  }
}

function sum(values: readonly number[]): number {
  return values.reduce((total, each) => total + each, 0);
}
