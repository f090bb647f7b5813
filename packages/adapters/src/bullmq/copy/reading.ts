import type { State } from '../store/layout.ts';
import type { RedisQueue } from './redis-queue.ts';

/** A key of the layout, with its value. */
export type Entry = {
  readonly key: string;
  readonly value: string;
  readonly ttlSeconds?: number | undefined;
  /** Time alone changes or removes this entry, so it does not show whether the source has changed. */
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
  /** The queues that unfinished flows reach, each with the id of one job of such a flow. */
  readonly flowQueues = new Map<string, string>();

  constructor(source: RedisQueue, names: readonly string[]) {
    this.source = source;
    this.names = names.toSorted((a, b) => b.length - a.length);
  }

  /** `subject` is a part of the queue, such as `job 17`. */
  refuse(subject: string, problem: string): void {
    this.problems.push(`${this.source.keys.name}, ${subject}: ${problem}`);
  }

  /** Makes the entries of a subject. If that throws, as beyond a limit, it notes the problem instead. */
  convert(subject: string, entriesOf: () => Entry[]): Entry[] {
    try {
      return entriesOf();
    } catch (error) {
      this.refuse(subject, error instanceof Error ? error.message : String(error));
      return [];
    }
  }
}
