import { type Operation, OperationBatch, OperationMethod, PutManyRequest } from '@quorate/protocol';
import { answerMarginMs } from './answer-margin.ts';
import type { OperationAttempt } from './connection.ts';
import type { WaitingOperation } from './waiting-operations.ts';

/**
 * The most operations and bytes of requests in a message. One request may be larger. If all calls of a client were in one
 * message, then client, leader and followers would wait for each other instead of working at the same time.
 */
export const operationsMax = 384;
const requestsMaxBytes = 512 * 1024;

/** An encoded `OperationBatch`, and the ids of the puts in its PUT_MANY. The first one is also the id of that. */
export type EncodedMessage = { readonly bytes: Uint8Array; readonly putIds: readonly number[] };

/** Collects the operations of one message. */
export class OperationMessage {
  readonly #ids: number[] = [];
  readonly #operations: WaitingOperation[] = [];
  #bytes = 0;
  /** The shortest of the message. */
  #timeoutMs = Infinity;
  #session = 0n;
  #firstIncomplete = 0;
  #puts = 0;
  #otherWrites = 0;

  get isEmpty(): boolean {
    return this.#ids.length === 0;
  }

  takes({ attempt }: WaitingOperation): boolean {
    if (this.isEmpty) return true;
    const { session: place, timeoutMs } = attempt;
    const isFull = this.#ids.length >= operationsMax || this.#bytes + lengthOf(attempt) > requestsMaxBytes;
    const isOfOtherSession = place !== null && this.#session !== 0n && place.session !== this.#session;
    // The server gives all operations of a message the same time.
    const hasOtherTime = timeoutMs > 2 * this.#timeoutMs || timeoutMs < this.#timeoutMs / 2;
    return !isFull && !isOfOtherSession && !hasOtherTime;
  }

  add(id: number, operation: WaitingOperation): void {
    const { session: place, timeoutMs, operation: method, plainPut } = operation.attempt;
    this.#ids.push(id);
    this.#operations.push(operation);
    this.#bytes += lengthOf(operation.attempt);
    this.#timeoutMs = Math.min(this.#timeoutMs, timeoutMs);
    if (place !== null) ({ session: this.#session, firstIncomplete: this.#firstIncomplete } = place);
    if (plainPut !== undefined && place !== null && !operation.isApart) this.#puts += 1;
    else if (method !== OperationMethod.RANGE) this.#otherWrites += 1;
  }

  /** Plain puts become one PUT_MANY. Not beside other writes, which they would overtake. */
  encode(responseMaxBytes: number): EncodedMessage {
    const session = this.#session;
    const firstIncomplete = this.#firstIncomplete;
    const joinsPuts = this.#puts > 1 && this.#otherWrites === 0;
    const operations: Operation[] = [];
    const putIds: number[] = [];
    const puts: PutManyRequest = {
      session,
      firstIncomplete,
      keys: [],
      values: [],
      sequences: [],
      nonces: [],
    };
    this.#operations.forEach(({ attempt }, at) => {
      const id = this.#ids[at] as number;
      const { sequence, nonce } = attempt.session ?? { sequence: 0, nonce: 0 };
      const { plainPut } = attempt;
      if (joinsPuts && plainPut !== undefined) {
        putIds.push(id);
        puts.keys.push(plainPut.key);
        puts.values.push(plainPut.value);
        puts.sequences.push(sequence);
        puts.nonces.push(nonce);
      } else {
        operations.push({ id, method: attempt.operation, request: attempt.body, sequence, nonce });
      }
    });
    const [id] = putIds;
    if (id !== undefined) {
      const request = PutManyRequest.encode(puts).finish();
      operations.push({ id, method: OperationMethod.PUT_MANY, request, sequence: 0, nonce: 0 });
    }
    const timeoutMs = Math.max(1, Math.floor(this.#timeoutMs - answerMarginMs(this.#timeoutMs)));
    const batch = { operations, timeoutMs, session, firstIncomplete, responseMaxBytes };
    return { bytes: OperationBatch.encode(batch).finish(), putIds };
  }
}

/** Does not encode a plain put. */
function lengthOf(attempt: OperationAttempt): number {
  return attempt.plainPut?.maxBytes ?? attempt.body.length;
}
