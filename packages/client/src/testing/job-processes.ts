import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { kvService, leaseService } from '@quorate/protocol';
import { toRangeRequest } from '../keys/read-options.ts';
import { QuorateClient } from '../quorate-client.ts';
import type { JobFunction, JobOptions, JobRun, ScheduledJob } from '../jobs/scheduled-job.ts';
import { FakeCluster } from './fake-cluster.ts';
import type { Fault } from './fake-member.ts';
import { ManualClock } from './manual-clock.ts';
import { inTestNamespace, testPrefix } from './test-namespace.ts';

export async function until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
  const endMs = performance.now() + 300_000;
  while (!(await condition())) {
    assert.ok(performance.now() < endMs, `waited in vain until ${what}`);
    await sleep(5);
  }
}

export const noLeader: Fault = { kind: 'status', code: 14, details: 'etcdserver: no leader' };

/** The clock of a process that can be paused: time passes, but its timers are late. */
export class PausableClock extends ManualClock {
  #pausedMs = 0;

  pause(ms: number): void {
    this.#pausedMs += ms;
  }

  override nowMs(): number {
    return super.nowMs() + this.#pausedMs;
  }

  override dateMs(): number {
    return super.dateMs() + this.#pausedMs;
  }
}

/** Several processes with one store and one clock, which stands still. Leases last until a test ends them. */
export class JobProcesses implements AsyncDisposable {
  readonly clock = new ManualClock();
  readonly cluster: FakeCluster;
  readonly clients: QuorateClient[] = [];
  #reader: QuorateClient | null = null;

  private constructor(cluster: FakeCluster) {
    this.cluster = cluster;
    cluster.member(0).tellsWatches = true;
  }

  static async start(): Promise<JobProcesses> {
    return new JobProcesses(await FakeCluster.start(1));
  }

  add(clock = this.clock): QuorateClient {
    const client = inTestNamespace(
      new QuorateClient({
        endpoints: this.cluster.endpoints,
        timeoutMs: 100_000_000,
        retry: { retriesMax: 0 },
        clock,
      }),
    );
    this.clients.push(client);
    return client;
  }

  /** The process dies, and the cluster ends the lease of its run. */
  async kill(client: QuorateClient): Promise<void> {
    await client.close();
    await this.endLease();
  }

  async endLease(): Promise<void> {
    const { api } = this.cluster;
    const request = toRangeRequest({ key: `${testPrefix}schedule/job/running` }, {});
    const [running] = (await api.call(kvService.methods.range, request)).kvs;
    assert.ok(running !== undefined, 'a run lasts');
    await api.call(leaseService.methods.leaseRevoke, { ID: running.lease });
  }

  /** The runs in the store, the first one first, as `seconds state attempt`. */
  async history(): Promise<readonly string[]> {
    const runs = await (this.#reader ??= this.add()).jobs.runs('job');
    return runs
      .toReversed()
      .map(({ dueAt, state, attempt }) => `${dueAt.getTime() / 1000} ${state} ${attempt}`);
  }

  /** The runs as soon as they are no longer these. */
  async historyAfter(...before: readonly string[]): Promise<readonly string[]> {
    await until('the runs change', async () => (await this.history()).join() !== before.join());
    return this.history();
  }

  async untilHistory(...expected: readonly string[]): Promise<void> {
    let found: readonly string[] = [];
    const isExpected = async (): Promise<boolean> => {
      found = await this.history();
      return found.join() === expected.join();
    };
    await until(`the runs are ${expected.join(', ')}`, isExpected).catch((error: unknown) => {
      throw new Error(`the runs are ${found.join(', ')}`, { cause: error });
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.clients.map(async (client) => client.close()));
    await this.cluster[Symbol.asyncDispose]();
  }
}

/** A job whose runs last until the test ends them. */
export class SlowJob {
  readonly runs: (JobRun & { readonly end: () => void; readonly fail: (error: Error) => void })[] = [];

  readonly work: JobFunction = async (run) => {
    const { promise, resolve, reject } = Promise.withResolvers<void>();
    this.runs.push({ ...run, end: resolve, fail: reject });
    await promise;
  };

  async nextRun(): Promise<(typeof this.runs)[number]> {
    await until('the job runs', () => this.runs.length > 0);
    const run = this.runs.shift();
    assert.ok(run !== undefined);
    return run;
  }
}

const everyTenSeconds = '*/10 * * * * *';
export const patient: JobOptions = { ttlSeconds: 100_000 };

export function schedule(
  client: QuorateClient,
  work: JobFunction,
  options: JobOptions = {},
): Promise<ScheduledJob> {
  return client.schedule('job', everyTenSeconds, work, { ...patient, ...options });
}
