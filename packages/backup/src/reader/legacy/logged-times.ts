import type { StoreEntry } from '@quorate/kv';
import type { TimeMark } from '@quorate/protocol';
import { clockToleranceMs, type LogTimeMark } from '../../format/object-name.ts';
import { decodeEntry } from '../../format/segment.ts';

/** The state of a time may lack the writes of so many milliseconds before it. */
export const precisionMs = 200;

/** What the `markTimes` commands after a mark say about one time. Each says that a revision was the latest at a given time. */
export class LoggedTimes {
  /**
   * False if the timestamps go back, or are later than the entries that hold them. A small contradiction counts too: downtime may hide
   * most of a clock's error, and a logged timestamp does not show whether its leader was certain of it.
   */
  isInOrder = true;
  readonly #from: LogTimeMark;
  readonly #wallMs: number;
  #before: TimeMark;
  /** Only a logged mark shows that its revision was still the latest at its timestamp. An uploader may have applied it late. */
  #isBeforeLogged = false;
  #after: TimeMark | null = null;
  #last: TimeMark;
  /** Changes of users make no revision, and so have no timestamp. Each is between two marked revisions, of which this has the first. */
  readonly #userChanges = new Map<number, number>();

  constructor(from: LogTimeMark, wallMs: number) {
    this.#from = from;
    this.#wallMs = wallMs;
    this.#before = { revision: from.revision, dateMs: from.wallMs };
    this.#last = this.#before;
  }

  /** The first timestamp after the time, or 0. */
  get nextMs(): number {
    return this.#after?.dateMs ?? 0;
  }

  /** Takes the next entries, which were applied by `appliedMs`. `mayBeBefore` is false if they are known to follow the time. */
  read(entries: readonly StoreEntry[], appliedMs: number, mayBeBefore: boolean): void {
    for (const entry of entries) {
      const body = decodeEntry(entry)?.body;
      const { revision } = this.#last;
      if (body?.$case === 'authChange' && mayBeBefore) this.#userChanges.set(revision, Infinity);
      if (body?.$case !== 'markTimes') continue;
      for (const mark of body.markTimes.marks) this.#add(mark, appliedMs);
      if (this.#userChanges.has(revision)) this.#userChanges.set(revision, this.#last.revision);
    }
  }

  /** The revision at the time was from `revision` to `highest`. It cannot have been above `limit`. */
  conclude(limit: number): { revision: number; wallMs: number; highest: number; isKnown: boolean } {
    const { dateMs } = this.#before;
    const revision = Math.min(this.#before.revision, limit);
    const highest = Math.min(this.#after?.revision ?? limit, limit);
    const isNear = this.#isBeforeLogged && this.#after !== null && this.#wallMs - dateMs <= precisionMs;
    const hasUserChange = [...this.#userChanges].some(([from, to]) => from <= revision && revision <= to);
    return { revision, wallMs: dateMs, highest, isKnown: (revision === highest || isNear) && !hasUserChange };
  }

  #add(mark: TimeMark, appliedMs: number): void {
    const isNews = mark.revision > this.#from.revision || mark.dateMs > this.#from.wallMs;
    if (!isNews || mark.revision < this.#last.revision) return;
    // The time at which the search begins is an uploader's, which may have applied that revision late.
    const toleranceMs = this.#isBeforeLogged || this.#after !== null ? precisionMs : clockToleranceMs;
    this.isInOrder &&=
      mark.dateMs + toleranceMs >= this.#last.dateMs && mark.dateMs <= appliedMs + precisionMs;
    this.#last = mark;
    if (this.#after === null && mark.dateMs <= this.#wallMs) this.#before = mark;
    else this.#after ??= mark;
    this.#isBeforeLogged ||= this.#before === mark;
  }
}
