import type { DependenciesOpts, IQueueBackend, JobJson, JobState, JobType } from 'bullmq';
import { BaseBackend } from './base-backend.ts';
import { concurrencyOf, limitedFor } from './operations/fetch.ts';
import { holderIn } from './operations/deduplication.ts';
import { toJobJson } from './operations/job-table.ts';
import * as queries from './queries.ts';
import { KeyBatches } from './runner/key-batches.ts';
import { numberOf } from './store/given.ts';
import {
  type ClientRecord,
  childKinds,
  type FinishedState,
  type Limiter,
  nameIn,
  numberIn,
  type Scheduler,
  type Status,
} from './store/layout.ts';
import { type StoredJob, storedJob } from './store/queue-reader.ts';
import { fromJson } from './store/queue-transaction.ts';
import { convertScheduler } from './store/records.ts';
import { slice } from './store/slices.ts';

type Answer<Method extends 'getDependencies' | 'paginate' | 'getMetrics'> = ReturnType<IQueueBackend[Method]>;

/** The methods of BullMQ's backend that only read. BullMQ's interface `IQueueBackend` documents them. */
export abstract class ReadingBackend extends BaseBackend {
  readonly #batches = new KeyBatches({
    read: async (query, weigh) => this.read(query, weigh),
    writeCount: () => this.queues.writeCount,
  });

  async getState(id: string): Promise<JobState | 'unknown'> {
    return (await this.read(async (reader) => reader.status(id)))?.state ?? 'unknown';
  }

  async isJobInState(type: string, id: string): Promise<boolean> {
    const state = queries.stateOf(type);
    if (state === null && type !== 'paused') throw new Error(`Unknown job state: ${type}`);
    return (await this.getState(id)) === state;
  }

  /**
   * BullMQ's `waitUntilFinished` calls this with `withOutcome`. That call is retried through outages, and returns any
   * other error as the status -1, which makes `waitUntilFinished` reject. Before BullMQ 6.9.10, a rejection of this
   * method would crash the process.
   */
  async isFinished(id: string, withOutcome = false): Promise<number | [number, string]> {
    if (!withOutcome) return this.#outcomeOf(id, await this.read(async (reader) => reader.status(id)))[0];
    const { queues, queue, role, ownerEnded: closed } = this;
    try {
      const earlier = queues.settled(queue, role);
      return this.#outcomeOf(id, await queues.finishChecks.status({ queue, id, earlier, closed }));
    } catch (error) {
      return [-1, (error as Error).message];
    }
  }

  async isMaxed(): Promise<boolean> {
    const prefix = this.queue.index('active');
    return this.read(
      async (reader) => concurrencyOf(await reader.meta()) <= (await reader.count({ prefix })),
    );
  }

  async getJobData(id: string): Promise<JobJson | undefined> {
    const job = await this.#job(id);
    return job === null ? undefined : toJobJson(id, job.content, job.status);
  }

  async getDeduplicationJobId(id: string): Promise<string | null> {
    const [text = null] = await this.#batches.read(this.queue.deduplication(id));
    return holderIn(text, Date.now())?.jobId ?? null;
  }

  async getJobLogs(
    id: string,
    start: number,
    end: number,
    isAscending: boolean,
  ): Promise<{ logs: string[]; count: number }> {
    const { entries, count } = await this.read(async (reader) =>
      slice(reader, this.queue.log(id), { start, end, isAscending }, false),
    );
    return { logs: entries.map((entry) => entry.text()), count };
  }

  async getRateLimitTtl(jobsMax?: number): Promise<number> {
    const [{ fields }, window] = await this.read(async (reader) =>
      Promise.all([reader.meta(), reader.json<Limiter>(this.queue.limiter)]),
    );
    const max = numberOf(jobsMax ?? 0) === 0 ? fields['max'] : jobsMax;
    // If the queue has no rate limit, BullMQ on Redis returns the TTL of the limiter's key, which is -2 if the key is
    // missing.
    return limitedFor(window, Number(max ?? 0), Date.now()) || (max === undefined ? -2 : 0);
  }

  async getCounts(types: JobType[], dueBefore?: number): Promise<number[]> {
    return this.read(async (reader) => queries.countJobs(reader, types, dueBefore));
  }

  async getCountsPerPriority(priorities: number[]): Promise<number[]> {
    return this.read(async (reader) => queries.countByPriority(reader, priorities));
  }

  async getRanges(types: JobType[], start = 0, end = 1, isAscending = false): Promise<[string][]> {
    const ranks = { start, end, isAscending };
    // BullMQ's type says that each list has exactly one id, but BullMQ accepts any number of ids.
    return this.read(async (reader) =>
      Promise.all(types.map(async (type) => queries.jobIds(reader, type, ranks) as Promise<[string]>)),
    );
  }

  async getDependencyCounts(id: string, types: string[]): Promise<number[]> {
    const prefixes = types.map((type) =>
      this.queue.child(id, childKinds.find((kind) => kind === type) ?? 'failed'),
    );
    return this.read(async (reader) => {
      const revision = await reader.revision();
      return Promise.all(prefixes.map(async (prefix) => reader.count({ prefix }, revision)));
    });
  }

  async getDependencies(id: string, options: DependenciesOpts = {}): Answer<'getDependencies'> {
    return this.read(async (reader) => queries.dependencies(reader, id, options));
  }

  async getProcessedChildrenValues(id: string): Promise<Record<string, string>> {
    const { found } = await this.read(async (reader) => queries.children(reader, id, 'processed'));
    return Object.fromEntries(found.map(([key, { value }]) => [key, JSON.stringify(value)]));
  }

  async getIgnoredChildrenFailures(id: string): Promise<Record<string, string>> {
    const { found } = await this.read(async (reader) => queries.children(reader, id, 'ignored'));
    return Object.fromEntries(found.map(([key, { value }]) => [key, value as string]));
  }

  async paginate(
    key: string,
    { start, end, fetchJobs = false }: { start: number; end: number; fetchJobs?: boolean },
  ): Answer<'paginate'> {
    return this.read(async (reader) =>
      queries.paginate(reader, key, { start, end, isAscending: true }, fetchJobs),
    );
  }

  async getMetrics(state: FinishedState, start = 0, end = -1): Answer<'getMetrics'> {
    return this.read(async (reader) => queries.metrics(reader, state, start, end));
  }

  /**
   * Lists the running `Worker`s and `QueueEvents` in the format of Redis' `CLIENT LIST`. A space ends a value there, so
   * spaces become `_`.
   */
  async getClientList(): Promise<string[]> {
    const entries = await this.read(async (reader) => reader.list({ prefix: this.queue.clients }));
    const lines = entries.map((entry) => {
      const { name, host, pid, since } = JSON.parse(entry.text()) as ClientRecord;
      const age = Math.max(0, Math.floor((Date.now() - since) / 1_000));
      const fields = Object.entries({ id: nameIn(entry.keyText()), addr: host, pid, age, name });
      return fields.map(([field, value]) => `${field}=${`${value}`.replaceAll(/\s/g, '_')}`).join(' ');
    });
    return [lines.join('\n')];
  }

  async getQueueMeta(): Promise<Record<string, string>> {
    return (await this.read(async (reader) => reader.meta())).fields;
  }

  async getQueueMetaFields(names: string[]): Promise<(string | null)[]> {
    const fields = new Map(Object.entries(await this.getQueueMeta()));
    return names.map((name) => fields.get(name) ?? null);
  }

  async getQueueMetaField(name: string): Promise<string | null> {
    return (await this.getQueueMetaFields([name]))[0] ?? null;
  }

  async hasQueueMetaField(name: string): Promise<boolean> {
    return (await this.getQueueMetaField(name)) !== null;
  }

  async getJobScheduler(id: string): Promise<[string[] | null, string | null]> {
    const scheduler = await this.#scheduler(id);
    return scheduler === null
      ? [null, null]
      : [Object.entries(queries.schedulerFields(scheduler)).flat(), String(scheduler.next)];
  }

  async isJobScheduler(id: string): Promise<boolean> {
    return (await this.#scheduler(id)) !== null;
  }

  async getJobSchedulerData(id: string): Promise<Record<string, string>> {
    const scheduler = await this.#scheduler(id);
    return scheduler === null ? {} : queries.schedulerFields(scheduler);
  }

  async getJobSchedulersRange(start: number, end: number, isAscending: boolean): Promise<string[]> {
    const { entries } = await this.read(async (reader) =>
      slice(reader, this.queue.schedule(), { start, end, isAscending }, true),
    );
    return entries.flatMap((entry) => [nameIn(entry.keyText()), String(numberIn(entry.keyText()))]);
  }

  async getJobSchedulersCount(): Promise<number> {
    return this.read(async (reader) => reader.count({ prefix: this.queue.schedule() }));
  }

  async #job(id: string): Promise<StoredJob | null> {
    const [record = null, status = null] = await this.#batches.read(
      this.queue.job(id),
      this.queue.status(id),
    );
    return storedJob(record, status);
  }

  #outcomeOf(id: string, status: Status | null): [number, string] {
    if (status === null) return [-1, `Missing key for job ${this.toKey(id)}. isFinished`];
    if (status.state === 'completed') return [1, JSON.stringify(status.returnvalue)];
    return status.state === 'failed' ? [2, status.failedReason ?? ''] : [0, ''];
  }

  async #scheduler(id: string): Promise<Scheduler | null> {
    const [text = null] = await this.#batches.read(this.queue.scheduler(id));
    const stored = fromJson<Scheduler>(text);
    return stored && convertScheduler(stored);
  }
}
