import { ApiError } from '@quorate/api';
import { ByteQueue } from './byte-queue.ts';

const quote = 0x22;
const backslash = 0x5c;
const opening = new Set([0x7b, 0x5b]);
const closing = new Set([0x7d, 0x5d]);
const space = new Set([0x20, 0x09, 0x0a, 0x0d]);

/**
 * Splits a stream of bytes into JSON objects, which may have white space between them. It only finds where each object
 * ends, and does not check the syntax. It reads each byte once.
 */
export class JsonSplitter {
  readonly #maxBytes: number;
  readonly #held = new ByteQueue();
  /** The number of buffered bytes that have already been scanned. */
  #seen = 0;
  #depth = 0;
  #isInString = false;
  #isEscaped = false;

  constructor(maxBytes: number) {
    this.#maxBytes = maxBytes;
  }

  /** The allocated memory in bytes. */
  get heldBytes(): number {
    return this.#held.roomBytes;
  }

  add(chunk: Buffer): void {
    this.#held.add(chunk);
  }

  /** Returns the next object, or null if it is not complete. Throws an ApiError if it is too large or not an object. */
  take(): string | null {
    const { bytes } = this.#held;
    while (this.#seen < bytes.length) {
      const isEnd = this.#endsWith(bytes[this.#seen] ?? 0);
      this.#seen += 1;
      if (isEnd) {
        if (this.#seen > this.#maxBytes) throw this.#tooLarge();
        const text = bytes.toString('utf8', 0, this.#seen);
        this.#dropSeen();
        return text;
      }
    }
    if (this.#depth === 0) this.#dropSeen(); // White space does not count towards the size.
    if (this.#seen > this.#maxBytes) throw this.#tooLarge();
    return null;
  }

  /** Throws an ApiError if the bytes end in the middle of an object. */
  finish(): void {
    if (this.#depth > 0) {
      throw new ApiError('invalid-argument', 'the requests end in the middle of a JSON object', 'none');
    }
  }

  #dropSeen(): void {
    this.#held.drop(this.#seen);
    this.#seen = 0;
  }

  #tooLarge(): ApiError {
    return new ApiError('resource-exhausted', `a request is larger than ${this.#maxBytes} bytes`, 'none');
  }

  /** Reads one byte, and returns whether an object ends with it. */
  #endsWith(byte: number): boolean {
    if (this.#isInString) {
      this.#isInString = this.#isEscaped || byte !== quote;
      this.#isEscaped = !this.#isEscaped && byte === backslash;
      return false;
    }
    if (this.#depth === 0 && !opening.has(byte) && !space.has(byte)) {
      throw new ApiError('invalid-argument', 'each request should be a JSON object', 'none');
    }
    if (byte === quote) this.#isInString = true;
    else if (opening.has(byte)) this.#depth += 1;
    else if (closing.has(byte)) this.#depth -= 1;
    return this.#depth === 0 && closing.has(byte);
  }
}
