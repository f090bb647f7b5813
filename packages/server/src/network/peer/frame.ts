import { crc32 } from 'node:zlib';
import { WireError } from '@quorate/protocol';

/**
 * The types of frames between members.
 *
 * - `hello` opens a connection, and `hello-reply` answers it.
 * - `batch` has messages of the consensus protocol.
 * - `call` has a request to the peer, and `answer` the response.
 * - `inquiry` asks for the cluster and its members without a `hello`. `inquiry-reply` answers it and ends the
 *   connection.
 * - `ping` asks for a `pong`. They detect hosts that vanish without closing the connection.
 */
export type FrameType =
  | 'hello'
  | 'hello-reply'
  | 'batch'
  | 'ping'
  | 'pong'
  | 'call'
  | 'answer'
  | 'inquiry'
  | 'inquiry-reply';

export type Frame = { readonly type: FrameType; readonly payload: Buffer };

/** Four bytes of length, four of checksum, one of type. DESIGN.md has the diagram. */
export const frameHeaderBytes = 9;

/** The largest payload before the handshake is complete. A Hello with the longest lineage fits. */
export const greetingMaxBytes = 48 * 1024;

/** The largest payload. A batch with one entry of the largest configurable size fits. */
export const payloadMaxBytes = 32 * 1024 * 1024;

const typeNumbers: Readonly<Record<FrameType, number>> = {
  hello: 1,
  'hello-reply': 2,
  batch: 3,
  ping: 4,
  pong: 5,
  call: 6,
  answer: 7,
  inquiry: 8,
  'inquiry-reply': 9,
};
const typesByNumber: readonly (FrameType | undefined)[] = [
  undefined,
  'hello',
  'hello-reply',
  'batch',
  'ping',
  'pong',
  'call',
  'answer',
  'inquiry',
  'inquiry-reply',
];
/** The checksum also covers the frame's type: its initial value is the checksum of the type byte. */
const checksumSeeds: readonly number[] = typesByNumber.map((_, number) => crc32(Buffer.from([number])));

/**
 * Skips `crc32` for an empty payload. On Node.js 22 and 24.0 to 24.14, `crc32` of an empty array without backing memory
 * returns 0, whatever the initial value is.
 */
function checksumOf(typeNumber: number, payload: Uint8Array): number {
  const seed = checksumSeeds[typeNumber] ?? 0;
  return payload.length === 0 ? seed : crc32(payload, seed);
}

/**
 * The received bytes are not a valid frame, or its payload does not match its type. The connection must be closed,
 * because the following bytes cannot be interpreted.
 */
export class MalformedFrame extends Error {
  override readonly name = 'MalformedFrame';
}

/** Decodes a payload, and converts the decoder's errors about invalid input into `MalformedFrame`. */
export function decodePayload<Content>(
  type: FrameType,
  payload: Uint8Array,
  decode: (bytes: Uint8Array) => Content,
): Content {
  // Not a Buffer: parts of the content are views of these bytes, and `slice` of a Buffer does not copy.
  const bytes = new Uint8Array(payload.buffer, payload.byteOffset, payload.length);
  try {
    return decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError || error instanceof RangeError)) throw error;
    throw new MalformedFrame(`a ${type} frame holds no ${type}: ${error.message}`, { cause: error });
  }
}

/** The header of a frame. */
export function encodeHeader(type: FrameType, payload: Uint8Array): Buffer {
  const number = typeNumbers[type];
  const header = Buffer.allocUnsafe(frameHeaderBytes);
  header.writeUInt32BE(payload.length, 0);
  header.writeUInt32BE(checksumOf(number, payload), 4);
  header[8] = number;
  return header;
}

/** A whole frame in one buffer. Use it for small payloads. */
export function encodeFrame(type: FrameType, payload: Uint8Array): Buffer {
  return Buffer.concat([encodeHeader(type, payload), payload]);
}

/**
 * Splits a stream of bytes into frames. A frame that arrives in one chunk is a view of that chunk. A frame that spans
 * several chunks is copied once. Buffers at most one frame and one chunk.
 */
export class FrameReader {
  /** The largest payload that is accepted from now on. */
  payloadMaxBytes: number = greetingMaxBytes;
  #chunks: Buffer[] = [];
  #bufferedBytes = 0;
  /** The size of the current frame with its header, or of a header until the size is known. */
  #neededBytes = frameHeaderBytes;

  /** Adds received bytes, and passes each complete frame to `receive`. Throws `MalformedFrame`. */
  push(chunk: Buffer, receive: (frame: Frame) => void): void {
    this.#chunks.push(chunk);
    this.#bufferedBytes += chunk.length;
    if (this.#bufferedBytes < this.#neededBytes) return;
    const [first] = this.#chunks;
    let rest = this.#chunks.length === 1 && first !== undefined ? first : Buffer.concat(this.#chunks);
    for (;;) {
      this.#neededBytes =
        rest.length < frameHeaderBytes ? frameHeaderBytes : frameHeaderBytes + this.#checkLength(rest);
      if (rest.length < this.#neededBytes) break;
      const frame = decodeFrame(rest.subarray(0, this.#neededBytes));
      rest = rest.subarray(this.#neededBytes);
      receive(frame);
    }
    this.#chunks = rest.length === 0 ? [] : [rest];
    this.#bufferedBytes = rest.length;
  }

  #checkLength(header: Buffer): number {
    const length = header.readUInt32BE(0);
    if (length > this.payloadMaxBytes) {
      throw new MalformedFrame(`a frame claims ${length} bytes, at most ${this.payloadMaxBytes} are allowed`);
    }
    return length;
  }
}

function decodeFrame(bytes: Buffer): Frame {
  const number = bytes[8] ?? 0;
  const type = typesByNumber[number];
  const payload = bytes.subarray(frameHeaderBytes);
  if (type === undefined) throw new MalformedFrame(`a frame has the unknown type ${number}`);
  if (checksumOf(number, payload) !== bytes.readUInt32BE(4)) {
    throw new MalformedFrame(`a ${type} frame of ${payload.length} bytes has a wrong checksum`);
  }
  return { type, payload };
}
