import type { State } from '../store/layout.ts';
import type { RedisQueue } from './redis-queue.ts';

/** A key and value to write to Quorate. */
export type Entry = {
  readonly key: string;
  readonly value: string;
  readonly ttlSeconds?: number | undefined;
  /**
   * True if the entry expires, as a rate limit's window does. It is left out of the digest, because it changes even if
   * nobody writes to Redis.
   */
  readonly isTimed?: boolean;
};

/** One pass over one queue on Redis, and what it has found so far. */
export class Reading {
  readonly source: RedisQueue;
  /** The qualified names of all queues of the copy, the longest first. */
  readonly names: readonly string[];
  readonly problems: string[] = [];
  readonly counts: Record<Exclude<State, 'active'>, number> = {
    waiting: 0,
    prioritized: 0,
    delayed: 0,
    'waiting-children': 0,
    completed: 0,
    failed: 0,
  };
  readonly requeued: string[] = [];
  readonly withoutData: string[] = [];
  jobs = 0;
  schedulers = 0;
  /**
   * The queues that have a parent or child of this queue's unfinished flows. Each has the id of one such job, for the
   * error message.
   */
  readonly flowQueues = new Map<string, string>();

  constructor(source: RedisQueue, names: readonly string[]) {
    this.source = source;
    this.names = names.toSorted((a, b) => b.length - a.length);
  }

  /** Notes a problem that prevents the copy. `subject` is the affected part of the queue, such as `job 17`. */
  refuse(subject: string, problem: string): void {
    this.problems.push(`${this.source.keys.name}, ${subject}: ${problem}`);
  }

  /**
   * Returns the result of `entriesOf`. If that throws, as for a job above a size limit, notes the problem and returns
   * no entries.
   */
  convert(subject: string, entriesOf: () => Entry[]): Entry[] {
    try {
      return entriesOf();
    } catch (error) {
      this.refuse(subject, error instanceof Error ? error.message : String(error));
      return [];
    }
  }
}
