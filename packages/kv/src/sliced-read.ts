/** A read that pauses after each slice of about a millisecond. Call `return` to cancel it. */
export type SlicedRead<Result> = Generator<undefined, Result, undefined>;

/**
 * Before a pause, a read may set `until` to wait for a prefetch. If it is resumed earlier, it reads the records itself.
 */
export type DiskWait = {
  until: Promise<void> | null;
  /** The positions of the last prefetch. The next part of a stream does not request them again. */
  asked?: ReadonlySet<number>;
};

/** How many items are looked at in one slice. */
const sliceItems = 2_000;

/** Returns the first `count` items in their order, without sorting all of them. */
export function* firstOf<Item>(
  items: Iterable<Item>,
  count: number,
  compare: (one: Item, other: Item) => number,
): SlicedRead<Item[]> {
  let first: Item[] = [];
  let looked = 0;
  for (const item of items) {
    first.push(item);
    looked += 1;
    if (looked % sliceItems !== 0) continue;
    first = first.sort(compare).slice(0, count);
    yield;
  }
  return first.sort(compare).slice(0, count);
}

/** Completes a read without pauses. */
export function readAtOnce<Result>(read: SlicedRead<Result>): Result {
  for (;;) {
    const step = read.next();
    if (step.done === true) return step.value;
  }
}
