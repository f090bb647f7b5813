import type { Codec } from './service.ts';
import { BinaryWriter, messageHeadBytes } from './wire/binary-writer.ts';

/**
 * Encoded messages that lie one behind the other, each behind its head, as gRPC sends them. So many messages take one
 * buffer, and are passed on at once. Do not change the bytes.
 */
export class JoinedMessages implements Iterable<Uint8Array> {
  bytes: Uint8Array;
  readonly count: number;
  /** What `append` has added. It follows `bytes` on the wire, and the iterator does not yield it. */
  rest: readonly Uint8Array[] | null = null;

  /** `bytes` come from a BinaryWriter, which has written so many messages with `beginMessage` and `endMessage`. */
  constructor(bytes: Uint8Array, count: number) {
    this.bytes = bytes;
    this.count = count;
  }

  static encode<Message>(codec: Codec<Message>, messages: readonly Message[]): JoinedMessages {
    const writer = new BinaryWriter();
    for (const message of messages) codec.encode(message, writer.beginMessage()).endMessage();
    return new JoinedMessages(writer.finish(), messages.length);
  }

  /** Lengthens the only message by encoded fields, without copying them. Call it at most once. */
  append(fields: readonly Uint8Array[]): this {
    this.rest = fields;
    new DataView(this.bytes.buffer, this.bytes.byteOffset).setUint32(1, this.contentBytes);
    return this;
  }

  /**
   * Lets go of the bytes, which nobody may ask for afterwards. Call it when they are sent: the generators of an idle stream
   * still refer to its last messages.
   */
  release(): void {
    this.bytes = new Uint8Array(0);
    this.rest = null;
  }

  /** The length of all messages without their heads. */
  get contentBytes(): number {
    const restBytes = this.rest?.reduce((sum, { length }) => sum + length, 0) ?? 0;
    return this.bytes.length + restBytes - this.count * messageHeadBytes;
  }

  *[Symbol.iterator](): Generator<Uint8Array, void, undefined> {
    const { buffer, byteOffset, length } = this.bytes;
    const view = new DataView(buffer, byteOffset, length);
    for (let start = messageHeadBytes; start <= length; ) {
      const end = start + view.getUint32(start - 4);
      yield this.bytes.subarray(start, end);
      start = end + messageHeadBytes;
    }
  }
}
