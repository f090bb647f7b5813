import type { Codec } from './service.ts';
import { BinaryWriter, messageHeadBytes } from './wire/binary-writer.ts';

/**
 * Encoded messages that lie one behind the other, each behind its head, as gRPC sends them. So many messages take one
 * buffer, and are passed on at once. Do not change the bytes.
 */
export class JoinedMessages implements Iterable<Uint8Array> {
  bytes: Uint8Array;
  readonly count: number;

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

  /**
   * Lets go of the bytes, which nobody may ask for afterwards. Call it when they are sent: the generators of an idle stream
   * still refer to its last messages.
   */
  release(): void {
    this.bytes = new Uint8Array(0);
  }

  /** The length of all messages without their heads. */
  get contentBytes(): number {
    return this.bytes.length - this.count * messageHeadBytes;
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
