// What the producers, the workers and the audit agree on.

export const queueNames = ['work', 'limited'] as const;

export type QueueName = (typeof queueNames)[number];

/** The limit of the queue `limited`. */
export const rateLimit = { max: 2, duration: 1_000 } as const;
export const lockDurationMs = 5_000;
/** How many events a queue keeps when it trims them. */
export const eventsKept = 1_000;

/** A job's data. The jobs of one call of a producer share `unit`, and `size` is their number. */
export type Plan = {
  readonly unit: string;
  readonly size: number;
  readonly children: number;
  /** This many attempts fail before one succeeds. */
  readonly failures: number;
  readonly runMs: number;
};

/** A job's result, or as JSON the message of its failure. */
export type Run = {
  /** The job's `attemptsStarted`, which identifies the claim. */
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

/** Ids are unique only within a queue. */
export function jobName(queue: string, id: string | undefined): string {
  return `${queue}/${id}`;
}
