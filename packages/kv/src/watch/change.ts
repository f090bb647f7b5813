import { type Event, Event_EventType as EventType, type KeyValue } from '@quorate/protocol';
import { type Key, toBytes } from '../key-range.ts';
import type { RecordHeader } from '../mvcc/record.ts';

/** Finds the state of a key before the change at a revision; null if there is none or if it is compacted. */
export type FindPrevious = (key: Key, revision: number) => KeyValue | null;

const noBytes = new Uint8Array(0);

/** The most bytes of a list of events on the wire. A larger revision is not kept as a list, but read page by page. */
export const listMaxBytes = 16 * 1024;

/** The event of a change as a list, because most watchers get one at a time. */
export type SingleEvent = readonly [Event];

/** One change of one key. Its events are created once and shared by all watchers. Do not change them. */
export class Change {
  readonly key: Key;
  readonly revision: number;
  readonly isDeletion: boolean;
  readonly #header: RecordHeader;
  readonly #value: Uint8Array;
  readonly #findPrevious: FindPrevious;
  #plain: SingleEvent | null = null;
  #full: SingleEvent | null = null;

  constructor(header: RecordHeader, value: Uint8Array, findPrevious: FindPrevious) {
    this.key = header.key;
    this.revision = header.modRevision;
    this.isDeletion = header.version === 0;
    this.#header = header;
    this.#value = this.isDeletion ? noBytes : value;
    this.#findPrevious = findPrevious;
  }

  /** The size of key and value. */
  get bytes(): number {
    return this.key.length + this.#value.length;
  }

  /** Whether the change created the key, so that there is no previous state. */
  get isCreation(): boolean {
    return !this.isDeletion && this.#header.createRevision === this.revision;
  }

  /** The event. With `withPrevious` it includes the key's previous state, if that can still be read. */
  event(withPrevious: boolean): SingleEvent {
    this.#plain ??= [this.#makeEvent()];
    if (!withPrevious || this.isCreation) return this.#plain;
    if (this.#full === null) {
      const previous = this.#findPrevious(this.key, this.revision);
      const prevKv = previous && {
        ...previous,
        key: ownBytes(previous.key),
        value: ownBytes(previous.value),
      };
      this.#full = prevKv === null ? this.#plain : [{ ...this.#plain[0], prevKv }];
    }
    return this.#full;
  }

  #makeEvent(): Event {
    const { key, modRevision, createRevision, version, lease } = this.#header;
    const kv = {
      key: toBytes(key),
      createRevision,
      modRevision,
      version,
      value: ownBytes(this.#value),
      lease,
    };
    return { type: this.isDeletion ? EventType.DELETE : EventType.PUT, kv, prevKv: undefined };
  }
}

/** A record may be a view of its whole command, which an event must not keep in memory while it waits in a list. */
function ownBytes(bytes: Uint8Array): Uint8Array {
  const isView = bytes.length < bytes.buffer.byteLength;
  return isView && bytes.length <= listMaxBytes ? new Uint8Array(bytes) : bytes;
}
