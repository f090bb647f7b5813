import assert from 'node:assert/strict';
import { test } from 'node:test';
import { catalogOf } from '../../format/catalog.ts';
import { newChainName, objectName } from '../../format/object-name.ts';
import { encodeSegment } from '../../format/segment.ts';
import { createSealer } from '../../node/sealer.ts';
import { MemoryBucket } from '../../testing/memory-bucket.ts';
import { BackupReader } from '../backup-reader.ts';

/** A segment of one write, in the older format unless it has `earliestMs`, or the snapshot that begins a new chain. */
type Upload = { wallMs: number; earliestMs?: number; isDamaged?: true; beginsChain?: true };

/** The revision at 4 s. The backup begins with revision 5 at 1 s. */
async function revisionIn(...uploads: Upload[]): Promise<number> {
  const [bucket, sealer] = [new MemoryBucket(), createSealer(null)];
  const names: string[] = [];
  let [id, index, link] = [{ clusterId: 1n, chain: '' }, 5, 0];
  const first: Upload = { wallMs: 1000, beginsChain: true };
  for (const { isDamaged, beginsChain, ...timestamps } of [first, ...uploads]) {
    if (beginsChain) {
      [id, link] = [{ ...id, chain: newChainName(timestamps.wallMs, 0) }, 0];
      names.push(objectName({ ...id, ...timestamps, kind: 'snapshot', index, revision: index, link }));
      continue;
    }
    index += 1;
    const { object, bytes } = encodeSegment(id, link, {
      entries: [{ index, term: 2, data: null }],
      marks: [{ index, revision: index, ...timestamps }],
    });
    const name = objectName(object);
    await bucket.create(name, isDamaged ? bytes.subarray(1) : sealer.seal(name, bytes));
    names.push(name);
    link = object.link;
  }
  const catalog = await catalogOf(names.toSorted().map((name) => ({ name, sizeBytes: 1 })));
  const source = { bucket, sealer, openScratch: () => assert.fail(), nowMs: 60_000 };
  return (await new BackupReader(source, catalog).locate({ kind: 'time', wallMs: 4000 })).point.revision;
}

const older = (count: number): Upload[] =>
  Array.from({ length: count }, (_, at) => ({ wallMs: 12_000 + at }));
const found: Upload = { earliestMs: 0, wallMs: 12_500 };
const newChain: Upload = { beginsChain: true, wallMs: 11_000 };
const early: Upload = { earliestMs: 3000, wallMs: 13_000 };
const late: Upload = { earliestMs: 5000, wallMs: 15_000 };
const refusal = /clocks .* disagree\. Choose a state/;

test('a timestamp of the older format is uncertain if a write after it may be before the time', async () => {
  for (const count of [1, 2, 3, 20]) {
    await assert.rejects(revisionIn(...older(count), early, late), refusal);
    await assert.rejects(revisionIn(...older(count), found, found, early, late), refusal);
    assert.equal(await revisionIn(...older(count), found, late), 5);
    assert.equal(await revisionIn(...older(count)), 5);
  }
});

test('the write that makes a timestamp uncertain may be in the next chain', async () => {
  await assert.rejects(revisionIn({ wallMs: 10_000 }, newChain, early, late), refusal);
  assert.equal(await revisionIn({ wallMs: 10_000 }, newChain, late), 5);
});

test('the first timestamp of a chain is uncertain even if its first segment has no earliest time', async () => {
  await assert.rejects(revisionIn(newChain, ...older(1), early), refusal);
  await assert.rejects(revisionIn(newChain, found, early), refusal);
  assert.equal(await revisionIn(newChain, found, late), 5);
});

test('no revision is offered before a late timestamp of the older format', async () => {
  await assert.rejects(revisionIn({ earliestMs: 0, wallMs: 10_000 }, ...older(2), early, late), refusal);
});

test('a damaged segment does not prevent the restore of a time before it', async () => {
  assert.equal(await revisionIn(...older(2), { ...late, isDamaged: true }), 5);
});
