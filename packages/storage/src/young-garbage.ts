import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';

/** After so many bytes, young garbage is collected. */
const passedMaxBytes = 8 * 1024 * 1024;

type Collect = (options: { readonly type: 'minor' }) => unknown;

let collect: Collect | null = null;
let passedBytes = 0;

/**
 * Call this for data that is only passed on, such as long answers and snapshots. It frees their memory soon. That lies
 * outside of V8's heap, where V8 lets it grow until it must collect all garbage, which took half of the CPU time of long
 * lists. To collect only young garbage takes less than a millisecond.
 */
export function passedOn(bytes: number): void {
  passedBytes += bytes;
  if (passedBytes < passedMaxBytes) return;
  passedBytes = 0;
  collect ??= findCollect();
  collect({ type: 'minor' });
}

/** V8 shows this function only to new contexts, and only with a flag. */
function findCollect(): Collect {
  if (globalThis.gc !== undefined) return globalThis.gc; // The process has the flag, and keeps it.
  setFlagsFromString('--expose-gc');
  const found = runInNewContext('gc') as Collect;
  setFlagsFromString('--no-expose-gc');
  return found;
}
