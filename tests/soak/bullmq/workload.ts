// What the producers, the workers and the audit agree on.

/** Their jobs are small, so the worker of release 2.0.0 takes them too. */
export const smallQueueNames = ['work', 'limited'] as const;
/** `busy` has the children of large flows and the jobs with long logs. `reports` has those flows' parents and the awaited jobs. */
export const workedQueueNames = [...smallQueueNames, 'busy', 'reports'] as const;
/** `backlog` has no workers. */
export const queueNames = [...workedQueueNames, 'backlog'] as const;

export type SmallQueueName = (typeof smallQueueNames)[number];
export type QueueName = (typeof queueNames)[number];

/** The commit of release 2.0.0. */
export const oldRelease = '163389ee';
export const largeFlowChildren = 300;
export const longLogLines = 2_000;
/** The computing worker blocks its event loop this long for each job. */
export const computingMs = 3_000;
/** Its two jobs can block it for twice that time in a row, and a renewal needs two round trips after that. */
export const computingLockDurationMs = 7.5 * computingMs;

/** The limit of the queue `limited`. */
export const rateLimit = { max: 2, duration: 1_000 } as const;
export const lockDurationMs = 5_000;
/**
 * How many events a queue keeps when it trims them. They must outlast the longest pause, because a worker finds out
 * from them whether its commit took effect, and `waitUntilFinished` needs them.
 */
export const eventsKept: Readonly<Record<QueueName, number>> = {
  work: 1_000,
  limited: 1_000,
  busy: 15_000,
  reports: 2_000,
  backlog: 1_000,
};

/** A job's data. The jobs of one call of a producer share `unit`, and `size` is their number. */
export type Plan = {
  readonly unit: string;
  readonly size: number;
  readonly children: number;
  /** This many attempts fail before one succeeds. */
  readonly failures: number;
  readonly runMs: number;
  readonly logLines?: number;
};

/** A job's result, or as JSON the message of its failure. */
export type Run = {
  /** The job's `attemptsStarted`, which identifies the run. */
  readonly start: number;
  /** The number of children whose result or failure the processor could read. */
  readonly children: number;
};

export const schedulerIntervalMs = 2_000;

/**
 * Producers upsert `renewed` again and again, as a service does at each start. That would revive a stopped scheduler,
 * so the others are upserted only once. A retry asks for the next job a second time.
 */
export const schedulers = {
  interval: { repeat: { every: schedulerIntervalMs }, failures: 1 },
  pattern: { repeat: { pattern: `*/${schedulerIntervalMs / 1_000} * * * * *` }, failures: 0 },
  renewed: { repeat: { every: schedulerIntervalMs }, failures: 0 },
} as const;

export type SchedulerName = keyof typeof schedulers;

// The keys of an object literal are those of its type.
export const schedulerNames = Object.keys(schedulers) as readonly SchedulerName[];

/** `start` identifies the run, because a job that has stalled writes its log again. */
export function logLine(start: number, line: number): string {
  return `start ${start}, line ${line}`;
}

/** A process's name is the title of its post and a number. Its workers have the same name. */
export function titleOf(process: string): string {
  return process.replace(/-\d+$/, '');
}

/** Ids are unique only within a queue. */
export function jobName(queue: string, id: string | undefined): string {
  return `${queue}/${id}`;
}
