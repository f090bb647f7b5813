import assert from 'node:assert/strict';
import { test } from 'node:test';
import { catalogOf } from '../../format/catalog.ts';
import { newChainName, objectName } from '../../format/object-name.ts';
import { encodeSegment } from '../../format/segment.ts';
import { createSealer } from '../../node/sealer.ts';
import { MemoryBucket } from '../../testing/memory-bucket.ts';
import { BackupReader } from '../backup-reader.ts';

/** The revision at a time. The backup begins with revision 5 at 1 s. Each segment has the older format, and a write for each timestamp. */
async function revisionAt(wallMs: number, ...segments: (readonly number[])[]): Promise<number> {
  const [bucket, sealer] = [new MemoryBucket(), createSealer(null)];
  const id = { clusterId: 1n, chain: newChainName(1000, 0) };
  let [index, link] = [5, 0];
  const names = [objectName({ ...id, kind: 'snapshot', index, revision: index, wallMs: 1000, link })];
  for (const timestamps of segments) {
    const marks = timestamps.map((dateMs, at) => ({
      index: index + at + 1,
      revision: index + at + 1,
      wallMs: dateMs,
    }));
    const entries = marks.map((mark) => ({ index: mark.index, term: 2, data: null }));
    const { object, bytes } = encodeSegment(id, link, { entries, marks });
    const name = objectName(object);
    await bucket.create(name, sealer.seal(name, bytes));
    names.push(name);
    ({ index, link } = object);
  }
  const catalog = await catalogOf(names.toSorted().map((name) => ({ name, sizeBytes: 1 })));
  const source = { bucket, sealer, openScratch: () => assert.fail(), nowMs: 60_000 };
  return (await new BackupReader(source, catalog).locate({ kind: 'time', wallMs })).point.revision;
}

const refusal = /clocks .* disagree\. Choose a state/;

test('a step back that no name shows makes the timestamps before it uncertain', async () => {
  for (const endMs of [7400, 9000]) {
    for (const wallMs of [4000, 7000]) {
      await assert.rejects(revisionAt(wallMs, [7300], [7400], [5000, endMs]), refusal);
    }
  }
});

test('a step back is found after late timestamps that stretch over seconds', async () => {
  await assert.rejects(revisionAt(7000, [8000], [10_000], [12_000], [6000, 13_000]), refusal);
});

test('a time is restored if the timestamps after it are in order, or go back to a later one', async () => {
  assert.equal(await revisionAt(4000, [7300], [7400], [7450, 9000]), 5);
  assert.equal(await revisionAt(4000, [5000], [9000], [6000, 9500]), 5);
});
