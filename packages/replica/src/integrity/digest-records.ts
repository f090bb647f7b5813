import type { DigestRange, RecordDigest, SlicedRead, Store } from '@quorate/kv';
import type { Call } from '../call.ts';
import type { ReadTurns } from '../reads/read-turns.ts';

export type DigestParts = {
  readonly store: Pick<Store, 'openDigest'>;
  readonly readTurns: Pick<ReadTurns, 'run'>;
};

/** About a millisecond of work. */
const sliceRecords = 128;
const sliceBytes = 1024 * 1024;
/** Only this many records are read at a time, because their size is not known in advance. */
const stepRecords = 8;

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
  return parts.readTurns.run(digestInSlices(parts.store, range, maxRecords), call);
}

/** Like `digestRecords`, but as a `SlicedRead`. It also stops soon after it has read `maxBytes`. */
export function* digestInSlices(
  store: DigestParts['store'],
  range: DigestRange,
  maxRecords: number,
  maxBytes = Infinity,
): SlicedRead<RecordDigest> {
  let digest = store.openDigest(range);
  for (;;) {
    const endBytes = digest.readBytes + sliceBytes;
    for (let read = 0; read < sliceRecords; read += stepRecords) {
      if (digest.readBytes >= endBytes) break;
      const progress = digest.step(Math.min(stepRecords, maxRecords - digest.records));
      if (progress === 'finished' || digest.records >= maxRecords || digest.readBytes >= maxBytes)
        return digest;
      if (progress !== 'outdated') continue;
      digest = store.openDigest(range);
      break;
    }
    yield;
  }
}
