// Reads the times of cluster versions below 6, from the backups in tests/fixtures/time-marks.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { objectName, readCatalog, readSegment } from '@quorate/backup';
import { gapsOf } from '@quorate/backup/reader';
import { openMemoryReader, plainSealer } from '../testing/plain-backup.ts';
import { recordedBackup } from '../testing/recorded-backup.ts';

const yearMs = 365 * 86_400_000;
const observer = { progress: () => undefined, warn: assert.fail };

/** For each time of a recorded backup the restored revision, or the two that a refusal offers. */
async function restore(name: string): Promise<(number | string)[]> {
  const { bucket, nowMs, times } = recordedBackup(name);
  const reader = await openMemoryReader(bucket, { nowMs });
  return Array.fromAsync(times, async (wallMs) => {
    try {
      await using scratchStore = await reader.openStore(
        await reader.locate({ kind: 'time', wallMs }),
        observer,
      );
      return scratchStore.store.revision;
    } catch (error) {
      if (/disagree\. Choose a state/.test(String(error))) return 'refused';
      const sides = /is not known: .* revision (\d+), with --chain .* revision (\d+), with/.exec(
        String(error),
      );
      if (sides === null) throw error;
      return `${sides[1]} or ${sides[2]}`;
    }
  });
}

test('a time gives the last write that is not after it, unless it is in a gap or has another key', async () => {
  const { bucket, times } = recordedBackup('two-snapshots');
  const revisionAt = async (wallMs: number, key = 0): Promise<number> => {
    const reader = await openMemoryReader(bucket, { sealer: plainSealer(key) });
    const { point, rest } = await reader.locate({ kind: 'time', wallMs });
    return (rest ?? point).revision;
  };
  for (const [at, wallMs] of times.entries()) {
    assert.deepEqual([await revisionAt(wallMs - 1), await revisionAt(wallMs)], [at + 2, at + 3]);
  }
  assert.equal(await revisionAt(times[9] + 1e9), 12);
  await assert.rejects(revisionAt(times[0] - 1e6), /before the oldest backup\. It can restore revision 2 /);
  await assert.rejects(revisionAt(times[6], 1), { code: 'key' });
  const { segments } = (await readCatalog(bucket)).chains[0].spans[0];
  bucket.objects.delete(objectName(segments[3]));
  await assert.rejects(revisionAt(times[7]), /lacks the entries .* is revision 8 /);
  bucket.objects.delete(objectName(segments[0]));
  await assert.rejects(revisionAt(times[0]), /is in a gap/);
});

for (const members of [1, 3]) {
  test(`the times of an outage survive a restart of ${members} members`, async () => {
    assert.deepEqual(await restore(`outage-${members}`), [3, 4, 5, 6, 7]);
  });
}

test('a time that no member has logged is refused', async () => {
  assert.deepEqual(await restore('unlogged-time'), ['3 or 5']);
});

test("a time is refused at which a follower had answered a write while the leader's disk stalled", async () => {
  assert.deepEqual(await restore('stalled-disk'), ['3 or 4']);
});

test('a time is refused at which a follower had answered a write while the leader paused', async () => {
  assert.deepEqual(await restore('paused-leader'), ['3 or 4']);
});

test("a wait for the leader's disk does not add to the precision of a restore", async () => {
  assert.deepEqual(await restore('early-in-stall'), ['3 or 4']);
});

for (const [story, expected] of [
  ['3-jumps-year-ahead', [3, 4, 5, 6, 7]],
  ['3-starts-year-behind', [3, 4, 5, 6, 7]],
  ['1-jumps-year-ahead', [3, 'refused', 'refused', 6, 7]],
  ['1-jumps-seconds-ahead', [3, 'refused', 'refused', 6, 7]],
  ['2-jumps-year-ahead', [3, 'refused', 'refused', 6, 7]],
  ['1-jumps-year-behind', ['refused', 'refused', 5, 6, 7]],
  ['1-starts-year-behind', ['refused', 'refused', 'refused', 6, 7]],
  ['1-starts-year-ahead', ['refused', 'refused', 'refused', 'refused', 'refused']],
] as const) {
  test(`no wrong state comes of one wrong clock: ${story}`, async () => {
    assert.deepEqual(await restore(`wrong-clock-${story}`), expected);
  });
}

test('a correction of the clock shows although the next upload comes after the wrong timestamps', async () => {
  assert.deepEqual(await restore('late-correction'), ['refused']);
});

test('below version 4, a correction of the clock shows in the first mark of a segment whose name hides it', async () => {
  assert.deepEqual(await restore('hidden-step'), [...Array(6).fill('refused'), 9]);
});

test('the first mark after the raise to version 4 shows that the clock was ahead before', async () => {
  assert.deepEqual((await restore('step-before-raise')).slice(4), ['refused', 'refused', 9]);
});

test('the logged times of an outage are refused if they are later than the entries that hold them', async () => {
  assert.deepEqual(await restore('step-in-outage'), [3, 'refused', 'refused', 'refused', 7, 8, 9]);
});

test('small steps of a clock that add up to a jump give no wrong state', async () => {
  assert.deepEqual(await restore('small-steps'), ['refused']);
});

test('no wrong state comes of clocks that are all set back before a leader is elected', async () => {
  assert.deepEqual(await restore('all-set-back'), ['refused', 5]);
});

test('a new key leaves a gap only if writes are missing', async () => {
  assert.deepEqual(await restore('new-key'), [3]);
  const reader = await openMemoryReader(recordedBackup('new-key').bucket, { sealer: plainSealer(1) });
  assert.equal((await reader.locate({ kind: 'revision', revision: 3 })).point.revision, 3);
  await assert.rejects(restore('new-key-after-outage'), /is in a gap/);
  const { chains } = await readCatalog(recordedBackup('new-key-after-outage').bucket);
  const gaps = chains.flatMap((chain) => gapsOf(chain, chains));
  assert.deepEqual(
    gaps.map((gap) => gap.split(': ')[1]),
    ['the revisions 4 to 5 are missing'],
  );
});

test('a wrong timestamp in a chain that was given up does not hide the newest state', async () => {
  const reader = await openMemoryReader(recordedBackup('abandoned-chain').bucket);
  const [old, current] = reader.catalog.chains.map(({ spans }) => spans[0].end);
  assert(old.wallMs > current.wallMs + yearMs / 2);
  assert.equal((await reader.locate({ kind: 'newest' })).point.revision, 103);
});

test('below version 4, marks have no earliest time, and the times of an outage are refused', async () => {
  assert.deepEqual(await restore('outage-at-version-1'), [3, '4 or 6']);
  const { source, catalog } = await openMemoryReader(recordedBackup('outage-at-version-1').bucket);
  const { marks } = await readSegment(source, catalog.chains[0].spans[0].segments[0]);
  assert.deepEqual(Object.keys(marks[0]), ['index', 'revision', 'wallMs']);
});

for (const version of [3, 5]) {
  test(`a backup restores on both sides of the raise from version ${version}`, async () => {
    assert.deepEqual(await restore(`raise-from-${version}`), [3, 4, 5, 6, 7]);
  });
}
