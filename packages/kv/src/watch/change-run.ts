import type { Event } from '@quorate/protocol';
import type { Key, KeyRange } from '../key-range.ts';
import type { Change } from './change.ts';

/**
 * One or more consecutive changes of one revision, either all puts or all deletions, with ascending keys. A large
 * deletion consists of such runs, so a watcher costs work and memory per run, not per key.
 */
export class ChangeRun {
  readonly changes: readonly Change[];
  /** The position of the first change in the log. */
  readonly position: number;
  readonly first: Change;
  readonly last: Change;
  /** The size of keys and values. */
  readonly #bytes: number;
  #plain: readonly Event[] | null = null;
  #full: readonly Event[] | null = null;

  constructor(changes: readonly Change[], position: number) {
    this.changes = changes;
    this.position = position;
    this.first = changes[0] as Change;
    this.last = changes[changes.length - 1] as Change;
    this.#bytes = changes.reduce((sum, { bytes }) => sum + bytes, 0);
  }

  /** The events, in a list that all watchers share. */
  events(withPrevious: boolean): readonly Event[] {
    if (this.first === this.last) return this.first.event(withPrevious);
    if (withPrevious) return (this.#full ??= this.changes.map((change) => change.event(true)[0]));
    return (this.#plain ??= this.changes.map((change) => change.event(false)[0]));
  }

  /** The size of the keys and values in the events. Stops reading previous states once the size exceeds `maxBytes`. */
  bytes(withPrevious: boolean, maxBytes: number): number {
    let bytes = this.#bytes;
    if (!withPrevious) return bytes;
    for (const change of this.changes) {
      if (bytes > maxBytes) break;
      const { prevKv } = change.event(true)[0];
      if (prevKv !== undefined) bytes += prevKv.key.length + prevKv.value.length;
    }
    return bytes;
  }

  /** The part whose keys are in a range; null if there is none. */
  within({ start, end }: KeyRange): ChangeRun | null {
    const from = this.#countBefore(start);
    const to = end === null ? this.changes.length : this.#countBefore(end);
    if (to - from === this.changes.length) return this;
    return from < to ? new ChangeRun(this.changes.slice(from, to), this.position + from) : null;
  }

  #countBefore(key: Key): number {
    if (key <= this.first.key) return 0;
    let high = this.changes.length;
    let low = key > this.last.key ? high : 0;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if ((this.changes[middle] as Change).key < key) low = middle + 1;
      else high = middle;
    }
    return low;
  }
}
