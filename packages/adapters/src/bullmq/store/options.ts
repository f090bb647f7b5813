// Converts the options of jobs, schedulers and workers. `NaN` and `null` mean that an option is not given.
import type { KeepJobs, WorkerOptions } from 'bullmq';
import { durationOf, noLimit, optionOf } from './given.ts';

/**
 * Which finished jobs are kept: the newest `count`, for at most `age` seconds. A negative `count` means no limit on
 * their number.
 */
export type Retention = { readonly count?: number; readonly age?: number; readonly limit?: number };

/** BullMQ's `removeOnComplete` or `removeOnFail`. */
export type Keep = boolean | number | KeepJobs | undefined;

/** The options in which `Infinity` means no limit. In all others, it means that the option is not given. */
const limits: ReadonlySet<string> = new Set(
  'attempts age count limit every removeOnComplete removeOnFail keepLogs stackTraceLimit sizeLimit'.split(
    ' ',
  ),
);

/**
 * BullMQ's defaults for a worker. If a program sets an option to `NaN` or `null`, BullMQ keeps that value instead of
 * its default. The backend then uses the default from here.
 */
export const workerDefaults = {
  lockDuration: 30_000,
  maximumRateLimitDelay: 30_000,
  runRetryDelay: 15_000,
  stalledInterval: 30_000,
  maxStalledCount: 1,
  drainDelay: 5,
} as const;

const warned = new Set<string>();

function warnOfNaN(name: string, value: unknown): void {
  if (!Number.isNaN(value) || warned.has(name)) return;
  warned.add(name);
  process.emitWarning(`bullmq: the option ${name} is NaN, so it counts as not given`, 'QuorateWarning');
}

function storedValue(name: string, value: unknown): unknown {
  if (typeof value !== 'number' || Number.isFinite(value)) return value ?? undefined;
  warnOfNaN(name, value);
  return value === Infinity && limits.has(name) ? noLimit : undefined;
}

/**
 * Returns a deep copy of options for storing, because the program may change them before the commit. As with Redis, a
 * number that is given as text stays text.
 */
export function copyOf<Options extends object>(options: Options): Options {
  return JSON.parse(JSON.stringify(options, storedValue)) as Options;
}

/**
 * Replaces `NaN`, `null` and `Infinity` in a worker's options. It changes BullMQ's own object, because BullMQ then
 * derives `lockRenewTime` and its timers from it.
 */
export function correctWorkerOptions(options: Partial<WorkerOptions>): void {
  const { removeOnComplete, removeOnFail, limiter, metrics } = options;
  // Do not warn about a `concurrency` of NaN, because BullMQ itself refuses it.
  for (const group of [{ ...options, concurrency: 1 }, removeOnComplete, removeOnFail, limiter, metrics])
    for (const [name, value] of Object.entries(group ?? {})) warnOfNaN(name, value);
  options.lockDuration = durationOf(options.lockDuration, workerDefaults.lockDuration);
  for (const name of ['maximumRateLimitDelay', 'runRetryDelay'] as const)
    options[name] = optionOf(options[name]) ?? workerDefaults[name];
  // Replace only NaN here, because BullMQ itself refuses other invalid values of these options.
  for (const name of ['stalledInterval', 'maxStalledCount', 'drainDelay'] as const)
    if (Number.isNaN(options[name])) options[name] = workerDefaults[name];
  if (options.stalledInterval === Infinity) options.stalledInterval = durationOf(Infinity, 0);
  if (options.drainDelay === Infinity) options.drainDelay = Math.floor(durationOf(Infinity, 0) / 1_000);
}

/**
 * Combines a job's `removeOnComplete` or `removeOnFail` with the worker's, which applies if the job has none. As with
 * Redis, text counts as `true` in a job's option, and is ignored in a worker's.
 */
export function retentionOf(ofJob: Keep, ofWorker: Keep): Retention {
  const isGiven = ofJob !== undefined && ofJob !== null && !Number.isNaN(ofJob);
  const keep = isGiven ? ofJob : typeof ofWorker !== 'string' && (ofWorker ?? false);
  const given: Partial<Record<keyof Retention, unknown>> =
    typeof keep === 'object' ? keep : { count: typeof keep === 'number' ? keep : keep ? 0 : -1 };
  const [count = noLimit, age = noLimit, limit = -1] = [given.count, given.age, given.limit].map(optionOf);
  return {
    // Turn an infinite count into -1, so that finishing a job need not read the index of the finished jobs.
    count: count === noLimit ? -1 : Math.floor(count),
    ...(Math.abs(age) < noLimit && { age }),
    ...(limit >= 0 && { limit }),
  };
}

/**
 * Returns for how many minutes metrics are kept. 0 turns metrics off. As with Redis, a negative number keeps only the
 * total.
 */
export function metricsMinutesOf(metrics: WorkerOptions['metrics']): number {
  return metrics?.maxDataPoints ? Math.floor(optionOf(metrics.maxDataPoints) ?? 0) || -1 : 0;
}
