import assert from 'node:assert/strict';
import type { Message } from '@quorate/raft';
import type { HistoryClaim, StampedMessage } from '@quorate/replica';
import { encodeHeader } from './frame.ts';
import { encodeBatch } from './message-codec.ts';

/** A frame of the type `batch`. Its bytes are shared between connections, and must not be modified. */
export type EncodedBatch = { readonly header: Uint8Array; readonly payload: Uint8Array };

/**
 * Encodes the batches of a member for all its peers, and caches the last batch. A leader usually sends the same entries
 * to each follower in turn, so the entries are copied and checksummed only once.
 */
export class BatchEncoder {
  readonly #payloadMaxBytes: number;
  #last: {
    readonly messages: readonly Message[];
    readonly known: HistoryClaim | undefined;
    readonly encoded: EncodedBatch;
  } | null = null;

  constructor(payloadMaxBytes: number) {
    this.#payloadMaxBytes = payloadMaxBytes;
  }

  encode(messages: readonly Message[], known?: HistoryClaim): EncodedBatch {
    const last = this.#last;
    const isSame =
      last?.messages.length === messages.length &&
      last.known === known &&
      last.messages.every((each, at) => isSameAppend(each, messages[at]));
    if (isSame) return last.encoded;
    const payload = encodeBatch(messages, known);
    assert(
      payload.length <= this.#payloadMaxBytes,
      'a batch fits into a frame, because requests are limited',
    );
    const encoded = { header: encodeHeader('batch', payload), payload };
    this.#last = { messages, known, encoded };
    return encoded;
  }
}

/** Whether two appends encode to the same bytes. Sender and receiver do not matter: the connection implies them. */
function isSameAppend(one: StampedMessage, other: StampedMessage | undefined): boolean {
  return (
    one.type === 'append-request' &&
    other?.type === 'append-request' &&
    one.term === other.term &&
    one.previousIndex === other.previousIndex &&
    one.previousTerm === other.previousTerm &&
    one.commit === other.commit &&
    one.history === other.history &&
    one.receiverCommit === other.receiverCommit &&
    one.entries.length === other.entries.length &&
    one.entries.every((entry, at) => entry === other.entries[at])
  );
}
