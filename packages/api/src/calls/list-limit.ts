const listedDefault = 100;
const listedMax = 1_000;

/** How many items a list of Quorate's own services has at most. A request with 0 leaves it to the member. */
export function listLimit(requested: number): number {
  return Math.min(requested === 0 ? listedDefault : requested, listedMax);
}
