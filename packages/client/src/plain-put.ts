import { kvService, PutRequest } from '@quorate/protocol';

/** The most bytes for the tags and the lengths of key and value. */
const overheadMaxBytes = 12;

/**
 * A put that sets a value and does nothing else. Many of them travel as one PUT_MANY, so it is encoded only if it travels
 * alone. A class, because it waits for an answer: see `PreparedCall`.
 */
export class PlainPut {
  readonly key: Uint8Array;
  readonly value: Uint8Array;

  /** Returns undefined for any other request. */
  static of(path: string, request: object): PlainPut | undefined {
    if (path !== kvService.methods.put.path) return undefined;
    const { key, value, lease, prevKv, ignoreValue, ignoreLease } = request as PutRequest;
    return lease !== 0n || prevKv || ignoreValue || ignoreLease ? undefined : new PlainPut(key, value);
  }

  /** Copies the bytes, because the caller may fill its arrays again at once. */
  private constructor(key: Uint8Array, value: Uint8Array) {
    this.key = Buffer.from(key);
    this.value = Buffer.from(value);
  }

  /** `encode` returns at most so many bytes. */
  get maxBytes(): number {
    return this.key.length + this.value.length + overheadMaxBytes;
  }

  encode(): Uint8Array {
    return PutRequest.encode(PutRequest.create({ key: this.key, value: this.value })).finish();
  }
}
