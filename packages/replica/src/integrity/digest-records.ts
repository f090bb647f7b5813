import type { DigestRange, RecordDigest, SlicedRead, Store } from '@quorate/kv';
import type { Call } from '../call.ts';
import type { Clock } from '../ports.ts';
import { ReadTurns } from '../reads/read-turns.ts';

export type DigestParts = { readonly store: Pick<Store, 'openDigest'> } & (
  | { readonly readTurns: Pick<ReadTurns, 'run'> }
  | {
      /** @deprecated Give `readTurns`. */
      readonly clock: Clock;
    }
);

/** About a millisecond of work. */
const sliceRecords = 128;

/**
 * Computes a checksum of at most `maxRecords` records, in turns with other work. Starts again if the store is compacted
 * meanwhile. Rejects like `ReadTurns`, or with an EngineError.
 */
export async function digestRecords(
  parts: DigestParts,
  range: DigestRange,
  maxRecords: number,
  call: Call,
): Promise<RecordDigest> {
  const readTurns = 'readTurns' in parts ? parts.readTurns : new ReadTurns(parts.clock);
  return readTurns.run(digestInSlices(parts.store, range, maxRecords), call);
}

function* digestInSlices(
  store: DigestParts['store'],
  range: DigestRange,
  maxRecords: number,
): SlicedRead<RecordDigest> {
  let digest = store.openDigest(range);
  for (;;) {
    const progress = digest.step(Math.min(sliceRecords, maxRecords));
    if (progress === 'finished' || digest.records >= maxRecords) return digest;
    if (progress === 'outdated') digest = store.openDigest(range);
    yield;
  }
}
