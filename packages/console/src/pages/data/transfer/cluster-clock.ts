import { majorityTimeMs } from '@quorate/admin/transfer';
import type { Api } from '../../../api/api.ts';
import { readClusterReport } from '../../../api/cluster-report.ts';
import { numberOf } from '../../../api/json-values.ts';
import { method } from '../../../api/method.ts';

const revisionTimes = method<object, { readonly now_ms?: string }>('quorate/reports/revision-times');

/**
 * The wall-clock time of the cluster in milliseconds since 1970. The browser's clock may be wrong, or stand still while its
 * host sleeps.
 */
async function readClusterTimeMs(api: Api, signal: AbortSignal): Promise<number> {
  const { members } = await readClusterReport(api, { samples: 1 }, signal);
  const samples = members.flatMap(({ isLearner, state }) => (isLearner ? [] : (state?.samples ?? [])));
  const { now_ms } = await api.call(revisionTimes, {}, signal);
  return majorityTimeMs(
    numberOf(now_ms),
    samples.map(({ endMs }) => endMs),
  );
}

/** Asks the cluster for its wall-clock time once, and counts on from there. It serves one export, or one run of writes. */
export class ClusterClock {
  readonly #api: Api;
  readonly #signal: AbortSignal;
  /** The cluster's time when `performance.now()` was 0. */
  #originMs: Promise<number> | null = null;

  constructor(api: Api, signal: AbortSignal) {
    this.#api = api;
    this.#signal = signal;
  }

  async dateMs(): Promise<number> {
    this.#originMs ??= readClusterTimeMs(this.#api, this.#signal).then((ms) => ms - performance.now());
    return (await this.#originMs) + performance.now();
  }
}
