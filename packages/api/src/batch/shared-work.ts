import assert from 'node:assert/strict';
import { type CommandBody, type CommandResponse, StoreError, takesSpace } from '@quorate/kv';
import {
  AlarmType,
  type BatchedWrite,
  type RangeRequest,
  sharedEntryMaxBytes,
  type TxnRequest,
} from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import type { Batch } from '../calls/call-context.ts';
import { isRefusal } from '../catch-up.ts';
import { keysOf } from '../kv/kv-reads.ts';
import type { Member } from '../member.ts';
import { shareStages } from '../slow/share-stages.ts';

/**
 * An upper bound for the bytes that a command adds to its writes, and for the bytes that each write adds to its key,
 * its value and its user's name.
 */
const overheadBytes = 100;

type LightWrite = Extract<CommandBody, { readonly $case: 'put' | 'deleteRange' | 'txn' }>;
type Waiting = PromiseWithResolvers<CommandResponse> & { readonly call: Call; readonly body: LightWrite };

/**
 * The work that the operations of one message share: one log entry for their light writes (see `isLight`), and one read
 * index for their reads.
 */
export class SharedWork implements Batch {
  /** The ranges that the linearizable reads cover. Must be complete before the first read begins. */
  reads: RangeRequest[] | 'everything' = [];
  readonly #member: Member;
  readonly #entryMaxBytes: number;
  #writes: Waiting[] = [];
  #bytes = 0;
  /** Whether the buffered writes have consecutive sequence numbers, and the number that would follow. */
  #isConsecutive = true;
  #nextSequence = 0;
  #linearized: Promise<void> | null = null;

  /** An entry of several writes stays below `requestMaxBytes`, so that it is not refused for its size. */
  constructor(member: Member, requestMaxBytes: number) {
    this.#member = member;
    this.#entryMaxBytes = Math.min(sharedEntryMaxBytes, requestMaxBytes - overheadBytes);
  }

  /** A light write is buffered until `flush`. */
  propose(body: CommandBody, call: Call): Promise<CommandResponse> {
    if (!isLight(body)) return this.#member.propose(body, call);
    if (!this.#mayShare(body, call)) {
      this.flush(); // Light writes keep their order.
      return this.#member.propose(body, call);
    }
    const bytes = contentBytesOf(body) + overheadBytes + Buffer.byteLength(call.author?.user ?? '');
    if (this.#bytes + bytes > this.#entryMaxBytes || this.#mayWaitInCircle(call)) this.flush();
    const { promise, resolve, reject } = Promise.withResolvers<CommandResponse>();
    this.#writes.push({ promise, resolve, reject, call, body });
    this.#bytes += bytes;
    const sequence = call.session?.sequence ?? 0;
    this.#isConsecutive =
      this.#writes.length === 1 || (this.#isConsecutive && sequence === this.#nextSequence);
    this.#nextSequence = sequence + 1;
    return promise;
  }

  linearize(call: Call): Promise<void> {
    const { reads } = this;
    return (this.#linearized ??= this.#member.linearize(
      call,
      reads === 'everything' ? reads : () => reads.flatMap(keysOf),
    ));
  }

  /** Proposes the buffered writes. */
  flush(): void {
    const waiting = this.#writes;
    this.#writes = [];
    this.#bytes = 0;
    const [first] = waiting;
    if (first === undefined) return;
    if (waiting.length === 1) this.#member.propose(first.body, first.call).then(first.resolve, first.reject);
    else
      this.#proposeTogether(waiting, first.call).catch((error: unknown) =>
        waiting.forEach(({ reject }) => reject(error)),
      );
  }

  /**
   * Whether adding this write to the entry could deadlock. An entry waits for the predecessors of all its writes. If
   * their sequence numbers have a gap, the missing write may be such a predecessor, and itself wait for the entry.
   */
  #mayWaitInCircle({ session }: Call): boolean {
    if (session?.predecessors === undefined) return false;
    return !this.#isConsecutive || session.sequence !== this.#nextSequence;
  }

  async #proposeTogether(waiting: readonly Waiting[], first: Call): Promise<void> {
    const { deadlineMs, signal, caller, author } = first;
    const writes = waiting.map(
      ({ body, call }): BatchedWrite => ({ operation: body, session: call.session, author }),
    );
    const body = { $case: 'writeBatch', writeBatch: { writes, isAcknowledged: false } } as const;
    const response = await this.#member.propose(body, {
      deadlineMs,
      author,
      ...(signal && { signal }),
      ...(caller && { caller }),
      ...shareStages(waiting),
    });
    assert(response.$case === 'writeBatch', 'a command is answered in kind');
    waiting.forEach(({ resolve, reject }, index) => {
      const outcome = response.outcomes[index];
      assert(outcome !== undefined, 'each write of a batch has an outcome');
      if (outcome.ok) resolve(outcome.response);
      else reject(outcome.error);
    });
  }

  /**
   * Whether the write may share an entry. Throws if the write is invalid. A write that its user is not permitted to
   * make is proposed alone, so that the member catches up before it refuses the write. A write during the NOSPACE alarm
   * is also proposed alone, because it waits if a compaction may end the alarm, and must fit its part of the reserve.
   */
  #mayShare(body: LightWrite, { author }: Call): boolean {
    try {
      const { store } = this.#member;
      store.validate(body, author);
      const alarms = store.alarms();
      return (
        alarms.length === 0 || !takesSpace(body) || alarms.every(({ alarm }) => alarm !== AlarmType.NOSPACE)
      );
    } catch (error) {
      if (isRefusal(error) || (error instanceof StoreError && error.code === 'no-space')) return false;
      throw error;
    }
  }
}

/** Whether the command touches one key and returns no data but a number. */
function isLight(body: CommandBody): body is LightWrite {
  if (body.$case === 'put') return !body.put.prevKv;
  if (body.$case === 'txn') return incrementedKey(body.txn) !== null;
  return body.$case === 'deleteRange' && body.deleteRange.rangeEnd.length === 0 && !body.deleteRange.prevKv;
}

/** An upper bound for the bytes of the numbers in an increment, and of the transaction around it. */
const incrementBytes = 80;

function contentBytesOf(body: LightWrite): number {
  if (body.$case === 'txn') return (incrementedKey(body.txn)?.length ?? 0) + incrementBytes;
  return body.$case === 'put' ? body.put.key.length + body.put.value.length : body.deleteRange.key.length;
}

/** Null unless the transaction is one increment and nothing else. */
function incrementedKey({ compare, success, failure, turn }: TxnRequest): Uint8Array | null {
  if (turn !== undefined) return null;
  const only =
    compare.length + failure.length === 0 && success.length === 1 ? success[0]?.request : undefined;
  return only?.$case === 'requestIncrement' ? only.requestIncrement.key : null;
}
