// Runs one random sequence of calls on Redis and on Quorate. Each known difference has a rule with its reason.
import assert from 'node:assert/strict';
import { inspect } from 'node:util';
import { seededRandom } from '@quorate/raft/testing';
import { ErrorCode } from 'bullmq';
import { CallSource, deduplicationIds, type KnownJob } from './bullmq-calls.ts';
import {
  type Call,
  longMs,
  type Outcome,
  type QueueName,
  queueNames,
  type SeenEvent,
  type SeenQueue,
  type Setup,
  states,
  Subject,
} from './bullmq-subject.ts';

export type Backends = Record<'redis' | 'quorate', Pick<Setup, 'backend' | 'connection'>>;

/** Sets the time that `Date` reports. */
export type WallClock = { setTime(ms: number): void };

type Seen = Record<QueueName, SeenQueue>;
type Events = Record<QueueName, SeenEvent[]>;

const startMs = Date.UTC(2030, 0, 1, 0, 0, 0, 123);

export class Comparison {
  /** The calls so far, as text. */
  readonly calls: string[] = [];
  /** The methods that have succeeded, the codes of the errors, and the names of the events. */
  readonly reached = new Set<string>();
  readonly #clock: WallClock;
  readonly #source: CallSource;
  readonly #redis: Subject;
  readonly #quorate: Subject;
  readonly #known = new Map<string, KnownJob>();
  readonly #dueTimes = new Set<string>();

  constructor(seed: number, backends: Backends, clock: WallClock) {
    const prefix = `p${seed}`;
    clock.setTime(startMs);
    this.#clock = clock;
    this.#source = new CallSource(seededRandom(seed), prefix);
    const workers = { a: this.#source.workerOptions(), b: this.#source.workerOptions() };
    const { used } = this.#source;
    this.calls.push(`workers: ${show(workers)}`);
    this.#redis = new Subject({ prefix, used, workers, ...backends.redis });
    this.#quorate = new Subject({ prefix, used, workers, ...backends.quorate });
  }

  /**
   * Rejects at the first difference. Resolves to the number of compared changes, which is lower if a known
   * difference ends the sequence. `whenIdle` runs after each change that leaves no job active, and must change nothing.
   */
  async run(changes: number, whenIdle?: () => Promise<void>): Promise<number> {
    await this.#onBoth(async (subject) => subject.waitUntilReady());
    for (let done = 0; done < changes; done += 1) {
      this.#clock.setTime(Date.now() + this.#source.pauseMs());
      if (!(await this.#change(this.#nextChange()))) return done;
      if (whenIdle !== undefined && !this.#jobs().some(({ state }) => state === 'active')) {
        this.calls.push('idle');
        await whenIdle();
        const [redis, quorate] = await this.#onBoth(async (subject) => subject.look());
        assert.deepEqual(quorate, redis);
      }
      await this.#query(this.#source.query(this.#jobs()));
    }
    for (const call of this.#source.finalQueries(this.#jobs())) await this.#query(call);
    return changes;
  }

  async close(): Promise<void> {
    await this.#onBoth(async (subject) => subject.close());
  }

  #jobs(): KnownJob[] {
    return [...this.#known.values()];
  }

  #nextChange(): Call {
    for (;;) {
      const call = this.#source.change(this.#jobs());
      if (isComparable(call, this.#jobs())) return call;
    }
  }

  async #onBoth<Value>(
    action: (subject: Subject) => Promise<Value>,
  ): Promise<[redis: Value, quorate: Value]> {
    return Promise.all([action(this.#redis), action(this.#quorate)]);
  }

  async #query(call: Call): Promise<void> {
    this.calls.push(describe(call));
    const [redis, quorate] = await this.#onBoth(async (subject) =>
      comparable(call, await subject.perform(call)),
    );
    assert.deepEqual(quorate, redis);
    this.reached.add(call.method);
  }

  /** Resolves to false if nothing can be compared after this call. */
  async #change(call: Call): Promise<boolean> {
    this.calls.push(describe(call));
    const [redis, quorate] = await this.#onBoth(async (subject) => {
      const outcome = comparable(call, await subject.perform(call));
      const [events, queues] = await Promise.all([subject.takeEvents(), subject.look()]);
      return { outcome, events: comparableEvents(call, events), queues };
    });
    if (isCorrupt(redis.queues) || this.#tiesDelayedParent(redis.events)) return false;
    if (this.#releasesParents(call, redis.queues)) return false;
    assert.deepEqual(quorate, redis);
    const { error } = redis.outcome;
    this.reached.add(error === undefined ? call.method : `error:${String(error.code)}`);
    for (const { event } of Object.values(redis.events).flat()) this.reached.add(`event:${event}`);
    this.#learn(call, redis.queues, redis.events);
    if (call.method === 'obliterate' && error === undefined) await this.#removeLeftovers(call.queue);
    return canGoOn(call, redis.outcome, redis.queues);
  }

  /**
   * Jobs that are due in the same millisecond keep the order of their arrival, but Redis sorts a released parent
   * by its id.
   */
  #tiesDelayedParent(events: Events): boolean {
    return queueNames.some((queue) =>
      events[queue].some(({ event, jobId, delay }) => {
        if (event !== 'delayed') return false;
        const isTie = this.#dueTimes.has(`${queue}:${delay}`);
        this.#dueTimes.add(`${queue}:${delay}`);
        return isTie && this.#known.get(`${queue}:${jobId}`)?.state === 'waiting-children';
      }),
    );
  }

  /**
   * Redis empties its lists newest first and Quorate oldest first, which decides the order of the parents that
   * this releases.
   */
  #releasesParents({ method }: Call, seen: Seen): boolean {
    const released = this.#jobs().filter(
      ({ queue, id, state }) => state === 'waiting-children' && seen[queue].ids.waiting?.includes(id),
    );
    return ['clean', 'drain', 'obliterate'].includes(method) && released.length > 1;
  }

  /** Redis' `obliterate` forgets the rate limit's window, and the deduplication ids of jobs that were gone before. */
  async #removeLeftovers(queue: QueueName): Promise<void> {
    await this.#redis.perform({ on: 'queue', queue, method: 'removeRateLimitKey', args: [] });
    for (const id of deduplicationIds)
      await this.#redis.perform({ on: 'queue', queue, method: 'removeDeduplicationKey', args: [id] });
  }

  #learn(call: Call, seen: Seen, events: Events): void {
    const before = new Map(this.#known);
    for (const [key, job] of before) this.#known.set(key, { ...job, state: 'removed', token: undefined });
    for (const queue of queueNames) {
      for (const state of states) {
        for (const id of seen[queue].ids[state] ?? []) {
          const [key, job] = [`${queue}:${id}`, seen[queue].jobs[id]];
          const isFetched = events[queue].some(({ event, jobId }) => event === 'active' && jobId === id);
          const token = isFetched ? call.token : before.get(key)?.token;
          if (job)
            this.#known.set(key, { ...job, queue, id, state, token: state === 'active' ? token : undefined });
        }
      }
    }
  }
}

function show(value: unknown): string {
  return inspect(value, { depth: null, breakLength: Infinity, compact: true });
}

function describe({ on, queue, id, method, args }: Call): string {
  const target = on === 'flows' ? on : `${on}(${id === undefined ? queue : `${queue}:${id}`})`;
  return `at ${Date.now() - startMs}: ${target}.${method}(${args.map(show).join(', ')})`;
}

/**
 * Whether Redis lists a job that it has deleted, or lists a job twice. Nothing after that can serve as a
 * specification.
 */
function isCorrupt(seen: Seen): boolean {
  return Object.values(seen).some(
    ({ ids, jobs }) => Object.values(ids).flat().length !== Object.keys(jobs).length,
  );
}

/**
 * False for a retry that would be refused while jobs are delayed. Redis first promotes those that are due, and
 * Quorate writes nothing.
 */
function isComparable({ method, queue, id, token }: Call, jobs: readonly KnownJob[]): boolean {
  const job = jobs.find((one) => one.queue === queue && one.id === id);
  if (method !== 'moveToFailed' || job === undefined || job.token === token) return true;
  const mayRetryAtOnce = (job.opts.attempts ?? 0) > 1 && job.opts.backoff === undefined;
  return !mayRetryAtOnce || !jobs.some((one) => one.queue === queue && one.state === 'delayed');
}

/** False if the next automatic job id differs after this call. */
function canGoOn({ method, queue }: Call, { error }: Outcome, seen: Seen): boolean {
  // Redis uses up an id for a job that it refuses. In Quorate, a refused call writes nothing.
  if (method === 'add' && error?.code === ErrorCode.ParentJobCannotBeReplaced) return false;
  // Redis restarts its ids although a parent stays, and would overwrite that parent.
  return method !== 'obliterate' || error !== undefined || Object.keys(seen[queue].jobs).length === 0;
}

function inLongUnits(ms: unknown): unknown {
  return typeof ms === 'number' && ms > 0 ? `${Math.round(ms / longMs)} long units` : ms;
}

/** Redis leaves the id out of a raw job, although BullMQ's type has one. */
function withoutId(job: object): object {
  return { ...job, id: undefined };
}

export function comparable({ method, on }: Call, outcome: Outcome): Outcome {
  const { value, error } = outcome;
  if (error !== undefined) return outcome;
  if (method === 'getRateLimitTtl' || method === 'moveToWait') return { value: inLongUnits(value) };
  if ((method === 'moveToCompleted' || method === 'moveToFailed') && Array.isArray(value)) {
    // Redis says "no job" with an empty list or with zeros.
    const [job = null, id = 0, limitedMs = 0, dueAt = 0] = value as [object?, string?, number?, number?];
    return { value: [job && withoutId(job), id, inLongUnits(limitedMs), dueAt] };
  }
  // After `obliterate`, Redis stores this default again with the next event. Quorate applies it without storing it.
  if (method === 'getMeta') return { value: { maxLenEvents: 10_000, ...(value as object) } };
  if (method === 'getDependencies' && on === 'queue') {
    // Redis pages through a set or a hash.
    const { items, jobs, total } = value as { items: unknown[]; jobs: object[]; total: number };
    // For a child that has been removed, Redis makes up a job without a name.
    const existing = jobs.filter((job) => 'name' in job);
    return { value: { items: sorted(items), jobs: sorted(existing.map(withoutId)), total } };
  }
  return outcome;
}

function comparableEvents({ method }: Call, events: Events): Events {
  // Redis removes the children of a job in the order of a set.
  const removesTree = method === 'remove' || method === 'removeUnprocessedChildren';
  return removesTree ? { a: sorted(events.a), b: sorted(events.b) } : events;
}

function sorted<Item>(items: readonly Item[]): Item[] {
  const textOf = (item: Item): string => inspect(item, { depth: null, sorted: true });
  return items.toSorted((first, second) => textOf(first).localeCompare(textOf(second)));
}
