import { type CommandBody, type CommandResponse, encodeCommand } from '@quorate/kv';
import {
  type Input,
  type Message,
  type MonotonicMs,
  type Output,
  type RaftCore,
  toLogIndex,
} from '@quorate/raft';
import type { Call } from '../call.ts';
import { PendingReads, type ReadOwner } from './pending-reads.ts';
import { PendingWrites, type WriteRetries } from './pending-writes.ts';
import { ReplicaError } from '../replica-error.ts';
import type { ReplicaLimits, ReplicaOptions } from '../options/replica-options.ts';

/** For the question whether writes or reads are delayed. */
const anyWrite: Input = { type: 'propose', proposals: [] };
const anyRead: Input = { type: 'read', id: 0 };

/** A simulation cuts batches of proposals at a smaller size than 1 MiB, so that it needs only a few writes for that. */
export type SimulatedLimits = ReplicaLimits & { readonly proposalBatchMaxBytes?: number | undefined };

/** An encoded write. */
export type LoggedRequest = { readonly sequence: number; readonly data: Uint8Array };

/**
 * The writes and reads of this member's clients before they reach the core. It numbers and limits them, and passes them
 * to the core in batches while there is a leader. After a refusal it waits for the next tick.
 */
export class ClientRequests {
  readonly writes: PendingWrites;
  readonly reads: PendingReads;
  readonly #options: Pick<ReplicaOptions, 'memberId' | 'store' | 'clock' | 'limits'>;
  #nextSequence: number;
  /** Set after a refused proposal: wait for a tick before trying again. */
  #holdProposals = false;
  /** The same for reads. */
  #holdReads = false;

  constructor(options: ReplicaOptions) {
    this.#options = options;
    // Random, so that it differs from the numbers of earlier runs: their proposals may still be applied in this one,
    // and must not answer a new request.
    this.#nextSequence = options.random.integer(2 ** 31) * 2 ** 21 + 1;
    const { pendingProposalsMax: maxCount, pendingProposalsMaxBytes: maxBytes } = options.limits;
    const batchMaxBytes = (options.limits as SimulatedLimits).proposalBatchMaxBytes;
    this.writes = new PendingWrites({ maxCount, maxBytes, batchMaxBytes }, options.clock);
    const retryMs = options.raft.electionTimeoutTicks * options.tickMs * 0.5;
    this.reads = new PendingReads({ maxCount: options.limits.pendingReadsMax, retryMs });
  }

  /** A unique number for a proposal. */
  nextId(): number {
    return this.#nextSequence++;
  }

  /** Rejects with `request-too-large`. */
  encode(
    body: CommandBody,
    { session, author }: Pick<Call, 'session' | 'author'>,
    dateMs?: number,
  ): LoggedRequest {
    const { memberId: member, limits } = this.#options;
    const sequence = this.nextId();
    const data = encodeCommand({ requestId: { member, sequence }, body, session, author, dateMs });
    if (data.length > limits.requestMaxBytes) {
      throw new ReplicaError(
        'request-too-large',
        `the request takes ${data.length} bytes, the limit is ${limits.requestMaxBytes}`,
      );
    }
    return { sequence, data };
  }

  /**
   * Resolves with the response of the state machine, whose variable part has about `answerBytes` bytes. Rejects with a
   * StoreError or a ReplicaError.
   */
  write(
    { sequence, data }: LoggedRequest,
    call: Call,
    retries: WriteRetries,
    answerBytes: number,
  ): Promise<CommandResponse> {
    return this.writes.add(sequence, data, call, retries, answerBytes);
  }

  /**
   * Resolves when the state machine has every write that was acknowledged before this call. Rejects with a
   * ReplicaError.
   */
  read(call: Call, owner: ReadOwner): Promise<void> {
    return this.reads.add(call, owner);
  }

  /**
   * The waiting inputs that the core can take now. The caller must step the core with each one before it takes the
   * next. An input of a kind that `isDelayed` is not taken yet.
   */
  *inputs(
    core: Pick<RaftCore, 'leader' | 'term'>,
    isDelayed: (input: Input) => boolean,
  ): Generator<Input, void, undefined> {
    while (this.writes.hasWaiting && !this.#holdProposals && core.leader !== null && !isDelayed(anyWrite)) {
      yield { type: 'propose', proposals: this.writes.takeBatch(core.term) };
    }
    if (core.leader === null || this.#holdReads || !this.reads.hasUnasked || isDelayed(anyRead)) return;
    const id = this.reads.nextBatch(this.#options.clock.monotonicMs());
    if (id !== null) yield { type: 'read', id };
  }

  /** Handles the results for clients after a step of the core. */
  stepped({ proposalsRefused, readsReady, readsRefused }: Output): void {
    if (proposalsRefused.length + readsReady.length + readsRefused.length === 0) return;
    for (const { id, reason } of proposalsRefused) {
      this.writes.refuse(id, reason);
      this.#holdProposals = true;
    }
    for (const { id, index } of readsReady) {
      this.reads.ready(id, index, toLogIndex(this.#options.store.appliedIndex));
    }
    for (const { id } of readsRefused) {
      this.reads.refused(id);
      this.#holdReads = true;
    }
  }

  /** Called for messages that were not sent. Their writes are in no log, so they are tried again, and so are reads. */
  dropped(messages: readonly Message[]): void {
    for (const message of messages) {
      if (message.type === 'forwarded-proposals') {
        for (const { id } of message.proposals) this.writes.refuse(id, 'no-leader');
        this.#holdProposals = true;
      } else if (message.type === 'forwarded-read') {
        this.reads.requestLost();
        this.#holdReads = true;
      }
    }
  }

  /** Called when the leader has changed, so that delayed requests are tried again at once. */
  leaderChanged(): void {
    this.#holdProposals = false;
    this.#holdReads = false;
  }

  /** Tries delayed requests again, and answers those whose deadline has passed. */
  tick(nowMs: MonotonicMs, isLeaderKnown: boolean): void {
    this.#holdProposals = false;
    this.#holdReads = false;
    this.writes.expire(nowMs);
    this.reads.expire(nowMs, isLeaderKnown);
  }
}
