import { nextTick } from 'node:process';
import type { Duplex } from 'node:stream';
import { setImmediate } from 'node:timers';
import { sendQueue } from '../send-queue.ts';
import { type FieldList, HeaderEncoder } from './header-encoder.ts';
import {
  type ErrorCode,
  errorCode,
  frameFlag,
  frameHeadBytes,
  frameType,
  Http2Error,
  payloadMaxBytes,
} from './protocol.ts';

/** What is written in one iteration leaves in parts of this size, and the rest of it at the end of the iteration. */
const slabBytes = 32 * 1024;

/** What leaves at the end of an iteration and is not longer is copied, so that its slab can be used again at once. */
const copyMaxBytes = 4 * 1024;

/** A message of this size is worth a system call of its own. It does not wait for the other work of the event loop's iteration. */
const promptMinBytes = 512;

/** Slabs that no connection uses now. Only a connection that is writing needs one. */
const freeSlabs: Buffer[] = [];
const freeSlabsMax = 64;

/** With this much waiting for a peer that does not read, it gets no answers any more. */
const waitingMaxBytes = 1024 * 1024;

/** Before each message of gRPC: whether it is compressed (1 byte), and its length (4 bytes, big endian). */
export const messageHeadBytes = 5;

/**
 * Writes frames. Those of one iteration of the event loop leave together, in one system call: they are written one behind
 * the other into a slab of memory, so that a frame costs no buffer of its own. After a long message, or the last
 * answer that the peer waits for, they leave earlier. A client's frames leave with the next run of the `SendQueue`.
 */
export class FrameWriter {
  readonly #stream: Duplex;
  readonly #isClient: boolean;
  readonly #encoder = new HeaderEncoder();
  #slab: Buffer | null = null;
  #end = 0;
  #isScheduled = false;
  #isPrompt = false;

  constructor(stream: Duplex, isClient = false) {
    this.#isClient = isClient;
    this.#stream = stream;
  }

  /** The peer reads too slowly, so that data should wait for the stream's event `drain`. */
  get isFull(): boolean {
    return this.#stream.writableNeedDrain;
  }

  /** The peer reads so little that the connection must end. */
  get isOverfull(): boolean {
    return this.#stream.writableLength > waitingMaxBytes;
  }

  /** The peer allows a table of this size for its headers. */
  resizeHeaderTable(bytes: number): void {
    this.#encoder.resize(bytes);
  }

  /** Writes bytes that are no frame. */
  text(text: string): void {
    const slab = this.#reserve(text.length);
    this.#end += slab.write(text, this.#end, 'latin1');
  }

  headers(streamId: number, fields: FieldList, isLast: boolean): void {
    const boundBytes = this.#encoder.boundBytes(fields);
    const flags = isLast ? frameFlag.endStream : 0;
    if (boundBytes > payloadMaxBytes) {
      const block = Buffer.allocUnsafe(boundBytes);
      this.#longHeaders(streamId, flags, block.subarray(0, this.#encoder.encode(fields, block, 0)));
      return;
    }
    const slab = this.#head(frameType.headers, flags | frameFlag.endHeaders, streamId, boundBytes);
    const start = this.#end;
    this.#end = this.#encoder.encode(fields, slab, start);
    // Only now its length is known.
    writeLength(slab, start - frameHeadBytes, this.#end - start);
  }

  /** Writes a part of `bytes`, at most `payloadMaxBytes`. Do not change them afterwards: a long part is not copied. */
  data(streamId: number, bytes: Uint8Array, start: number, end: number, isLast: boolean): void {
    const length = end - start;
    const part = start === 0 && end === bytes.length ? bytes : bytes.subarray(start, end);
    const flags = isLast ? frameFlag.endStream : 0;
    if (length > copyMaxBytes) {
      this.#head(frameType.data, flags, streamId, length, 0);
      this.together(() => {
        this.flush();
        if (this.#stream.writable) this.#stream.write(part);
      });
      return;
    }
    this.#head(frameType.data, flags, streamId, length).set(part, this.#end);
    this.#end += length;
    if (bytes.length >= promptMinBytes) this.flushPromptly();
  }

  /** Runs `work`, and gives the parts that it does not copy to the network together. */
  together(work: () => void): void {
    this.#stream.cork();
    try {
      work();
    } finally {
      this.#stream.uncork();
    }
  }

  /** Writes a whole message of gRPC, whose frame has at most `payloadMaxBytes`. */
  message(streamId: number, message: Uint8Array, isCompressed: boolean, isLast: boolean): void {
    const bytes = messageHeadBytes + message.length;
    const slab = this.#head(frameType.data, isLast ? frameFlag.endStream : 0, streamId, bytes);
    writeMessageHead(slab, this.#end, message.length, isCompressed);
    slab.set(message, this.#end + messageHeadBytes);
    this.#end += bytes;
    if (bytes >= promptMinBytes) this.flushPromptly();
  }

  settings(settings: readonly (readonly [id: number, value: number])[]): void {
    const slab = this.#head(frameType.settings, 0, 0, settings.length * 6);
    for (const [id, value] of settings) {
      this.#end = slab.writeUInt16BE(id, this.#end);
      this.#end = slab.writeUInt32BE(value, this.#end);
    }
  }

  settingsAck(): void {
    this.#checkWaiting();
    this.#head(frameType.settings, frameFlag.ack, 0, 0);
  }

  ping(payload: Buffer, isAck: boolean): void {
    if (isAck) this.#checkWaiting();
    const slab = this.#head(frameType.ping, isAck ? frameFlag.ack : 0, 0, payload.length);
    this.#end += payload.copy(slab, this.#end);
  }

  windowUpdate(streamId: number, bytes: number): void {
    const slab = this.#head(frameType.windowUpdate, 0, streamId, 4);
    this.#end = slab.writeUInt32BE(bytes, this.#end);
  }

  resetStream(streamId: number, code: ErrorCode): void {
    const slab = this.#head(frameType.resetStream, 0, streamId, 4);
    this.#end = slab.writeUInt32BE(code, this.#end);
  }

  goAway(lastStreamId: number, code: ErrorCode): void {
    const slab = this.#head(frameType.goAway, 0, 0, 8);
    this.#end = slab.writeUInt32BE(lastStreamId, this.#end);
    this.#end = slab.writeUInt32BE(code, this.#end);
  }

  /** Gives everything to the stream now, instead of at the end of the iteration. */
  flush(): void {
    const slab = this.#slab;
    if (slab === null) return;
    const written = slab.subarray(0, this.#end);
    this.#slab = null;
    this.#end = 0;
    const isCopied = written.length <= copyMaxBytes;
    // A connection that is closing after its last answer takes no more answers to pings.
    if (this.#stream.writable) this.#stream.write(isCopied ? Buffer.from(written) : written);
    if (isCopied && freeSlabs.length < freeSlabsMax) freeSlabs.push(slab);
  }

  /** Writes a block that may need several frames (RFC 9113, section 6.10). */
  #longHeaders(streamId: number, flags: number, block: Buffer): void {
    for (let start = 0; start < block.length; start += payloadMaxBytes) {
      const part = block.subarray(start, start + payloadMaxBytes);
      const isEnd = start + part.length === block.length;
      const slab = this.#head(
        start === 0 ? frameType.headers : frameType.continuation,
        (start === 0 ? flags : 0) | (isEnd ? frameFlag.endHeaders : 0),
        streamId,
        part.length,
      );
      this.#end += part.copy(slab, this.#end);
    }
  }

  /** Writes the head of a frame, and returns the slab, which has room for the payload, or for less of it. */
  #head(
    type: number,
    flags: number,
    streamId: number,
    payloadBytes: number,
    roomBytes = payloadBytes,
  ): Buffer {
    const slab = this.#reserve(frameHeadBytes + roomBytes);
    const at = this.#end;
    writeLength(slab, at, payloadBytes);
    slab[at + 3] = type;
    slab[at + 4] = flags;
    slab[at + 5] = streamId >>> 24;
    slab[at + 6] = streamId >>> 16;
    slab[at + 7] = streamId >>> 8;
    slab[at + 8] = streamId;
    this.#end = at + frameHeadBytes;
    return slab;
  }

  #reserve(bytes: number): Buffer {
    if (this.#end + bytes > slabBytes) this.flush();
    if (!this.#isScheduled) {
      this.#isScheduled = true;
      if (this.#isClient) sendQueue.addFlush(this.#flushIteration);
      else setImmediate(this.#flushIteration);
    }
    this.#slab ??= freeSlabs.pop() ?? Buffer.allocUnsafeSlow(slabBytes);
    return this.#slab;
  }

  readonly #flushIteration = (): void => {
    this.#isScheduled = false;
    this.flush();
  };

  /** Flushes when the present callback and its promises have ended. */
  flushPromptly(): void {
    if (this.#isPrompt) return;
    this.#isPrompt = true;
    nextTick(() => {
      this.#isPrompt = false;
      this.flush();
    });
  }

  /** A peer that asks and does not read must not fill the memory with answers. */
  #checkWaiting(): void {
    if (this.isOverfull) throw unreadAnswers();
  }
}

export function unreadAnswers(): Http2Error {
  return new Http2Error(errorCode.enhanceYourCalm, 'the peer does not read the answers that it asks for');
}

/** Writes what stands before a message. */
export function writeMessageHead(into: Uint8Array, at: number, length: number, isCompressed: boolean): void {
  into[at] = isCompressed ? 1 : 0;
  into[at + 1] = length >>> 24;
  into[at + 2] = length >>> 16;
  into[at + 3] = length >>> 8;
  into[at + 4] = length;
}

/** Writes the length of a frame, as three bytes. */
function writeLength(into: Uint8Array, at: number, length: number): void {
  into[at] = length >>> 16;
  into[at + 1] = length >>> 8;
  into[at + 2] = length;
}
