import type { SlicedRead } from '../sliced-read.ts';

/** The number of items that are sorted or merged before a pause, in less than a millisecond. */
const sliceItems = 2048;

/** Sorts like `toSorted`, with pauses. */
export function* sortInSlices<Item>(
  items: readonly Item[],
  compare: (a: Item, b: Item) => number,
): SlicedRead<Item[]> {
  let runs: Item[][] = [];
  for (let start = 0; start < items.length; start += sliceItems) {
    if (start > 0) yield;
    runs.push(items.slice(start, start + sliceItems).sort(compare));
  }
  while (runs.length > 1) {
    const merged: Item[][] = [];
    for (let index = 0; index < runs.length; index += 2) {
      merged.push(yield* merge(runs[index] ?? [], runs[index + 1] ?? [], compare));
    }
    runs = merged;
  }
  return runs[0] ?? [];
}

/** Merges two sorted lists. Of equal items those of `left` come first. */
function* merge<Item>(
  left: readonly Item[],
  right: readonly Item[],
  compare: (a: Item, b: Item) => number,
): SlicedRead<Item[]> {
  const merged: Item[] = [];
  let [fromLeft, fromRight] = [0, 0];
  while (fromLeft < left.length && fromRight < right.length) {
    const [first, second] = [left[fromLeft] as Item, right[fromRight] as Item];
    if (compare(first, second) <= 0) {
      merged.push(first);
      fromLeft += 1;
    } else {
      merged.push(second);
      fromRight += 1;
    }
    if (merged.length % sliceItems === 0) yield;
  }
  return merged.concat(left.slice(fromLeft), right.slice(fromRight));
}
