import { QuorateError } from '@quorate/client';
import type {
  IQueueBackend,
  JobJson,
  JobsOptions,
  MinimalJob,
  ParentKeyOpts,
  RepeatableOptions,
  RetryOptions,
  StreamReadRaw,
} from 'bullmq';
import { EventStream, trimEvents } from './waits/events.ts';
import type { QueueSettings } from './base-backend.ts';
import { addJob, addJobs, type Addition, toAddition } from './operations/add.ts';
import * as changes from './operations/changes.ts';
import {
  cleanStep,
  drainStep,
  obliterateStep,
  removeStep,
  removeUnprocessed,
  type Sweep,
  type Swept,
} from './operations/removal.ts';
import {
  advanceScheduler,
  compareScheduler,
  iterationOf,
  removeScheduler,
  upsertScheduler,
} from './operations/schedulers.ts';
import * as settings from './operations/settings.ts';
import { stateOf, unprocessedTree } from './queries.ts';
import type { Queues } from './queues.ts';
import { lacksSpace } from './runner/outages.ts';
import { durationOf, linesOf, nameOf, numberOf, optionOf, textOf } from './store/given.ts';
import { type Counters, type FinishedState, QueueKeys } from './store/layout.ts';
import { copyOf, correctWorkerOptions } from './store/options.ts';
import { QueueReader } from './store/queue-reader.ts';
import { inReserve, type QueueOperation } from './store/queue-transaction.ts';
import { WorkingBackend } from './working-backend.ts';

type BulkEntry = { job: JobJson; jobId: string };
type FlowEntry = {
  jobData: JobJson;
  jobId: string;
  parentKeyOpts: ParentKeyOpts;
  prefix: string;
  queueName: string;
};

/**
 * The most jobs that one commit adds, since many more would exceed a commit's size limit. A larger `addBulk` is split
 * into several commits. A larger flow is refused, because a flow must be one commit.
 */
const bulkMax = 4_096;

/** BullMQ's backend for one queue. BullMQ's interface `IQueueBackend` documents the methods. */
export class QuorateBackend extends WorkingBackend implements IQueueBackend {
  readonly #readsEvents: boolean;
  /**
   * The store's revision at which `QueueEvents` has started. BullMQ's event id `$` means the events after this
   * revision.
   */
  #eventsStart: Promise<number> | null = null;
  #events: EventStream | null = null;

  constructor(queues: Queues, name: string, options: QueueSettings, kind: 'producer' | 'worker' | 'events') {
    super(queues, name, options, kind === 'worker' ? kind : 'producer');
    this.#readsEvents = kind === 'events';
    if (kind === 'worker') correctWorkerOptions(options);
    if (kind === 'worker') void this.setName(this.clientName(options.name ? `:w:${options.name}` : ''));
  }

  forQueue(name: string, prefix = this.settings.prefix ?? 'bull'): QuorateBackend {
    const backend = new QuorateBackend(this.queues, name, { ...this.settings, prefix }, 'producer');
    backend.ownerEnded = this.ownerEnded;
    return backend;
  }

  override async waitUntilReady(): Promise<void> {
    const caller = this.#readsEvents ? new Error() : null;
    try {
      await Promise.all([this.#readsEvents && this.#fixEventsStart(), super.waitUntilReady()]);
    } catch (error) {
      // Before BullMQ 6.9.10, `waitUntilFinished` calls this method without handling a rejection, which would
      // crash the process. Later releases would end the wait, which must last through an outage. So the error is
      // dropped for that caller, and `QueueEvents` still emits it. A program's own call must reject. Only the stack
      // tells the two callers apart, and `Error.prepareStackTrace` can make the stack any value.
      if (!String(caller?.stack).includes('.waitUntilFinished')) throw error;
    }
  }

  /** BullMQ calls this to interrupt a blocking read of events. The client belongs to the program, so it stays open. */
  async disconnect(): Promise<void> {
    await (this.#readsEvents ? this.close() : this.disconnectBlocking());
  }

  async addJob(job: JobJson, id: string): Promise<string> {
    return this.submit(addJob(toAddition(this.queue, job, id)));
  }

  async addJobs(entries: BulkEntry[], onJobAdded?: (index: number, id: string) => void): Promise<string[]> {
    const additions = entries.map(({ job, jobId }) => toAddition(this.queue, job, jobId));
    const results: (string | number)[] = [];
    for (let size = Math.min(additions.length, bulkMax); results.length < additions.length; ) {
      const part = additions.slice(results.length, results.length + size);
      try {
        for (const result of await this.submit(addJobs(this.queue, part))) {
          if (typeof result === 'string') onJobAdded?.(results.length, result);
          results.push(result);
        }
      } catch (error) {
        if (!isTooLarge(error) || part.length === 1)
          throw withProgress(error, results.length, additions.length);
        size = Math.ceil(part.length / 2);
      }
    }
    // As with Redis, a job whose parent is missing gets BullMQ's negative error code in place of its id.
    return results as string[];
  }

  async addFlow(entries: FlowEntry[]): Promise<[Error | null, string | number][]> {
    if (entries.length > bulkMax) {
      const message = `a flow must be one commit, whose limit is ${bulkMax} jobs, but this one has ${entries.length}`;
      throw new QuorateError('request-too-large', message, { hint: 'Split the flow.' });
    }
    const additions: Addition[] = entries.map(({ jobData, jobId, parentKeyOpts, prefix, queueName }) =>
      toAddition(new QueueKeys(`${prefix}:${queueName}`), jobData, jobId, parentKeyOpts.addToWaitingChildren),
    );
    const home = additions[0]?.queue;
    return home === undefined
      ? []
      : (await this.submit(addJobs(home, additions), home)).map((result) => [null, result]);
  }

  async addJobScheduler(
    id: string,
    nextOfPattern: number,
    data: string,
    opts: JobsOptions,
    rules: RepeatableOptions,
    jobOptions: JobsOptions,
  ): Promise<[string, number]> {
    const template = { data: JSON.parse(data), opts: copyOf(opts) };
    const upsert = { ...iterationOf(id, nextOfPattern, jobOptions), rules: copyOf(rules), template };
    return this.submit(upsertScheduler(this.queue, upsert)).catch(async (error: unknown) => {
      // A service declares its schedulers before it starts the worker that would make room.
      const stored = lacksSpace(error) ? await this.submit(compareScheduler(this.queue, upsert)) : 'changed';
      if (stored === 'changed') throw error;
      return stored === 'needs-job' ? this.submit(inReserve(upsertScheduler(this.queue, upsert))) : stored;
    });
  }

  async updateJobSchedulerNextMillis(
    id: string,
    nextOfPattern: number,
    _data: string,
    jobOptions: JobsOptions,
    producerId?: string,
  ): Promise<string | null> {
    const advancing = advanceScheduler(this.queue, iterationOf(id, nextOfPattern, jobOptions), producerId);
    // BullMQ makes this call after it has fetched a scheduler's job, but before it starts the job and renews its lock.
    return this.renewals.renewDuring(this.submit(advancing));
  }

  /**
   * If a scheduler's id has many colons, BullMQ makes this call between fetching the scheduler's job and starting it.
   * BullMQ does not renew the job's lock during that time.
   */
  override async isJobScheduler(id: string): Promise<boolean> {
    return this.renewals.renewDuring(super.isJobScheduler(id));
  }

  async removeJobScheduler(id: string): Promise<number> {
    return (await this.submit(removeScheduler(this.queue, id))) ? 0 : 1;
  }

  async updateData(job: MinimalJob, data: unknown): Promise<void> {
    await this.submit(changes.updateData(this.#job(job.id), JSON.parse(JSON.stringify(data) ?? '{}')));
  }

  async addLog(id: string, line: string, keep?: number): Promise<number> {
    const lines = linesOf(keep);
    const count = await this.submit(
      changes.addLog(this.#job(id), textOf(line), lines > 0 ? lines : Infinity),
    );
    if (count > lines) await this.clearLogs(id, lines);
    return Math.min(count, lines);
  }

  async clearLogs(id: string, keep?: number): Promise<void> {
    const shorten = async (lines: number): Promise<number> =>
      this.submit(changes.shortenLog(this.#job(id), lines));
    // If `keep` is NaN, no line is removed. Redis would remove them all.
    let lines = keep || Number.isNaN(keep) ? linesOf(keep) : 0;
    // As with Redis, a negative `keep` removes that many of the oldest lines.
    if (lines < 0) lines = Math.max(0, (await shorten(Infinity)) + lines);
    while ((await shorten(lines)) > lines);
  }

  async changeDelay(id: string, delay: number): Promise<void> {
    await this.submit(changes.changeDelay(this.#job(id), delay));
  }

  async changePriority(id: string, priority = 0, isFirst = false): Promise<void> {
    await this.submit(changes.changePriority(this.#job(id), optionOf(priority) ?? 0, isFirst));
  }

  async promote(id: string): Promise<void> {
    await this.submit(changes.promoteJob(this.#job(id)));
  }

  async retryFinishedJob(job: MinimalJob, state: FinishedState, options: RetryOptions = {}): Promise<void> {
    await this.submit(changes.retryFinished(this.#job(job.id), state, job.opts.lifo === true, options));
  }

  async retryFinishedJobs(
    state: FinishedState = 'failed',
    _count?: number,
    time = Date.now(),
  ): Promise<number> {
    await this.#sweep({ state, left: Infinity }, (position) =>
      changes.requeueStep(this.queue, position, time),
    );
    return 0;
  }

  async promoteJobs(): Promise<number> {
    const counters = await this.read(async (reader) => reader.json<Counters>(this.queue.counters));
    await this.#sweep({ state: 'delayed', left: Infinity }, (position) =>
      changes.requeueStep(this.queue, position, counters?.position ?? 0),
    );
    return 0;
  }

  async removeChildDependency(id: string, parentKey: string): Promise<boolean> {
    return this.submit(changes.leaveParent(this.#job(id), parentKey));
  }

  async remove(id: string, withChildren: boolean): Promise<number> {
    // Usually the job has no children. One commit then removes it, so the removal keeps its order among the queue's
    // calls.
    let result = await this.submit(removeStep(this.queue, id, withChildren ? 'if-childless' : 'alone'));
    if (result !== 'more') return Number(result === 'removed');
    for await (const { isLocked } of unprocessedTree(
      async (query) => this.read(query),
      { keys: this.queue, id },
      false,
    ))
      if (isLocked) return 0;
    while (result === 'more') result = await this.submit(removeStep(this.queue, id, 'tree'));
    return Number(result === 'removed');
  }

  async removeUnprocessedChildren(id: string): Promise<void> {
    for await (const child of unprocessedTree(
      async (query) => this.read(query),
      { keys: this.queue, id },
      true,
    ))
      await this.submit(removeUnprocessed(child.keys, child.id), child.keys);
  }

  async drain(withDelayed: boolean): Promise<void> {
    for (const state of ['waiting', ...(withDelayed ? (['delayed'] as const) : []), 'prioritized'] as const) {
      // Remove at most as many jobs as the state has now, or a busy producer could keep `drain` running for ever.
      const left = await this.read(async (reader) => reader.count({ prefix: this.queue.index(state) }));
      if (left > 0) await this.#sweep({ state, left }, (position) => drainStep(this.queue, position));
    }
  }

  async cleanJobsByState(type: string, time: number, limit = 0): Promise<string[]> {
    const state = stateOf(type);
    if (state === null)
      return this.submit(settings.publishEvent(this.queue, { event: 'cleaned', count: 0 })).then(() => []);
    const ids = await this.#sweep(
      { state, left: limit > 0 ? Math.floor(limit) : Infinity },
      (position, count) => cleanStep(this.queue, position, time, count),
    );
    // BullMQ on Redis returns the ids of these two states newest first.
    return state === 'waiting' || state === 'active' ? ids.reverse() : ids;
  }

  async obliterate({ force }: { force: boolean }): Promise<number> {
    return Number(await this.submit(obliterateStep(this.queue, force)));
  }

  /** A job and its entry in the index of its state are always written in one commit, so there are no orphaned jobs. */
  async removeOrphanedJobs(): Promise<number> {
    return 0;
  }

  /** Does nothing, because only BullMQ 3 and older have written that key, and only on Redis. */
  async removeDeprecatedPriorityKey(): Promise<number> {
    return 0;
  }

  async pause(isPaused: boolean): Promise<void> {
    // `obliterate` first pauses the queue, and must work in a full store.
    await this.submit(inReserve(settings.setPaused(this.queue, isPaused)));
  }

  async setQueueMeta(values: Record<string, string | number>): Promise<number> {
    return this.submit(settings.changeMeta(this.queue, { ...values }));
  }

  async removeQueueMetaFields(names: string[]): Promise<number> {
    return this.submit(
      settings.changeMeta(this.queue, Object.fromEntries(names.map((name) => [name, null]))),
    );
  }

  async setRateLimit(ms: number): Promise<void> {
    // Redis refuses a time that is not a finite number, so such a call leaves the current rate limit as it is.
    if (ms === null || !Number.isFinite(numberOf(ms))) return;
    await this.submit(settings.setRateLimit(this.queue, numberOf(ms)));
  }

  async removeRateLimitKey(): Promise<number> {
    return this.submit(settings.removeRateLimit(this.queue));
  }

  async removeDeduplicationKey(id: string, jobId: string): Promise<number> {
    return this.submit(settings.removeDeduplication(this.queue, id, nameOf(jobId)));
  }

  async deleteDeduplicationKey(id: string): Promise<number> {
    return this.submit(settings.removeDeduplication(this.queue, id));
  }

  async trimEvents(keep: number): Promise<number> {
    return this.read(async (reader) => trimEvents(reader, keep));
  }

  /**
   * Resolves to an event id that may be later than that of the published event. That is harmless, because BullMQ
   * ignores the id.
   */
  async publishEvent(fields: Record<string, string | number>, keep: number): Promise<string> {
    const texts = Object.entries(fields).map(([name, value]) => [name, `${value ?? ''}`]);
    await this.submit(settings.publishEvent(this.queue, Object.fromEntries(texts)));
    this.queues.noteEvents(this.queue, 1, keep);
    return `${await this.read(async (reader) => reader.revision())}-0`;
  }

  async readEvents(id: string, timeoutMs: number): Promise<StreamReadRaw> {
    const start = await this.#fixEventsStart();
    this.#events ??= new EventStream(new QueueReader(this.queues.client, this.queue, { signal: this.ended }));
    const entries = await this.#events.read(textOf(id), start, durationOf(timeoutMs, 0));
    this.ended.throwIfAborted();
    return entries && [[this.toKey('events'), entries]];
  }

  #fixEventsStart(): Promise<number> {
    return (this.#eventsStart ??= this.readThroughOutages(this.ended, async (reader) =>
      reader.revision(),
    ).catch((error: unknown) => {
      this.#eventsStart = null;
      throw error;
    }));
  }

  #job(id: string | undefined): changes.JobName {
    return { queue: this.queue, id: id ?? '' };
  }

  /**
   * Changes many jobs in several commits, by calling `step` until it reports no next position. Resolves to the ids of
   * the changed jobs.
   */
  async #sweep(
    start: Sweep,
    step: (position: Sweep, count: number) => QueueOperation<Swept>,
  ): Promise<string[]> {
    const ids: string[] = [];
    for (let position: Sweep | null = start; position !== null; ) {
      const swept: Swept = await this.submit(step(position, ids.length));
      ids.push(...swept.ids);
      position = swept.next;
    }
    return ids;
  }
}

function isTooLarge(error: unknown): boolean {
  return (
    error instanceof QuorateError &&
    (error.code === 'request-too-large' || error.code === 'too-many-operations')
  );
}

/** If `addBulk` fails after it has stored some jobs, returns an error that says how many. */
function withProgress(error: unknown, completed: number, all: number): unknown {
  if (completed === 0 || !(error instanceof QuorateError)) return error;
  const message = `addBulk has stored the first ${completed} of ${all} jobs, and then failed: ${error.message}`;
  return new QuorateError(error.code, message, {
    outcome: 'unknown',
    completed,
    hasMemberStopped: error.hasMemberStopped,
    cause: error,
    ...(error.hint !== null && { hint: error.hint }),
  });
}
