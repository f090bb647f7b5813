import type { KeyValue as WireKeyValue } from '@quorate/protocol';
import { recognizeAcrossCopies } from '@quorate/protocol/internal';
import { decodeText } from '../bytes.ts';

/** The state of a key at one revision. */
export class KeyValue {
  static {
    recognizeAcrossCopies(KeyValue, 'KeyValue');
  }

  /** Never empty. It shares the memory of the whole answer: copy it if you keep it for long. */
  readonly key: Uint8Array;
  /** Empty if the read had `keysOnly`. Shares memory like `key`. */
  readonly value: Uint8Array;
  /** The revision that created the key, after its last deletion. */
  readonly createRevision: number;
  /** The revision of the last change. */
  readonly modRevision: number;
  /** The number of puts since the creation, which is 1. */
  readonly version: number;
  /** The lease that the key is attached to, or 0n. */
  readonly lease: bigint;

  constructor(wire: WireKeyValue) {
    this.key = wire.key;
    this.value = wire.value;
    this.createRevision = wire.createRevision;
    this.modRevision = wire.modRevision;
    this.version = wire.version;
    this.lease = wire.lease;
  }

  /** The key decoded as UTF-8. Invalid bytes become U+FFFD. */
  keyText(): string {
    return decodeText(this.key);
  }

  /** The value decoded as UTF-8. Invalid bytes become U+FFFD. */
  text(): string {
    return decodeText(this.value);
  }

  /** The value parsed as JSON. Throws a SyntaxError if it is not valid JSON. */
  json(): unknown {
    return JSON.parse(this.text());
  }
}
