// Draws random calls of BullMQ. Ids, priorities and times come from small sets, so that they often collide.
import type { RandomStream } from '@quorate/raft/testing';
import {
  type DeduplicationOptions,
  type FlowJob,
  type JobsOptions,
  type KeepJobs,
  type RepeatOptions,
  UnrecoverableError,
  type WorkerOptions,
} from 'bullmq';
import { type Call, longMs, type QueueName, type SeenJob, type State, states } from './bullmq-subject.ts';

/** A job that exists or has existed. `token` is that of its lock. */
export type KnownJob = SeenJob & {
  readonly queue: QueueName;
  readonly id: string;
  readonly state: State | 'removed';
  readonly token: string | undefined;
};

const topics = [
  'priority',
  'delay',
  'ids',
  'attempts',
  'deduplication',
  'retention',
  'flows',
  'schedulers',
  'limits',
  'removal',
  'details',
] as const;
type Topic = (typeof topics)[number];

const failureOptions = [
  'failParentOnFailure',
  'continueParentOnFailure',
  'ignoreDependencyOnFailure',
  'removeDependencyOnFailure',
] as const;
const customIds = ['x', 'x-1', 'y/1', 'ü%2F', 'Z z'];
export const deduplicationIds = ['d', 'e/1'];
const schedulerIds = ['s', 't/1'];
const priorities = [1, 2, 2, 10, 2_097_151];
const delays = [1, 1_000, 1_000, 5_000, 60_000];
const values = [null, 0, 'text', '', false, { n: 1 }, [1, { deep: 'ü\n"' }], {}];

/** Each sequence draws from only some topics, so that it gets deep into their interplay. */
export class CallSource {
  readonly #random: RandomStream;
  readonly #prefix: string;
  readonly #topics: ReadonlySet<Topic>;
  readonly #secondQueueShare: number;
  readonly #backlog: number;
  #jobs: readonly KnownJob[] = [];
  #flowJobs = 0;

  constructor(random: RandomStream, prefix: string) {
    this.#random = random;
    this.#prefix = prefix;
    this.#backlog = random.pick([2, 4, 10]);
    const share = random.pick([0.3, 0.5, 0.9]);
    this.#topics = new Set(topics.filter((topic) => random.chance(topic === 'flows' ? 0.7 : share)));
    this.#secondQueueShare = this.#topics.has('flows') ? random.pick([0.1, 0.4]) : 0;
  }

  /** Only flows connect two queues, so other sequences use one. */
  get used(): readonly QueueName[] {
    return this.#secondQueueShare > 0 ? ['a', 'b'] : ['a'];
  }

  workerOptions(): Partial<WorkerOptions> {
    const random = this.#random;
    const keep = (): KeepJobs => random.pick([{ count: 0 }, { count: 2 }, { age: 5 }]);
    return {
      ...(random.chance(0.5) && { name: 'worker' }),
      ...(random.chance(0.6) && { metrics: { maxDataPoints: random.pick([2, 5, 100]) } }),
      ...(this.#draws('limits', 0.3) && { limiter: { max: random.between(2, 6), duration: longMs } }),
      ...(this.#draws('retention', 0.3) && { removeOnComplete: keep() }),
      ...(this.#draws('retention', 0.3) && { removeOnFail: keep() }),
    };
  }

  /** How far the clock moves before the next call. */
  pauseMs(): number {
    return this.#random.pick([0, 0, 0, 0, 0, 0, 1, 1, 1, 999, 1_000, 1_000, 4_000, 30_000, 130_000]);
  }

  /** The next call that may change something. */
  change(jobs: readonly KnownJob[]): Call {
    this.#jobs = jobs;
    // A short queue lets jobs and whole flows finish.
    const hasRoom =
      jobs.filter(({ state }) => !['removed', 'completed', 'failed'].includes(state)).length < this.#backlog;
    const kinds: [weight: number, topic: Topic | null, draw: () => Call | undefined][] = [
      [hasRoom ? 16 : 4, null, () => this.#add()],
      [20, null, () => this.#fetch()],
      [30, null, () => this.#letGo()],
      [5, null, () => this.#retry()],
      [hasRoom ? 12 : 1, 'flows', () => this.#flow()],
      [3, 'flows', () => this.#changeFamily()],
      [3, 'priority', () => this.#changePriority()],
      [4, 'delay', () => this.#changeDelay()],
      [1, 'deduplication', () => this.#freeDeduplicationId()],
      [6, 'schedulers', () => this.#schedule()],
      [6, 'limits', () => this.#limit()],
      [10, 'removal', () => this.#remove()],
      [6, 'details', () => this.#changeDetails()],
    ];
    const draws = kinds.flatMap(([weight, topic, draw]) =>
      topic === null || this.#topics.has(topic) ? Array.from({ length: weight }, () => draw) : [],
    );
    for (;;) {
      const call = this.#random.pick(draws)();
      if (call !== undefined) return call;
    }
  }

  /** The next call that only reads. */
  query(jobs: readonly KnownJob[]): Call {
    this.#jobs = jobs;
    const random = this.#random;
    const range = [random.pick([0, 0, 0, 1, 2, 5, -1, -2]), random.pick([-1, -1, 0, 1, 3, 50, -2])];
    const isAscending = random.chance(0.5);
    const types = random.shuffled([...states, 'wait']).slice(0, random.integer(4));
    const id = this.#job()?.id ?? 'none';
    const onQueue: [string, ...unknown[]][] = [
      ['getJobs', types, ...range, isAscending],
      ['getJobs', [random.pick(states)], ...range, isAscending],
      ['getRanges', [random.pick(states)], ...range, isAscending],
      ['getJobCounts', ...types],
      ['getDelayedCount', Date.now() + random.pick([0, ...delays])],
      ['getCountsPerPriority', [0, ...priorities]],
      ['getJobState', id],
      ['getJob', id],
      ['getJobLogs', id, ...range, isAscending],
      ['getMetrics', random.pick(['completed', 'failed']), ...range],
      ['getJobSchedulers', ...range, isAscending],
      ['getJobScheduler', random.pick(schedulerIds)],
      ['getDeduplicationJobId', random.pick(deduplicationIds)],
      ['getRateLimitTtl', ...random.pick([[], [1], [3]])],
      ['getDependencies', id, random.pick(['processed', 'pending']), 0, -1],
      [random.pick(['count', 'isPaused', 'isMaxed', 'getMeta', 'getJobSchedulersCount'])],
      [random.pick(['getGlobalConcurrency', 'getGlobalRateLimit', 'exportPrometheusMetrics'])],
    ];
    const onJob = [
      ...['isCompleted', 'isFailed', 'isDelayed', 'isActive', 'isWaiting', 'isWaitingChildren', 'getState'],
      ...['getChildrenValues', 'getIgnoredChildrenFailures', 'getDependenciesCount'],
    ];
    const call = random.chance(0.2) ? this.#onJob(this.#job(), random.pick(onJob)) : undefined;
    return call ?? this.#onQueue(...random.pick(onQueue));
  }

  /** The queries for everything that the comparison after each call leaves out. */
  finalQueries(jobs: readonly KnownJob[]): Call[] {
    const ofQueue: [string, ...unknown[]][] = [
      ['getMeta'],
      ['getJobSchedulers'],
      ['getRateLimitTtl'],
      ['getMetrics', 'completed'],
      ['getMetrics', 'failed'],
      ...deduplicationIds.map((id): [string, string] => ['getDeduplicationJobId', id]),
    ];
    return [
      ...this.used.flatMap((queue) =>
        ofQueue.map(([method, ...args]): Call => ({ on: 'queue', queue, method, args })),
      ),
      ...jobs.map(({ queue, id }): Call => ({ on: 'queue', queue, method: 'getJobLogs', args: [id] })),
    ];
  }

  #draws(topic: Topic, probability: number): boolean {
    return this.#topics.has(topic) && this.#random.chance(probability);
  }

  #queue(): QueueName {
    return this.#random.chance(this.#secondQueueShare) ? 'b' : 'a';
  }

  /** Usually picks a job that fits the call, and sometimes any job, even a removed one. */
  #job(fits: (job: KnownJob) => boolean = ({ state }) => state !== 'removed'): KnownJob | undefined {
    const jobs = this.#random.chance(0.1) ? this.#jobs : this.#jobs.filter(fits);
    return jobs.length === 0 ? undefined : this.#random.pick(jobs);
  }

  #onQueue(method: string, ...args: unknown[]): Call {
    return { on: 'queue', queue: this.#queue(), method, args };
  }

  #onJob(job: KnownJob | undefined, method: string, ...args: unknown[]): Call | undefined {
    return job && { on: 'job', queue: job.queue, id: job.id, method, args };
  }

  #keep(): boolean | number | KeepJobs {
    // No `limit`: if more jobs are too old than it lets one call remove, Redis takes the newest of them and Quorate
    // the oldest.
    return this.#random.pick([
      true,
      false,
      0,
      1,
      3,
      { count: 2 },
      { age: 1 },
      { age: 60 },
      { age: 5, count: 2 },
    ]);
  }

  /** The options that the jobs of a scheduler can have too. */
  #templateOptions(): JobsOptions {
    const random = this.#random;
    const backoff = random.pick([
      0,
      1_000,
      { type: 'fixed', delay: 1 },
      { type: 'exponential', delay: 1_000 },
    ]);
    return {
      ...(this.#draws('priority', 0.5) && { priority: random.pick(priorities) }),
      ...(random.chance(0.15) && { lifo: true }),
      ...(this.#draws('attempts', 0.6) && {
        attempts: random.between(1, 3),
        ...(backoff !== 0 && { backoff }),
      }),
      ...(this.#draws('retention', 0.5) && { removeOnComplete: this.#keep() }),
      ...(this.#draws('retention', 0.5) && { removeOnFail: this.#keep() }),
      ...(this.#draws('details', 0.3) && { keepLogs: 2, stackTraceLimit: random.integer(3) }),
    };
  }

  #options(): JobsOptions {
    const random = this.#random;
    return {
      ...this.#templateOptions(),
      ...(this.#draws('delay', 0.4) && { delay: random.pick(delays) }),
      ...(this.#draws('delay', 0.05) && { timestamp: Date.now() - 1_000 }),
      ...(this.#draws('ids', 0.4) && { jobId: random.pick(customIds) }),
    };
  }

  #deduplication(): JobsOptions {
    const random = this.#random;
    if (!this.#draws('deduplication', 0.6)) return {};
    const deduplication: DeduplicationOptions = {
      id: random.pick(deduplicationIds),
      ...(random.chance(0.4) && { ttl: longMs }),
      ...(random.chance(0.3) && { extend: true }),
      ...(random.chance(0.3) && { replace: true }),
      ...(random.chance(0.4) && { keepLastIfActive: true }),
      ...(random.chance(0.2) && { reschedule: true }),
    };
    return { deduplication, ...(random.chance(0.3) && { delay: random.pick(delays) }) };
  }

  #failureOption(): JobsOptions {
    return this.#random.chance(0.8) ? { [this.#random.pick(failureOptions)]: true } : {};
  }

  #newJob(): { name: string; data: unknown; opts: JobsOptions } {
    const random = this.#random;
    const parent = this.#draws('flows', 0.25)
      ? this.#job(({ state }) => state === 'active' || state === 'waiting-children')
      : undefined;
    const relation =
      parent === undefined
        ? this.#deduplication()
        : { parent: { id: parent.id, queue: `${this.#prefix}:${parent.queue}` }, ...this.#failureOption() };
    return {
      name: random.pick(['m', 'n']),
      data: random.pick(values),
      opts: { ...this.#options(), ...relation },
    };
  }

  #add(): Call {
    if (this.#random.chance(0.2))
      return this.#onQueue(
        'addBulk',
        Array.from({ length: this.#random.integer(5) }, () => this.#newJob()),
      );
    const { name, data, opts } = this.#newJob();
    return this.#onQueue('add', name, data, opts);
  }

  #tree(depth: number): FlowJob {
    const random = this.#random;
    const count = random.chance([0.95, 0.3, 0][depth] ?? 0) ? random.pick([1, 1, 1, 2, 2, 3]) : 0;
    // Without an id, BullMQ would draw a UUID.
    const opts = {
      jobId: `f${(this.#flowJobs += 1)}`,
      ...this.#options(),
      ...(depth === 0 ? this.#deduplication() : this.#failureOption()),
    };
    const children = Array.from({ length: count }, () => this.#tree(depth + 1));
    return {
      name: 'f',
      queueName: this.#queue(),
      data: depth,
      opts,
      ...(count > 0 && { children }),
    };
  }

  #flow(): Call {
    return this.#random.chance(0.8)
      ? { on: 'flows', queue: 'a', method: 'add', args: [this.#tree(0)] }
      : { on: 'flows', queue: 'a', method: 'addBulk', args: [[this.#tree(0), this.#tree(0)]] };
  }

  #changeFamily(): Call | undefined {
    return this.#random.chance(0.5)
      ? this.#onJob(
          this.#job(({ parentKey }) => parentKey !== undefined),
          'removeChildDependency',
        )
      : this.#onJob(
          this.#job(({ children }) => children !== undefined),
          'removeUnprocessedChildren',
        );
  }

  #fetch(): Call {
    // The token 0 fetches without a lock, which lets `remove` and `clean` take an active job.
    const token = this.#draws('removal', 0.15) ? '0' : this.#random.pick(['t1', 't2']);
    const ready = this.#job(({ state }) => state === 'waiting' || state === 'prioritized');
    return {
      on: 'worker',
      queue: ready?.queue ?? this.#queue(),
      method: 'getNextJob',
      args: [token, { block: false }],
      token,
    };
  }

  #letGo(): Call | undefined {
    const random = this.#random;
    const job = this.#job(({ state }) => state === 'active');
    if (job === undefined) return undefined;
    const token = random.chance(0.08) ? 'wrong' : (job.token ?? 't1');
    const fetchesNext = random.chance(0.3);
    const error = new (random.chance(0.15) ? UnrecoverableError : Error)(random.pick(['boom', 'ü "no"', '']));
    error.stack = `stack ${random.integer(100)}`;
    const child = this.#job(({ parentKey }) => parentKey?.endsWith(`:${job.queue}:${job.id}`) === true);
    const awaited = child &&
      random.chance(0.4) && { child: { id: child.id, queue: `${this.#prefix}:${child.queue}` } };
    const completing = [
      'moveToCompleted',
      random.chance(0.1) ? undefined : random.pick(values),
      token,
      fetchesNext,
    ] as const;
    const failing = ['moveToFailed', error, token, fetchesNext] as const;
    const [method, ...args] = random.pick<readonly [string, ...unknown[]]>([
      ...[completing, completing, completing, completing, failing, failing, failing, failing],
      ['moveToDelayed', Date.now() + random.pick([-5, 0, ...delays]), token],
      ['moveToWait', token],
      ['extendLock', token, longMs],
      ...(job.children === undefined ? [] : [1, 2, 3]).map(
        () => ['moveToWaitingChildren', token, awaited || {}] as const,
      ),
    ]);
    return { on: 'held', queue: job.queue, id: job.id, method, args, token };
  }

  #retry(): Call | undefined {
    const random = this.#random;
    const state = random.pick(['failed', 'failed', 'completed']);
    if (random.chance(0.25)) {
      const timestamp = random.chance(0.5) && { timestamp: Date.now() - random.pick(delays) };
      return this.#onQueue('retryJobs', { state, count: random.pick([1, 2, 1_000]), ...timestamp });
    }
    const options = { resetAttemptsMade: random.chance(0.3), resetAttemptsStarted: random.chance(0.3) };
    return this.#onJob(
      this.#job((job) => job.state === state),
      'retry',
      state,
      options,
    );
  }

  #changePriority(): Call | undefined {
    const options = { priority: this.#random.pick([0, 0, ...priorities]), lifo: this.#random.chance(0.4) };
    return this.#onJob(this.#job(), 'changePriority', options);
  }

  #changeDelay(): Call | undefined {
    const random = this.#random;
    if (random.chance(0.15)) return this.#onQueue('promoteJobs', { count: random.pick([1, 1_000]) });
    const job = this.#job(({ state }) => state === 'delayed');
    return random.chance(0.5)
      ? this.#onJob(job, 'promote')
      : this.#onJob(job, 'changeDelay', random.pick([0, ...delays]));
  }

  #freeDeduplicationId(): Call | undefined {
    return this.#random.chance(0.5)
      ? this.#onQueue('removeDeduplicationKey', this.#random.pick(deduplicationIds))
      : this.#onJob(
          this.#job(({ deduplicationId }) => deduplicationId !== undefined),
          'removeDeduplicationKey',
        );
  }

  #schedule(): Call {
    const random = this.#random;
    const id = random.pick(schedulerIds);
    if (random.chance(0.2)) return this.#onQueue('removeJobScheduler', id);
    const interval = {
      every: random.pick([1_000, 5_000, 5_000, 60_000]),
      ...(random.chance(0.3) && { offset: 300 }),
    };
    const pattern = {
      pattern: random.pick(['*/5 * * * * *', '* * * * *']),
      ...(random.chance(0.2) && { tz: 'UTC' }),
      ...(random.chance(0.3) && { immediately: true }),
    };
    const rules: RepeatOptions = {
      ...(random.chance(0.6) ? interval : pattern),
      ...(random.chance(0.2) && { limit: random.between(1, 3) }),
      ...(random.chance(0.2) && { startDate: Date.now() + random.pick([-7_000, 7_000]) }),
      ...(random.chance(0.2) && { endDate: Date.now() + random.pick([7_000, 200_000]) }),
    };
    const template = { name: 'scheduled', data: random.pick(values), opts: this.#templateOptions() };
    return this.#onQueue('upsertJobScheduler', id, rules, random.chance(0.8) ? template : undefined);
  }

  #limit(): Call {
    const random = this.#random;
    return this.#onQueue(
      ...random.pick<[string, ...unknown[]]>([
        ['pause'],
        ['resume'],
        ['resume'],
        ['setGlobalConcurrency', random.between(1, 3)],
        ['removeGlobalConcurrency'],
        ['setGlobalRateLimit', random.between(1, 4), 2 * longMs],
        ['removeGlobalRateLimit'],
        ['rateLimit', 3 * longMs],
        ['removeRateLimitKey'],
        ['removeRateLimitKey'],
      ]),
    );
  }

  #remove(): Call | undefined {
    const random = this.#random;
    const kind = random.integer(22);
    if (kind < 2)
      return this.#onQueue('obliterate', { force: random.chance(0.7), count: random.pick([2, 1_000]) });
    // An `obliterate` that is refused leaves the queue paused.
    if (kind < 4) return this.#onQueue('resume');
    if (kind < 8) return this.#onQueue('drain', random.chance(0.5));
    if (kind < 14) {
      const type = random.pick([
        'completed',
        'failed',
        'wait',
        'waiting',
        'active',
        'paused',
        'prioritized',
        'delayed',
      ]);
      return this.#onQueue(
        'clean',
        random.pick([0, 0, 1, 1_000, 30_000]),
        random.pick([0, 0, 1, 2, 100]),
        type,
      );
    }
    const [job, options] = [this.#job(), { removeChildren: random.chance(0.6) }];
    return job && random.chance(0.3)
      ? { on: 'queue', queue: job.queue, method: 'remove', args: [job.id, options] }
      : this.#onJob(job, 'remove', options);
  }

  #changeDetails(): Call | undefined {
    const random = this.#random;
    const log = ['log', `line ${random.integer(100)}`] as const;
    const [method, ...args] = random.pick<readonly [string, ...unknown[]]>([
      ...[log, log, log],
      ['clearLogs', ...random.pick([[], [1], [2]])],
      ['updateProgress', random.pick([0, 50, 'half', true, { done: 1 }])],
      ['updateData', random.pick(values)],
    ]);
    // Give most lines to the same few jobs, so that their logs grow long.
    return this.#onJob(
      this.#job((job) => this.#jobs.indexOf(job) < 3),
      method,
      ...args,
    );
  }
}
