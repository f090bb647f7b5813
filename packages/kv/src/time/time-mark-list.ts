import type { TimeMark } from '@quorate/protocol';

/** Under continuous writes, this many marks leave gaps of 1 to 2 % of the marks' age. */
export const marksMax = 2_048;
const thinnedMax = (marksMax * 7) / 8;
/** The most that one pause adds to the age of earlier marks. Otherwise a clock that jumps by a year would thin them all. */
const pauseMaxMs = 10 * 60_000;

/** `elapsedMs` is the sum of the pauses between all marks up to this one. Unlike the timestamp, it never goes back. */
export type ElapsedTimeMark = Readonly<TimeMark> & { readonly elapsedMs: number };

/**
 * A bounded list of marks in the order of their revisions, which is thinned with age. It accepts any timestamp, even a
 * wrong one. All members must thin alike, so a change of the rule needs a cluster version.
 */
export class TimeMarkList {
  #marks: ElapsedTimeMark[];

  constructor(marks: ElapsedTimeMark[] = []) {
    this.#marks = marks;
  }

  /** The oldest first. */
  get marks(): readonly ElapsedTimeMark[] {
    return this.#marks;
  }

  /** Ignores a duplicate of the last mark, and a mark of an earlier revision. */
  add({ revision, dateMs }: TimeMark): void {
    const last = this.#marks.at(-1) ?? { revision: 0, dateMs, elapsedMs: 0 };
    if (revision < last.revision || (revision === last.revision && dateMs === last.dateMs)) return;
    const pauseMs = Math.min(Math.max(dateMs - last.dateMs, 1), pauseMaxMs);
    this.#marks.push({ revision, dateMs, elapsedMs: last.elapsedMs + pauseMs });
    if (this.#marks.length <= marksMax) return;
    for (let share = 1 / 256; this.#marks.length > thinnedMax; share *= 1.125) this.#thin(share);
  }

  forgetBefore(revision: number): void {
    if ((this.#marks[0]?.revision ?? revision) >= revision) return;
    this.#marks = this.#marks.filter((mark) => mark.revision >= revision);
  }

  /**
   * Removes each mark whose removal leaves no gap, or a gap of at most `share` of the gap's age. The first and the last
   * mark stay.
   */
  #thin(share: number): void {
    const marks = this.#marks;
    const endMs = marks.at(-1)?.elapsedMs ?? 0;
    const kept: ElapsedTimeMark[] = [];
    for (const [index, mark] of marks.entries()) {
      const before = kept.at(-1);
      const after = marks[index + 1];
      const isSpare =
        before !== undefined &&
        after !== undefined &&
        ((before.revision === after.revision && before.dateMs <= after.dateMs) ||
          after.elapsedMs - before.elapsedMs <= share * (endMs - after.elapsedMs));
      if (!isSpare) kept.push(mark);
    }
    this.#marks = kept;
  }
}
