const listedDefault = 100;
const listedMax = 1_000;

/** The maximum number of items that Quorate's own services return in a list. A request with 0 gets the default. */
export function listLimit(requested: number): number {
  return Math.min(requested === 0 ? listedDefault : requested, listedMax);
}
