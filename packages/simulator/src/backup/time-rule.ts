/** A restore by time may lack the writes of so long before it. */
export const precisionMs = 200;
/** A leader takes its date for right within a second and half a round trip. */
export const unnoticedSkewMs = 1500;

/** It always has the true date. */
export type DateRange = { readonly earliestMs: number; readonly latestMs: number };

/** The dates that the uploaders of a revision can have given it. */
export type WriteDate = {
  readonly revision: number;
  /** By the wrong dates that they had no means to notice. */
  readonly believed: DateRange;
  /** Also by those that they had to doubt. */
  readonly possible: DateRange;
  /** If an uploader has only found it in its log: the date of its mark, which says no more than that it existed by then. */
  readonly foundMs?: number | undefined;
};

/**
 * The rule for a restore by time: no write is on the wrong side of the time. The two writes between which it ends are judged
 * by what their uploaders could believe, because a restore must not rest on a date that is in doubt. The others are judged by
 * all that was possible, because such a date contradicts nothing. Nor does the late date of a write that was only found.
 *
 * Returns a write that the state at `revision` must have or must lack, or undefined.
 */
export function misplacedWrite(
  writes: readonly WriteDate[],
  dateMs: number,
  revision: number,
): WriteDate | undefined {
  return writes.find((write) => {
    const isAtEnd = write.revision === revision || write.revision === revision + 1;
    const { earliestMs, latestMs } = isAtEnd ? write.believed : write.possible;
    if (write.revision <= revision) return earliestMs > dateMs;
    return latestMs <= dateMs - precisionMs && (isAtEnd || (write.foundMs ?? dateMs) <= dateMs);
  });
}
