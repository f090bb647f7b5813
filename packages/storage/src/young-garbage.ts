/** V8's young generation is collected each time `passedOn` has counted this many bytes. */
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
 * Counts short-lived buffers that are only passed on, such as large responses and snapshots. If `collectPassedDataWith`
 * was called, a collection of the young generation frees them soon, in less than a millisecond. Otherwise their memory,
 * which lies outside V8's heap, grows until V8 runs a full collection. Full collections take half of the CPU time of
 * long lists.
 */
export function passedOn(bytes: number): void {
  if (collect === null) return;
  passedBytes += bytes;
  if (passedBytes < passedMaxBytes) return;
  passedBytes = 0;
  collect();
}
