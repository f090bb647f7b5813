import type { QuorateClient } from '@quorate/client';
import type { FetchPause } from './locks/fetch-pause.ts';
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
import type { QueueOperation } from './store/queue-transaction.ts';

/** The calls of workers wait through outages. All other calls are a producer's. */
export type Role = 'producer' | 'worker';

/** A queue's events are trimmed about once for this many. */
const trimmingEvents = 1_000;
/** BullMQ's default for the length of a queue's events. */
const defaultEventsMax = 10_000;
/** An idle lane is removed, but the `LaneMemory` of this many lanes is kept. */
const rememberedLanesMax = 64;

/** What the backends of one factory share: a lane for each busy queue and role, and the cleanups that follow commits. */
export class Queues {
  readonly client: QuorateClient;
  readonly fetchPause: FetchPause;
  readonly finishChecks: FinishChecks = new FinishChecks(this);
  /** The queries of workers wait through outages, so they must not hold up those of producers. */
  readonly readGates: Readonly<Record<Role, ReadGate>> = {
    producer: new ReadGate('reject'),
    worker: new ReadGate('wait'),
  };
  /** How many operations have been submitted. */
  writeCount = 0;
  readonly #timeouts: ProducerTimeouts;
  readonly #lanes = new Map<string, Lane>();
  readonly #memories = new RecentMap<LaneMemory>(rememberedLanesMax);
  /** The running cleanups, by queue and then by kind. */
  readonly #cleanups = new Map<string, Map<string, Promise<void>>>();

  constructor(client: QuorateClient, timeouts: ProducerTimeouts, fetchPause: FetchPause) {
    this.client = client;
    this.fetchPause = fetchPause;
    this.#timeouts = timeouts;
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
        onEvents: (keys, count) => this.noteEvents(keys, count),
        onIdle: () => this.#lanes.delete(name),
      });
    this.#lanes.set(name, lane);
    this.writeCount += 1;
    return lane.submit(operation);
  }

  /** Resolves when the earlier calls have ended, so that a read sees a write that the program has not awaited. */
  settled(queue: QueueKeys, role: Role): Promise<void> | undefined {
    return this.#lanes.get(`${role} ${queue.name}`)?.settled();
  }

  /** Runs a query within a producer's time. */
  async read<Result>(queue: QueueKeys, query: (reader: QueueReader) => Promise<Result>): Promise<Result> {
    return withinTime(this.#timeouts, async (callOptions) =>
      query(new QueueReader(this.client, queue, callOptions)),
    );
  }

  /** Runs a query that no caller waits for. It gives up when the client does, so that an outage cannot keep the process alive. */
  async readInBackground<Result>(
    queue: QueueKeys,
    query: (reader: QueueReader) => Promise<Result>,
  ): Promise<Result> {
    return withinTime({ ...this.#timeouts, requestMs: null }, async (callOptions) =>
      query(new QueueReader(this.client, queue, callOptions)),
    );
  }

  /** Trims by chance, so that processes which add only a few jobs do their share too. */
  noteEvents(queue: QueueKeys, count: number, keep?: number): void {
    if (Math.random() * trimmingEvents >= count) return;
    this.#cleanUp(queue, 'events', async () => {
      await this.readInBackground(queue, async (reader) => {
        const { fields } = await reader.meta();
        await trimEvents(reader, keep ?? Number(fields['opts.maxLenEvents'] ?? defaultEventsMax));
      });
    });
  }

  /** Removes the finished jobs that a worker's commit had no room for, until the signal is aborted. */
  finishRetention(queue: QueueKeys, state: FinishedState, retention: Retention, signal: AbortSignal): void {
    this.#cleanUp(queue, state, async () => {
      for (let hasMore = true; hasMore && !signal.aborted; )
        hasMore = await this.submit(queue, 'producer', applyRetention(queue, state, retention)).result;
    });
  }

  /** Resolves when the queue's running cleanups have ended. */
  async cleanedUp(queue: QueueKeys): Promise<void> {
    const running = this.#cleanups.get(queue.name);
    if (running !== undefined) await Promise.all(running.values());
  }

  #cleanUp(queue: QueueKeys, kind: string, work: () => Promise<void>): void {
    const running = this.#cleanups.get(queue.name) ?? new Map<string, Promise<void>>();
    if (running.has(kind)) return;
    const done = work().catch((error: unknown) => {
      // A later commit starts the cleanup again.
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
