import { BinaryWriter, PutManyRequest } from '@quorate/protocol/internal';
import type { PutResult } from './put-result.ts';
import { operationsMax, requestsMaxBytes } from '../transport/operation-message.ts';
import type { TimeLimit } from './prepared-call.ts';
import type { WritePlace } from './write-sessions.ts';

/** The tags of the fields `keys` and `values` of a PutManyRequest. */
const keyTag = 26;
const valueTag = 34;

/** A class, because it waits for an answer: see `PreparedCall`. */
export class BatchedPut implements TimeLimit {
  readonly place: WritePlace;
  readonly deadlineMs: number;
  readonly timeoutMs: number;
  readonly resolve: (result: PutResult | Promise<PutResult>) => void;

  constructor(place: WritePlace, { deadlineMs, timeoutMs }: TimeLimit, resolve: BatchedPut['resolve']) {
    this.place = place;
    this.deadlineMs = deadlineMs;
    this.timeoutMs = timeoutMs;
    this.resolve = resolve;
  }
}

/** The puts of one PUT_MANY. Keys and values are encoded at once, so a caller may fill its arrays again. */
export class PutBatch {
  readonly puts: BatchedPut[] = [];
  readonly #writer = new BinaryWriter();
  #deadlineMs = Infinity;

  /** The earliest of all puts. */
  get deadlineMs(): number {
    return this.#deadlineMs;
  }

  get isFull(): boolean {
    return this.puts.length >= operationsMax;
  }

  /** Whether a put fits, is of the same session, and has a similar deadline, because the server gives all the same time. */
  takes(bytes: number, place: WritePlace, { deadlineMs, timeoutMs }: TimeLimit): boolean {
    const first = this.puts[0];
    if (first === undefined) return true;
    if (this.#writer.length + bytes > requestsMaxBytes) return false;
    const toleranceMs = Math.min(timeoutMs, first.timeoutMs) / 4;
    return place.session === first.place.session && Math.abs(deadlineMs - first.deadlineMs) <= toleranceMs;
  }

  add(key: Uint8Array, value: Uint8Array, put: BatchedPut): void {
    this.#writer.uint32(keyTag).bytes(key).uint32(valueTag).bytes(value);
    this.puts.push(put);
    this.#deadlineMs = Math.min(this.#deadlineMs, put.deadlineMs);
  }

  /** Returns the encoded PutManyRequest. Called once, after the last put. */
  finish(): Uint8Array {
    const rest = PutManyRequest.create({
      ...this.puts[0]?.place.stamp(),
      sequences: this.puts.map(({ place }) => place.sequence),
      nonces: this.puts.map(({ place }) => place.nonce),
    });
    return PutManyRequest.encode(rest, this.#writer).finish();
  }
}
