import type { Message } from '@quorate/raft';

/** The limits of the queue to one peer. */
export type SendQueueLimits = {
  /** The most messages in each lane. */
  readonly messagesMax: number;
  /** The most bytes of entries and proposals. An empty lane accepts one larger message. */
  readonly bytesMax: number;
};

/**
 * The messages that wait to be sent to one peer, in two lanes. Messages with entries or proposals are bulk. All others
 * are urgent and are sent first, because a heartbeat that waits behind megabytes of entries would cause an election.
 * Raft allows messages in any order.
 */
export class SendQueue {
  #urgent: Message[] = [];
  #bulk: { readonly message: Message; readonly bytes: number }[] = [];
  /** The position of the first bulk message that was not taken yet. */
  #bulkStart = 0;
  #bulkBytes = 0;
  readonly #limits: SendQueueLimits;

  constructor(limits: SendQueueLimits) {
    this.#limits = limits;
  }

  get isEmpty(): boolean {
    return this.#urgent.length === 0 && this.#bulkStart === this.#bulk.length;
  }

  /** Adds a message. Returns false, and drops it, if the lane is full. */
  add(message: Message): boolean {
    const bytes = bulkBytesOf(message);
    if (bytes === null) {
      if (this.#urgent.length >= this.#limits.messagesMax) return false;
      this.#urgent.push(message);
      return true;
    }
    const waiting = this.#bulk.length - this.#bulkStart;
    if (waiting >= this.#limits.messagesMax) return false;
    if (waiting > 0 && this.#bulkBytes + bytes > this.#limits.bytesMax) return false;
    this.#bulk.push({ message, bytes });
    this.#bulkBytes += bytes;
    return true;
  }

  /**
   * Takes all urgent messages, and then up to `bulkBytesMax` bytes of bulk messages. Takes at least one bulk message if
   * `bulkBytesMax` is not 0.
   */
  take(bulkBytesMax: number): readonly Message[] {
    const messages = this.#urgent;
    this.#urgent = [];
    let bytes = 0;
    while (bytes < bulkBytesMax) {
      const next = this.#bulk[this.#bulkStart];
      if (next === undefined || (bytes > 0 && bytes + next.bytes > bulkBytesMax)) break;
      messages.push(next.message);
      bytes += next.bytes;
      this.#bulkStart += 1;
      this.#bulkBytes -= next.bytes;
    }
    if (this.#bulkStart === this.#bulk.length || this.#bulkStart >= this.#limits.messagesMax) {
      this.#bulk = this.#bulk.slice(this.#bulkStart);
      this.#bulkStart = 0;
    }
    return messages;
  }

  /** Drops all messages. Returns whether there were any. */
  clear(): boolean {
    const lost = !this.isEmpty;
    this.#urgent = [];
    this.#bulk = [];
    this.#bulkStart = 0;
    this.#bulkBytes = 0;
    return lost;
  }
}

/** Upper bounds for the encoded size of an entry and of a message, without data. */
const entryOverheadBytes = 16;
const messageOverheadBytes = 48;

/** The approximate size of a bulk message. Null if the message is urgent. */
function bulkBytesOf(message: Message): number | null {
  if (message.type === 'append-request') {
    let bytes = messageOverheadBytes;
    for (const entry of message.entries) {
      bytes += entryOverheadBytes + (entry.kind === 'command' ? entry.data.length : messageOverheadBytes);
    }
    return bytes;
  }
  if (message.type === 'forwarded-proposals') {
    let bytes = messageOverheadBytes;
    for (const proposal of message.proposals) bytes += entryOverheadBytes + proposal.data.length;
    return bytes;
  }
  return null;
}
