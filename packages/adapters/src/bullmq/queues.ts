import { type QuorateClient, QuorateError } from '@quorate/client';
import type { FetchPause } from './locks/fetch-pause.ts';
import { Bookkeeping } from './bookkeeping.ts';
import { trimEvents } from './waits/events.ts';
import { FinishChecks } from './waits/finish-checks.ts';
import { applyRetention, type Retention } from './operations/retention.ts';
import type { LaneMemory } from './runner/commit.ts';
import { Contention } from './runner/contention.ts';
import { type Call, Lane } from './runner/lane.ts';
import { isTransient, type ProducerTimeouts, withinTime } from './runner/outages.ts';
import { RangeBounds } from './runner/range-bounds.ts';
import { ReadCache } from './runner/read-cache.ts';
import { ReadGate } from './runner/read-gate.ts';
import { RecentMap } from './runner/recent-map.ts';
import type { FinishedState, QueueKeys } from './store/layout.ts';
import { QueueReader } from './store/queue-reader.ts';
import { inReserve, type QueueOperation } from './store/queue-transaction.ts';

/** A `Worker`'s calls are retried until an outage is over. All other calls have the role `producer`, and time out. */
export type Role = 'producer' | 'worker';

/** Compactions are rare, so a query seldom meets more than one. */
const queryAttemptsMax = 3;

/** On average, a queue's old events are trimmed once for every 1,000 new events. */
const trimmingEvents = 1_000;
/** BullMQ's default for `streams.events.maxLen`, the number of events that a queue keeps. */
const defaultEventsMax = 10_000;
/**
 * A queue's `Lane`, which batches its writes, is removed when it is idle. The read caches of this many recently used
 * lanes are kept.
 */
const rememberedLanesMax = 64;

/**
 * The state that all backends of one factory share: the pending writes of each queue, and the background cleanups that
 * remove old events and finished jobs.
 */
export class Queues {
  readonly client: QuorateClient;
  readonly fetchPause: FetchPause;
  readonly finishChecks: FinishChecks = new FinishChecks(this);
  /**
   * Each role has its own limit on concurrent reads. Workers' reads wait through outages, and would otherwise block
   * producers' reads.
   */
  readonly readGates: Readonly<Record<Role, ReadGate>> = {
    producer: new ReadGate('reject'),
    worker: new ReadGate('wait'),
  };
  /** Counts the writes that have been submitted. Two reads may share a request only if no write came between them. */
  writeCount = 0;
  readonly #timeouts: ProducerTimeouts;
  readonly #bookkeeping: Bookkeeping;
  readonly #lanes = new Map<string, Lane>();
  readonly #memories = new RecentMap<LaneMemory>(rememberedLanesMax);
  /** The running cleanups, by queue and then by kind. */
  readonly #cleanups = new Map<string, Map<string, Promise<void>>>();

  constructor(client: QuorateClient, timeouts: ProducerTimeouts, fetchPause: FetchPause) {
    this.client = client;
    this.fetchPause = fetchPause;
    this.#timeouts = timeouts;
    this.#bookkeeping = new Bookkeeping(client, { ...timeouts, requestMs: null });
  }

  submit<Result>(queue: QueueKeys, role: Role, operation: QueueOperation<Result>): Call<Result> {
    const name = `${role} ${queue.name}`;
    const lane =
      this.#lanes.get(name) ??
      new Lane({
        client: this.client,
        queue,
        memory: this.#memories.obtain(name, () => ({
          bounds: new RangeBounds(this.client),
          cache: new ReadCache(queue),
          contention: new Contention(),
        })),
        timeouts: role === 'worker' ? null : this.#timeouts,
        withRoom: async (write) => this.#bookkeeping.withRoom(queue, role === 'worker', write),
        onEvents: (keys, count) => this.noteEvents(keys, count),
        onIdle: () => this.#lanes.delete(name),
      });
    this.#lanes.set(name, lane);
    this.writeCount += 1;
    return lane.submit(operation);
  }

  /**
   * Resolves when the queue's pending writes have settled. A read waits for this, so that it sees a write that the
   * program has not awaited.
   */
  settled(queue: QueueKeys, role: Role): Promise<void> | undefined {
    return this.#lanes.get(`${role} ${queue.name}`)?.settled();
  }

  /** Runs a query with the timeouts of a producer. It begins again if a compaction has removed the revision that it chose. */
  async read<Result>(queue: QueueKeys, query: (reader: QueueReader) => Promise<Result>): Promise<Result> {
    return withinTime(this.#timeouts, async (callOptions) => {
      for (let attempt = 1; ; attempt += 1) {
        try {
          return await query(new QueueReader(this.client, queue, callOptions));
        } catch (error) {
          const isCompacted = error instanceof QuorateError && error.code === 'compacted';
          if (!isCompacted || attempt === queryAttemptsMax) throw error;
        }
      }
    });
  }

  /**
   * Runs a query for a background task. Each request has the client's own timeout, even if the backend has a longer
   * `timeoutMs`, so that an outage cannot keep the process alive.
   */
  async readInBackground<Result>(
    queue: QueueKeys,
    query: (reader: QueueReader) => Promise<Result>,
  ): Promise<Result> {
    return withinTime({ ...this.#timeouts, requestMs: null }, async (callOptions) =>
      query(new QueueReader(this.client, queue, callOptions)),
    );
  }

  /**
   * Called after `count` events were written. Now and then, at random, it starts to trim old events. A counter would
   * not do, because a short-lived process that adds a few jobs would never reach it.
   */
  noteEvents(queue: QueueKeys, count: number, keep?: number): void {
    if (Math.random() * trimmingEvents >= count) return;
    this.#cleanUp(queue, 'events', async () => {
      await this.readInBackground(queue, async (reader) => {
        const { fields } = await reader.meta();
        await trimEvents(reader, keep ?? Number(fields['opts.maxLenEvents'] ?? defaultEventsMax), true);
      });
    });
  }

  /**
   * Removes, in the background, the old jobs that `removeOnComplete` or `removeOnFail` asks for and that the worker's
   * own commit has left. Stops when the signal is aborted.
   */
  finishRetention(queue: QueueKeys, state: FinishedState, retention: Retention, signal: AbortSignal): void {
    this.#cleanUp(queue, state, async () => {
      for (let hasMore = true; hasMore && !signal.aborted; )
        hasMore = await this.submit(queue, 'producer', inReserve(applyRetention(queue, state, retention)))
          .result;
    });
  }

  /** Resolves when the queue's running background cleanups are done. */
  async cleanedUp(queue: QueueKeys): Promise<void> {
    const running = this.#cleanups.get(queue.name);
    if (running !== undefined) await Promise.all(running.values());
  }

  #cleanUp(queue: QueueKeys, kind: string, work: () => Promise<void>): void {
    const running = this.#cleanups.get(queue.name) ?? new Map<string, Promise<void>>();
    if (running.has(kind)) return;
    const done = work().catch((error: unknown) => {
      // An outage or a closed client needs no warning, because a later commit starts the cleanup again.
      if (isTransient(error) || (error as { code?: unknown }).code === 'client-closed') return;
      process.emitWarning(
        `bullmq: cannot remove old ${kind === 'events' ? kind : `${kind} jobs`} of ${queue.name}: ${String(error)}`,
        'QuorateWarning',
      );
    });
    running.set(
      kind,
      done.then(() => void (running.delete(kind) && running.size === 0 && this.#cleanups.delete(queue.name))),
    );
    this.#cleanups.set(queue.name, running);
  }
}
