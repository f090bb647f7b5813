import { type CallOptions, type QuorateClient, QuorateError } from '@quorate/client';
import { readClusterReport } from '@quorate/client/reports';
import { majorityTimeMs } from '@quorate/admin/transfer';

/** The wall-clock time of a cluster, so that a wrong clock of this host does no harm. etcd tells none, and gets that of this host. */
export class ClusterClock {
  readonly #client: QuorateClient;
  readonly #call: CallOptions;
  /** The cluster's time when `performance.now()` was 0. */
  #originMs: Promise<number> | null = null;

  constructor(client: QuorateClient, call: CallOptions) {
    this.#client = client;
    this.#call = call;
  }

  /** In milliseconds since 1970. Only the first call asks the cluster. */
  async dateMs(): Promise<number> {
    this.#originMs ??= this.#ask().then((dateMs) => dateMs - performance.now());
    return (await this.#originMs) + performance.now();
  }

  async #ask(): Promise<number> {
    const report = await readClusterReport(this.#client, this.#call, 1).catch((error: unknown) => {
      if (error instanceof QuorateError && error.code === 'unimplemented') return null;
      throw error;
    });
    if (report === null) return Date.now();
    const samples = report.members.flatMap(({ isLearner, state }) =>
      isLearner ? [] : (state?.samples ?? []),
    );
    const sampledMs = samples.map(({ endMs }) => endMs);
    return majorityTimeMs(await this.#askFastestMember(), sampledMs);
  }

  async #askFastestMember(): Promise<number> {
    const answered = new AbortController();
    const signal = AbortSignal.any([answered.signal, ...(this.#call.signal ? [this.#call.signal] : [])]);
    const asked = this.#client.endpoints.map((endpoint) => this.#client.revisionTimes(endpoint, { signal }));
    try {
      return (await Promise.any(asked)).nowMs;
    } catch (error) {
      throw error instanceof AggregateError ? error.errors[0] : error;
    } finally {
      answered.abort();
    }
  }
}
