import { type Event, Event_EventType as EventType, type KeyValue } from '@quorate/protocol';
import { type Key, toBytes } from '../key-range.ts';
import type { RecordHeader } from '../mvcc/record.ts';

/** Finds the state of a key before the change at a revision; null if there is none or if it is compacted. */
export type FindPrevious = (key: Key, revision: number) => KeyValue | null;

const noBytes = new Uint8Array(0);

/** The event of a change as a list, because most watchers get one at a time. */
export type SingleEvent = readonly [Event];

/** One change of one key. Its events are created once and shared by all watchers. Do not change them. */
export class Change {
  readonly key: Key;
  readonly revision: number;
  readonly isDeletion: boolean;
  readonly #plain: SingleEvent;
  readonly #findPrevious: FindPrevious;
  #full: SingleEvent | null = null;

  constructor(header: RecordHeader, value: Uint8Array, findPrevious: FindPrevious) {
    const { key, modRevision, createRevision, version, lease } = header;
    this.key = key;
    this.revision = modRevision;
    this.isDeletion = version === 0;
    this.#findPrevious = findPrevious;
    const kv = {
      key: toBytes(key),
      createRevision,
      modRevision,
      version,
      value: this.isDeletion ? noBytes : value,
      lease,
    };
    this.#plain = [{ type: this.isDeletion ? EventType.DELETE : EventType.PUT, kv, prevKv: undefined }];
  }

  /** The size of key and value. */
  get bytes(): number {
    return this.key.length + (this.#plain[0].kv?.value.length ?? 0);
  }

  /** Whether the change created the key, so that there is no previous state. */
  get isCreation(): boolean {
    return !this.isDeletion && this.#plain[0].kv?.createRevision === this.revision;
  }

  /** The event, on request with the key's previous state if that can still be read. */
  event(withPrevious: boolean): SingleEvent {
    if (!withPrevious || this.isCreation) return this.#plain;
    if (this.#full === null) {
      const previous = this.#findPrevious(this.key, this.revision);
      this.#full = previous === null ? this.#plain : [{ ...this.#plain[0], prevKv: previous }];
    }
    return this.#full;
  }
}
