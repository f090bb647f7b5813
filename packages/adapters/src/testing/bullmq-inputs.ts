// The numbers and ids that a program can give to BullMQ, each with calls that show its effect.
import type { WorkerOptions } from 'bullmq';
import { type Call, longMs } from './bullmq-subject.ts';

/** A step is a call, or a number of milliseconds by which the clock advances. */
export type Step = Call | number;

export type Input = {
  readonly name: string;
  /** A `limit` is an option in which `Infinity` means no limit. */
  readonly kind: 'option' | 'limit' | 'argument';
  /** An ordinary value, from which the others are derived. */
  readonly usual: number;
  readonly steps: (value: unknown, prefix: string) => Step[];
  readonly worker?: ((value: unknown) => Partial<Record<keyof WorkerOptions, unknown>>) | undefined;
};

export const startMs = Date.UTC(2030, 0, 1, 0, 0, 0, 123);

const queue = (method: string, ...args: unknown[]): Call => ({ on: 'queue', queue: 'a', method, args });
const job = (id: string, method: string, ...args: unknown[]): Call => ({
  on: 'held',
  queue: 'a',
  id,
  method,
  args,
});
const add = (jobId: string | undefined, options: object = {}): Call =>
  queue('add', 'n', {}, { jobId, ...options });
const fetchJob: Call = { on: 'worker', queue: 'a', method: 'getNextJob', args: ['t', { block: false }] };
const complete = (id: string): Call => job(id, 'moveToCompleted', 1, 't', false);
const error = Object.assign(new Error('boom'), { stack: 'stack' });
const fail = (id: string): Call => job(id, 'moveToFailed', error, 't', false);
const upsert = (id: unknown, rules: object, opts: object = {}): Call =>
  queue('upsertJobScheduler', id, rules, { opts });

/** Other jobs in the queue, which the tested value must not affect, by the state in which each should stay. */
export const otherJobs = {
  completed: ['other-1', 'other-2', 'last'],
  failed: ['other-3', 'other-4'],
  delayed: ['other-5'],
};

export const firstSteps: readonly Step[] = [add('other-5', { delay: longMs }), 10];

/** These steps end every case, and show that the queue still works. */
export const lastSteps: readonly Step[] = [add('last', { lifo: true }), fetchJob, complete('last')];

/** Prepares finished jobs, for the values that can remove or rerun them. */
const history: readonly Step[] = [
  queue(
    'addBulk',
    [1, 2, 3, 4].map((n) => ({ name: 'n', data: {}, opts: { jobId: `other-${n}` } })),
  ),
  ...[1, 2].flatMap((n) => [fetchJob, complete(`other-${n}`), 1]),
  ...[3, 4].flatMap((n) => [fetchJob, fail(`other-${n}`), 1]),
  10_000,
];

const completing = (options: object): Step[] => [add('x', options), fetchJob, complete('x')];
const failing = (options: object): Step[] => [add('x', options), fetchJob, fail('x')];
const retrying = (options: object): Step[] => [
  ...failing({ attempts: 2, ...options }),
  fetchJob,
  5_000,
  fetchJob,
];
const fetching: Step[] = [add('x'), add('y'), add('z'), fetchJob, fetchJob, fetchJob];
const logging = (options: object): Step[] => [
  add('x', options),
  ...['a', 'b', 'c', 'd'].map((line) => job('x', 'log', line)),
];
const logs = queue('getJobLogs', 'x');
const repeating = [fetchJob, 5_000, fetchJob, 17_000, fetchJob, fetchJob, queue('getJobSchedulers')];
const ranked = [add('w', { priority: -1 }), add('y', { priority: 2 }), add('z', { priority: 3 })];
const counts = queue('getCountsPerPriority', [-2, -1, 0, 1, 2, 3]);
const ttl = queue('getRateLimitTtl');

function family(options: object): Step[] {
  const children = [{ name: 'n', queueName: 'a', opts: { jobId: 'child' } }];
  const flow = { name: 'n', queueName: 'a', opts: { jobId: 'x', ...options }, children };
  return [{ on: 'flows', queue: 'a', method: 'add', args: [flow] }, fetchJob, complete('child')];
}

function succeeding(options: object): Step[] {
  const deduplication = { id: 'd', keepLastIfActive: true };
  return [add('x', { deduplication }), fetchJob, add('y', { deduplication, ...options }), complete('x')];
}

function inputsOf(kind: Input['kind'], rows: [string, number, Input['steps'], Input['worker']?][]): Input[] {
  return rows.map(([name, usual, steps, worker]) => ({ name, kind, usual, steps, worker }));
}

const limits = inputsOf('limit', [
  ['attempts', 2, (attempts) => [...failing({ attempts }), fetchJob]],
  ['removeOnComplete', 2, (removeOnComplete) => [...history, ...completing({ removeOnComplete })]],
  ['removeOnComplete.count', 2, (count) => [...history, ...completing({ removeOnComplete: { count } })]],
  ['removeOnFail.age', 60, (age) => [...history, ...failing({ removeOnFail: { age } })]],
  ['removeOnFail.limit', 5, (limit) => [...history, ...failing({ removeOnFail: { age: 1, limit } })]],
  ['keepLogs', 2, (keepLogs) => [...logging({ keepLogs }), logs]],
  ['stackTraceLimit', 1, (stackTraceLimit) => failing({ stackTraceLimit })],
  ["a scheduler's limit", 2, (limit) => [upsert('s', { every: 5_000, limit }), ...repeating]],
  ["a template's attempts", 2, (attempts) => [upsert('s', { every: 5_000 }, { attempts }), ...repeating]],
]);

const options = inputsOf('option', [
  ['delay', 300, (delay) => [add('x', { delay }), fetchJob, 300, fetchJob]],
  ['timestamp', startMs, (timestamp) => [add('x', { timestamp, delay: 20_000 })]],
  ['priority', 2, (priority) => [...ranked, add('x', { priority }), counts, fetchJob]],
  [
    'a priority in retryJobs',
    2,
    (priority) => [...failing({ priority }), ...ranked, queue('retryJobs'), counts],
  ],
  [
    'a priority in promoteJobs',
    2,
    (priority) => [add('x', { priority, delay: 9_000 }), ...ranked, queue('promoteJobs'), counts],
  ],
  ['a fixed backoff', 300, (delay) => retrying({ backoff: { type: 'fixed', delay } })],
  ['an exponential backoff', 300, (delay) => retrying({ backoff: { type: 'exponential', delay } })],
  ["a backoff's jitter", 1, (jitter) => retrying({ backoff: { type: 'fixed', delay: 0, jitter } })],
  ["a parent's delay", 300, (delay) => [...family({ delay }), fetchJob, 300, fetchJob]],
  ["a parent's priority", 2, (priority) => [...ranked.slice(1), ...family({ priority })]],
  ["a successor's delay", 300, (delay) => succeeding({ delay })],
  ["a successor's priority", 2, (priority) => succeeding({ priority })],
  [
    'a rescheduled delay',
    300,
    (delay) => [
      add('x', { delay: 9_000, deduplication: { id: 'd' } }),
      add('y', { delay, deduplication: { id: 'd', reschedule: true } }),
    ],
  ],
  [
    "a deduplication's ttl",
    longMs,
    (ttl) => [...completing({ deduplication: { id: 'd', ttl } }), add('y', { deduplication: { id: 'd' } })],
  ],
  [
    "a scheduler's offset",
    300,
    (offset) => [upsert('s', { every: 5_000, offset }), upsert('s', { every: 5_000, offset }), ...repeating],
  ],
  [
    "a scheduler's startDate",
    startMs + 12_000,
    (startDate) => [upsert('s', { every: 5_000, startDate }), ...repeating],
  ],
  [
    "a scheduler's endDate",
    startMs + 12_000,
    (endDate) => [upsert('s', { every: 5_000, endDate }), ...repeating],
  ],
  [
    "a template's priority",
    2,
    (priority) => [upsert('s', { every: 5_000 }, { priority }), counts, fetchJob, 5_000, ...ranked, fetchJob],
  ],
  [
    'lockDuration',
    longMs,
    () => [add('x'), fetchJob, queue('remove', 'x'), complete('x')],
    (lockDuration) => (lockDuration === undefined ? {} : { lockDuration }),
  ],
  [
    'limiter.max',
    2,
    () => [queue('rateLimit', longMs), add('w'), fetchJob, queue('removeRateLimitKey'), ...fetching],
    (max) => ({ limiter: { max, duration: longMs } }),
  ],
  [
    'maxDataPoints',
    2,
    () => [...completing({}), 200_000, add('y'), fetchJob, complete('y'), queue('getMetrics', 'completed')],
    (maxDataPoints) => ({ metrics: { maxDataPoints } }),
  ],
  ["a worker's age", 60, () => [...history, ...failing({})], (age) => ({ removeOnFail: { age } })],
  [
    "a worker's count",
    3,
    () => [...history, ...completing({})],
    (count) => ({ removeOnComplete: { count } }),
  ],
  ["a worker's removeOnFail", 2, () => [...history, ...failing({})], (removeOnFail) => ({ removeOnFail })],
]);

const calls = inputsOf('argument', [
  ['limiter.duration', longMs, () => fetching, (duration) => ({ limiter: { max: 2, duration } })],
  ["a worker's name", 7, () => completing({}), (name) => ({ name })],
  ["a job's name", 7, (name) => [queue('add', name, {})]],
  [
    "a job's id",
    2,
    (id) => [
      add(undefined, { deduplication: { id: 'd', ttl: longMs } }),
      queue('addJobLog', id, 'line'),
      queue('updateJobProgress', id, 1),
      queue('getJobState', id),
      queue('getJobLogs', id),
      queue('remove', id),
      queue('getDeduplicationJobId', 'd'),
    ],
  ],
  [
    "a parent's id",
    2,
    (id, prefix) => [
      add(undefined, { delay: 1_000 }),
      ...completing({ parent: { id, queue: `${prefix}:a` } }),
    ],
  ],
  [
    "a deduplication's id",
    7,
    (id) => [
      add('x', { deduplication: { id } }),
      add('y', { deduplication: { id } }),
      queue('getDeduplicationJobId', id),
      queue('removeDeduplicationKey', id),
    ],
  ],
  [
    "a scheduler's id",
    7,
    (id) => [upsert(id, { every: 5_000 }), ...repeating, queue('removeJobScheduler', id)],
  ],
  ["a scheduler's every", 5_000, (every) => [upsert('s', { every }), ...repeating]],
  ['changeDelay', 300, (delay) => [add('x', { delay: 9_000 }), job('x', 'changeDelay', delay), fetchJob]],
  [
    'changePriority',
    2,
    (priority) => [add('x'), job('x', 'changePriority', { priority }), ...ranked, counts, fetchJob],
  ],
  [
    'moveToDelayed',
    startMs + 20_000,
    (time) => [add('x'), fetchJob, job('x', 'moveToDelayed', time, 't'), fetchJob],
  ],
  ['extendLock', longMs, (ms) => [add('x'), fetchJob, job('x', 'extendLock', 't', ms), complete('x')]],
  ['clearLogs', 1, (keep) => [...logging({}), job('x', 'clearLogs', keep), logs, job('x', 'log', 'e')]],
  ['addJobLog', 2, (keep) => [...logging({}), queue('addJobLog', 'x', 'e', keep), logs]],
  [
    "clean's grace",
    60_000,
    (grace) => [...history, queue('clean', grace, 0, 'failed'), queue('clean', grace, 0, 'delayed')],
  ],
  ["clean's limit", 1, (limit) => [...history, queue('clean', 0, limit, 'failed')]],
  ["retryJobs' timestamp", startMs + 12, (timestamp) => [...history, queue('retryJobs', { timestamp })]],
  ["retryJobs' count", 1, (count) => [...history, queue('retryJobs', { count })]],
  ["promoteJobs' count", 1, (count) => [queue('promoteJobs', { count })]],
  [
    'setGlobalConcurrency',
    1,
    (max) => [
      queue('setGlobalConcurrency', max),
      ...fetching,
      queue('isMaxed'),
      queue('getGlobalConcurrency'),
    ],
  ],
  [
    "setGlobalRateLimit's max",
    1,
    (max) => [queue('setGlobalRateLimit', max, longMs), ...fetching, queue('getGlobalRateLimit')],
  ],
  ["setGlobalRateLimit's duration", longMs, (ms) => [queue('setGlobalRateLimit', 1, ms), ...fetching, ttl]],
  ['rateLimit', longMs, (ms) => [queue('rateLimit', ms), ttl]],
  ['getRateLimitTtl', 1, (max) => [queue('rateLimit', longMs), queue('getRateLimitTtl', max)]],
  ['getCountsPerPriority', 2, (priority) => [...ranked, queue('getCountsPerPriority', [priority])]],
  [
    'the start of a range',
    1,
    (start) => [
      ...logging({}),
      add('y'),
      queue('getJobs', ['waiting'], start, -1),
      queue('getJobLogs', 'x', start),
      queue('getMetrics', 'failed', start),
    ],
  ],
  [
    'the end of a range',
    1,
    (end) => [
      ...logging({}),
      add('y'),
      queue('getJobs', ['waiting'], 0, end),
      queue('getJobLogs', 'x', 0, end),
      queue('getJobSchedulers', 0, end),
    ],
  ],
  [
    "getDependencies' count",
    5,
    (count) => [...family({}), job('x', 'getDependencies', { processed: { cursor: '0', count } })],
  ],
]);

export const inputs: readonly Input[] = [...limits, ...options, ...calls];
