// One side of the differential test: BullMQ's objects on one backend, and all that a program can see through them.
import assert from 'node:assert/strict';
import {
  type BackendFactory,
  type ConnectionOptions,
  FlowProducer,
  Job,
  Queue,
  QueueEvents,
  QueueEventsProducer,
  Worker,
  type WorkerOptions,
} from 'bullmq';

export const queueNames = ['a', 'b'] as const;
export type QueueName = (typeof queueNames)[number];

export const states = [
  'waiting',
  'prioritized',
  'delayed',
  'active',
  'waiting-children',
  'completed',
  'failed',
] as const;
export type State = (typeof states)[number];

/**
 * The unit of all locks, TTLs and rate limits. Redis counts them on its real clock and Quorate on the simulated one, so they
 * are too long to end, and what is left of them is compared in this unit.
 */
export const longMs = 100 * 3_600_000;

/** A call of one of BullMQ's methods. A `held` job is one that a worker has loaded. */
export type Call = {
  readonly on: 'queue' | 'worker' | 'flows' | 'job' | 'held';
  readonly queue: QueueName;
  readonly id?: string;
  readonly method: string;
  readonly args: readonly unknown[];
  /** The token with which the call may fetch a job. */
  readonly token?: string;
};

export type Failure = { readonly name: string; readonly message: string; readonly code: unknown };
export type Outcome = { readonly value?: unknown; readonly error?: Failure };
export type SeenEvent = {
  readonly event: string;
  readonly jobId?: string;
  readonly prev?: string;
  readonly delay?: string;
};
export type SeenJob = Pick<
  Job,
  'name' | 'opts' | 'parentKey' | 'repeatJobKey' | 'deduplicationId' | 'timestamp'
> & {
  readonly children?: Awaited<ReturnType<Job['getDependencies']>>;
};
export type SeenQueue = {
  /** The ids of each state, oldest first. */
  readonly ids: Partial<Record<State, string[]>>;
  readonly jobs: Record<string, SeenJob>;
};

export type Setup = {
  readonly prefix: string;
  /** The queues that the calls reach. Reading their jobs takes most of the test's time. */
  readonly used: readonly QueueName[];
  readonly connection: ConnectionOptions;
  readonly backend: BackendFactory;
  readonly workers: Record<QueueName, Partial<WorkerOptions>>;
};

/** Copies a value as JSON, so that classes and undefined fields make no difference. */
export function plain<Value>(value: Value): Value {
  return (JSON.parse(JSON.stringify({ value })) as { value: Value }).value;
}

export async function byQueue<Value>(
  get: (name: QueueName) => Promise<Value>,
): Promise<Record<QueueName, Value>> {
  const [a, b] = await Promise.all([get('a'), get('b')]);
  return { a, b };
}

/** Records all events of a queue, from the start of its stream. */
class EventRecorder extends QueueEvents {
  seen: SeenEvent[] = [];
  onMarker: () => void = () => {};

  override emit(event: string, ...args: unknown[]): boolean {
    const [fields] = args;
    if (event === 'marker') this.onMarker();
    else if (event === 'error') this.seen.push({ event: String(fields) });
    // BullMQ repeats each event under a name with the job's id.
    else if (!event.includes(':')) this.seen.push({ ...(typeof fields === 'object' && fields), event });
    return true;
  }
}

class QueueObjects {
  readonly queue: Queue<unknown, unknown, string, unknown, unknown, string, ReturnType<BackendFactory>>;
  readonly worker: Worker<unknown, unknown, string, ReturnType<BackendFactory>>;
  /** The latest object of every job, so that calls also reach jobs which have been removed. */
  readonly jobs = new Map<string, Job>();
  readonly #markers: QueueEventsProducer;
  readonly #newRecorder: () => EventRecorder;
  #recorder: EventRecorder;

  constructor(name: QueueName, { prefix, connection, backend, workers }: Setup) {
    const options = { prefix, connection };
    this.queue = new Queue(name, options, backend);
    this.worker = new Worker(name, null, { lockDuration: longMs, ...workers[name], ...options }, backend);
    this.#markers = new QueueEventsProducer(name, options, backend as never);
    this.#newRecorder = () =>
      new EventRecorder(name, { ...options, lastEventId: '0-0', autorun: true }, backend as never);
    this.#recorder = this.#newRecorder();
  }

  /** The events since the last call. A marker follows them through the stream, so that no wait depends on time. */
  async takeEvents(): Promise<SeenEvent[]> {
    const arrival = new Promise<void>((resolve) => (this.#recorder.onMarker = resolve));
    await Promise.all([arrival, this.#markers.publishEvent({ eventName: 'marker' }, 1_000_000)]);
    return plain(this.#recorder.seen.splice(0));
  }

  /**
   * `obliterate` deletes the stream. Whether a reader has seen its last events is a race, and Redis may use their
   * ids again.
   */
  async restartEvents(): Promise<void> {
    await this.#recorder.close();
    this.#recorder = this.#newRecorder();
  }

  async look(): Promise<SeenQueue> {
    const lists = await Promise.all(
      states.map(async (state) => [state, await this.queue.getRanges([state], 0, -1, true)] as const),
    );
    const ids = new Set(lists.flatMap(([, list]) => list));
    const jobs: Record<string, SeenJob> = {};
    for (const job of await Promise.all(Array.from(ids, async (id) => Job.fromId(this.queue, id)))) {
      if (job?.id === undefined) continue;
      this.jobs.set(job.id, job);
      jobs[job.id] = plain(job);
    }
    return { ids: Object.fromEntries(lists), jobs };
  }

  async close(): Promise<void> {
    await Promise.all(
      [this.#recorder, this.#markers, this.worker, this.queue].map(async (one) => one.close()),
    );
  }
}

export class Subject {
  readonly #prefix: string;
  readonly #used: readonly QueueName[];
  readonly #queues: Record<QueueName, QueueObjects>;
  readonly #flows: Pick<FlowProducer, 'close' | 'waitUntilReady'>;
  /** The keys of all jobs that have ever been named as a parent. */
  readonly #parents = new Set<string | undefined>();

  constructor(setup: Setup) {
    const { prefix, connection, backend } = setup;
    this.#prefix = prefix;
    this.#used = setup.used;
    const a = new QueueObjects('a', setup);
    // No call reaches an unused queue, so it needs no connections of its own.
    this.#queues = { a, b: setup.used.includes('b') ? new QueueObjects('b', setup) : a };
    this.#flows = new FlowProducer({ prefix, connection }, backend);
  }

  async waitUntilReady(): Promise<void> {
    const objects = Object.values(this.#queues).flatMap(({ queue, worker }) => [queue, worker]);
    await Promise.all([this.#flows, ...objects].map(async (one) => one.waitUntilReady()));
  }

  async perform(call: Call): Promise<Outcome> {
    const target = await this.#target(call);
    const method = Reflect.get(target, call.method) as (...args: unknown[]) => Promise<unknown>;
    const args = call.args.map((value) => (value instanceof Error ? value : structuredClone(value)));
    try {
      const value = plain(await method.apply(target, args));
      if (call.method === 'obliterate') await this.#queues[call.queue].restartEvents();
      return { value: call.method === 'getNextJob' ? { job: value, ...takeDelays(target) } : value };
    } catch (error) {
      const { name, message, code } = error as Failure;
      return { error: { name, message, code } };
    }
  }

  async takeEvents(): Promise<Record<QueueName, SeenEvent[]>> {
    return byQueue(async (name) => (this.#used.includes(name) ? this.#queues[name].takeEvents() : []));
  }

  /** Reads all jobs of both queues. */
  async look(): Promise<Record<QueueName, SeenQueue>> {
    const seen = await byQueue<SeenQueue>(async (name) =>
      this.#used.includes(name) ? this.#queues[name].look() : { ids: {}, jobs: {} },
    );
    for (const { jobs } of Object.values(seen))
      for (const job of Object.values(jobs)) this.#parents.add(job.parentKey);
    await byQueue(async (name) => {
      for (const [id, job] of Object.entries(seen[name].jobs)) {
        if (!this.#parents.has(`${this.#prefix}:${name}:${id}`)) continue;
        const children = await this.#queues[name].jobs.get(id)?.getDependencies();
        // Redis keeps the unprocessed children in a set. It sorts the failed ones by time, and Quorate by key.
        children?.unprocessed?.sort();
        children?.failed?.sort();
        Object.assign(job, { children: plain(children) });
      }
    });
    return seen;
  }

  async close(): Promise<void> {
    await Promise.all([this.#flows, ...Object.values(this.#queues)].map(async (one) => one.close()));
  }

  async #target({ on, queue, id = '' }: Call): Promise<object> {
    const objects = this.#queues[queue];
    if (on === 'flows') return this.#flows;
    if (on === 'queue' || on === 'worker') return objects[on];
    const job = (on === 'held' && (await Job.fromId(objects.worker, id))) || objects.jobs.get(id);
    assert.ok(job, `the job ${id} has been seen before`);
    return job;
  }
}

/**
 * Returns the delays that the last fetch has given the worker. Resets the worker's rate limit, because a limited
 * worker would not ask its backend again.
 */
function takeDelays(worker: object): { limited: number; dueAt: unknown } {
  const limitUntil = Reflect.get(worker, 'limitUntil') as number;
  Reflect.set(worker, 'limitUntil', 0);
  return {
    limited: limitUntil && Math.round((limitUntil - Date.now()) / longMs),
    dueAt: Reflect.get(worker, 'blockUntil'),
  };
}
