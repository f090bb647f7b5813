import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { MemoryBucket } from '@quorate/backup/testing';

/** The script that made the files beside it. It says what happened to each cluster. */
const recorder = 'tests/fixtures/time-marks/record.ts';

export type RecordedBackup = {
  /** Its objects are sealed by `plainSealer`. */
  readonly bucket: MemoryBucket;
  /** The true time at which it was recorded. */
  readonly nowMs: number;
  /** The true times that a test restores. */
  readonly times: readonly number[];
};

/** A backup with the marks of time of a cluster version below 6. */
export function recordedBackup(name: string): RecordedBackup {
  const url = new URL(`${name}.json.gz`, new URL(`../../../../${recorder}`, import.meta.url));
  const { nowMs, times, objects } = JSON.parse(gunzipSync(readFileSync(url)).toString()) as {
    nowMs: number;
    times: number[];
    objects: [name: string, base64: string][];
  };
  const content = new Map(objects.map(([key, base64]) => [key, Buffer.from(base64, 'base64')]));
  return { bucket: new MemoryBucket(undefined, content), nowMs, times };
}
