import { type Lease, QuorateClient } from '@quorate/client';
import { nowMs } from '../clock/now.ts';
import { keyPrefix } from '../workload/keys.ts';
import type { Sample } from './recovery.ts';

const intervalMs = 20;
const timeoutMs = 10_000;
const leaseTtlSeconds = 3;

export type ProbeResult = { readonly samples: readonly Sample[]; readonly isLeaseKept: boolean };

/**
 * One client beside the load, which keeps a lease alive and begins a put every 20 ms. The load cannot tell the latency
 * during a fault: its clients send most of their requests in the moments in which the cluster is quick.
 */
export class Probe implements AsyncDisposable {
  readonly #client: QuorateClient;
  readonly #lease: Lease;
  readonly #puts: Promise<Sample>[] = [];
  readonly #timer = setInterval(() => this.#puts.push(this.#put()), intervalMs);

  private constructor(client: QuorateClient, lease: Lease) {
    this.#client = client;
    this.#lease = lease;
  }

  static async start(endpoints: readonly string[]): Promise<Probe> {
    const client = new QuorateClient({ endpoints, timeoutMs });
    try {
      return new Probe(client, await client.grantLease({ ttlSeconds: leaseTtlSeconds }));
    } catch (error) {
      await client.close();
      throw error;
    }
  }

  /** Begins no more puts. Resolves when all have ended. */
  async stop(): Promise<ProbeResult> {
    clearInterval(this.#timer);
    const isLeaseKept = !this.#lease.lost.aborted;
    return { samples: await Promise.all(this.#puts), isLeaseKept };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    clearInterval(this.#timer);
    await this.#client.close();
  }

  #put(): Promise<Sample> {
    const startMs = nowMs();
    return this.#client.set(`${keyPrefix}probe`, 'x').then(
      () => ({ startMs, latencyMs: nowMs() - startMs }),
      () => ({ startMs, latencyMs: Number.POSITIVE_INFINITY }),
    );
  }
}
