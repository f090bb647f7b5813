import { StoreError, thisMember } from '@quorate/kv';
import { CompactionRequest } from '@quorate/protocol';
import type { MonotonicMs } from '@quorate/raft';
import type { AutoCompactionPolicy } from './options/history-options.ts';
import type { Clock, Logger, Timer } from './ports.ts';
import type { Replica } from './replica.ts';

export type AutoCompactionOptions = {
  readonly policy: AutoCompactionPolicy;
  readonly member: Pick<Replica, 'propose' | 'status'> & {
    readonly store: Pick<Replica['store'], 'revision'>;
  };
  readonly clock: Clock;
  readonly logger: Logger;
};

const hourMs = 3_600_000;
/** The number of samples in each compaction interval. It determines how exactly the age of a revision is known. */
const samplesPerCompaction = 10;
/** The interval of checks in the mode `revision`. */
const revisionIntervalMs = 5 * 60_000;
/** The time limit of a proposal. A later check retries a failed one. */
const proposalTimeoutMs = 10_000;

/**
 * Compacts revisions by age or by number, like etcd. Every member records the age of revisions, and the leader proposes
 * the compaction. So a new leader knows as much as the previous one.
 *
 * By age: a compaction interval is the retention time, but at most an hour. The revision is recorded ten times in each
 * interval. The first compaction comes when the member has run for the retention time, and then one in each interval.
 *
 * @deprecated Give the replica the option `retention`, which also holds across restarts.
 */
export class AutoCompaction {
  readonly #options: AutoCompactionOptions;
  readonly #intervalMs: number;
  /** The recorded revisions within the retention time, the oldest first. */
  readonly #noted: number[] = [];
  #lastCompaction: { readonly atMs: MonotonicMs; readonly revision: number } | null = null;
  readonly #startedMs: MonotonicMs;
  #timer: Timer | null = null;
  #attempt: Promise<void> | null = null;
  readonly #stopping = new AbortController();

  constructor(options: AutoCompactionOptions) {
    this.#options = options;
    this.#startedMs = options.clock.monotonicMs();
    this.#intervalMs =
      options.policy.mode === 'revision'
        ? revisionIntervalMs
        : compactionIntervalMs(options.policy.retentionMs) / samplesPerCompaction;
  }

  /** Called once. */
  start(): void {
    this.#note();
    this.#arm();
  }

  /** Abandons a running proposal. Resolves when nothing runs any more. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#timer?.cancel();
    await this.#attempt;
  }

  #arm(): void {
    this.#timer = this.#options.clock.setTimer(this.#intervalMs, () => {
      this.#arm();
      this.#compactIfDue();
    });
  }

  #compactIfDue(): void {
    const { member } = this.#options;
    const revision = this.#dueRevision();
    this.#note();
    const isNew = revision > 0 && revision !== this.#lastCompaction?.revision;
    if (!isNew || this.#attempt !== null || member.status().role !== 'leader') return;
    this.#attempt = this.#compact(revision).finally(() => {
      this.#attempt = null;
    });
  }

  /** The revision to compact now, or 0 if no compaction is due. */
  #dueRevision(): number {
    const { policy, member, clock } = this.#options;
    if (policy.mode === 'revision') return member.store.revision - policy.revisions;
    const { atMs, waitMs } =
      this.#lastCompaction === null
        ? { atMs: this.#startedMs, waitMs: policy.retentionMs }
        : { atMs: this.#lastCompaction.atMs, waitMs: compactionIntervalMs(policy.retentionMs) };
    return clock.monotonicMs() - atMs < waitMs ? 0 : (this.#noted[0] ?? 0);
  }

  #note(): void {
    const { policy, member } = this.#options;
    if (policy.mode === 'revision') return;
    this.#noted.push(member.store.revision);
    if (this.#noted.length > Math.floor(policy.retentionMs / this.#intervalMs)) this.#noted.shift();
  }

  async #compact(revision: number): Promise<void> {
    const { member, clock, logger } = this.#options;
    const call = {
      deadlineMs: clock.monotonicMs() + proposalTimeoutMs,
      signal: this.#stopping.signal,
      author: thisMember,
    };
    try {
      await member.propose({ $case: 'compaction', compaction: CompactionRequest.create({ revision }) }, call);
      logger.info({ revision }, `compacted revisions before ${revision}, as configured`);
    } catch (error) {
      const isDone = error instanceof StoreError && error.code === 'compacted';
      if (!isDone) {
        logger.warn({ err: error, revision }, 'could not compact old revisions, will try again later');
        return;
      }
    }
    this.#lastCompaction = { atMs: clock.monotonicMs(), revision };
  }
}

function compactionIntervalMs(retentionMs: number): number {
  return Math.min(retentionMs, hourMs);
}
