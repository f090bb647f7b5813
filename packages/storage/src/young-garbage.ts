/** After so many bytes, young garbage is collected. */
const passedMaxBytes = 8 * 1024 * 1024;

let collect: (() => void) | null = null;
let passedBytes = 0;

/**
 * Lets `passedOn` force collections with this function. Only a program that owns its process may call this: a member
 * inside another program leaves the collector alone.
 */
export function collectPassedDataWith(collectYoungGarbage: () => void): void {
  collect = collectYoungGarbage;
}

/**
 * Call this for data that is only passed on, such as long answers and snapshots. After `collectPassedDataWith`, it frees
 * their memory soon. That lies outside of V8's heap, where V8 lets it grow until it must collect all garbage, which is
 * half of the CPU time of long lists. To collect only young garbage takes less than a millisecond.
 */
export function passedOn(bytes: number): void {
  if (collect === null) return;
  passedBytes += bytes;
  if (passedBytes < passedMaxBytes) return;
  passedBytes = 0;
  collect();
}
