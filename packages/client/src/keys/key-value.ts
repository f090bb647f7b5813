import { Buffer, isUtf8 } from 'node:buffer';
import type { KeyValue as WireKeyValue } from '@quorate/protocol';
import { recognizeAcrossCopies } from '@quorate/protocol/runtime';
import { decodeText } from '../bytes.ts';
import { printAs, toPrintable } from './printing.ts';

/**
 * The JSON form of an entry, as `JSON.stringify` and its replacer see it. `lease` is a decimal string, because JSON has
 * no bigint.
 */
export type KeyValueJson = {
  readonly key: Uint8Array;
  readonly value: Uint8Array;
  readonly createRevision: number;
  readonly modRevision: number;
  readonly version: number;
  readonly lease: string;
  /** The key as text, or null if it is not UTF-8. */
  readonly keyText: string | null;
  /** The value as text, or null if it is not UTF-8. */
  readonly text: string | null;
};

const noValue = Buffer.alloc(0);

/** The state of a key at one revision. The keys and values that a client returns are Buffers. */
export class KeyValue {
  static {
    recognizeAcrossCopies(KeyValue, 'KeyValue');
    printAs(KeyValue.prototype, 'KeyValue', (entry) =>
      Object.assign({}, entry, { key: toPrintable(entry.key), value: toPrintable(entry.value) }),
    );
  }

  /**
   * The key, which is never empty. It is a view into the buffer of the whole response, so copy it if you keep it for
   * long.
   */
  readonly key: Uint8Array;
  /**
   * The value, or no bytes if the read had `keysOnly`. Like `key`, it is a view into the buffer of the whole response.
   */
  readonly value: Uint8Array;
  /** The revision at which the key was created. If the key was deleted and put again, the latest creation counts. */
  readonly createRevision: number;
  /** The revision of the last change. */
  readonly modRevision: number;
  /** The number of puts since the key was created. A new key has version 1. */
  readonly version: number;
  /** The lease that the key is attached to, or 0n. */
  readonly lease: bigint;

  constructor(wire: WireKeyValue) {
    this.key = wire.key;
    // Protobuf omits an empty value, so the decoder gives no Buffer for it. Use a shared empty Buffer, so that every
    // value is a Buffer.
    this.value = wire.value.length === 0 ? noValue : wire.value;
    this.createRevision = wire.createRevision;
    this.modRevision = wire.modRevision;
    this.version = wire.version;
    this.lease = wire.lease;
  }

  /** An alias of `modRevision`, with the name that write results and typed entries use. Pass it as `ifRevision`. */
  get revision(): number {
    return this.modRevision;
  }

  /** Lets a program assign its own `revision` property to an entry. Without a setter, that assignment would throw. */
  set revision(value: number) {
    Object.defineProperty(this, 'revision', { value, writable: true, enumerable: true, configurable: true });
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

  /** For `JSON.stringify`. Key and value stay bytes, because a program's replacer may encode them. */
  toJSON(): KeyValueJson {
    const { key, value, createRevision, modRevision, version } = this;
    const [keyText, text] = [isUtf8(key) ? this.keyText() : null, isUtf8(value) ? this.text() : null];
    return { key, value, createRevision, modRevision, version, lease: String(this.lease), keyText, text };
  }
}
