import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Kernel } from '../kernel/kernel.ts';
import { Trace } from '../kernel/trace.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import { type Slip, type SlipPlan, slipTroubles, type Swap } from '../plan/draw-slips.ts';
import { runSlips, type SlipFigures } from './run-slips.ts';

const everyHost: Swap = {
  hosts: [0, 1, 2],
  areOthersDown: true,
  replacesMember: false,
  back: [2],
  losesLog: false,
};

async function run(
  slip: Slip & Partial<SlipPlan>,
  isToldNew = false,
  seed = 1,
): Promise<SlipFigures & { readonly story: string }> {
  const trace = new Trace(new Kernel(), 'story');
  const plan = drawPlan(seed, { members: 3, mode: 'pipelined', faults: [] });
  const { violation, figures } = await runSlips(plan, { ...slip, isToldNew, replacesItself: true }, trace);
  assert.equal(violation, null, violation?.explanation);
  return { ...figures, story: trace.lines.join('\n') };
}

test('a volume that returns to a second bootstrap stops its member, and both timelines come back', async () => {
  const slip = { kind: 'missing-volumes', ...everyHost, replacesMember: true } as const;
  const { timelines, otherTimelineStops, story } = await run(slip);
  assert.deepEqual({ timelines, otherTimelineStops }, { timelines: 2, otherTimelineStops: 1 });
  assert.equal((await run(slip)).story, story, 'the same plan gives the same story');
});

test('an empty initial member learns from the greeting that it has run before', async () => {
  const { timelines, story } = await run(
    { kind: 'missing-volumes', ...everyHost, hosts: [2], areOthersDown: false },
    true,
  );
  assert.equal(timelines, 1);
  assert.match(story, /n3 +ends itself while running: member 3 has run before/);
});

test('a volume of an earlier restore that has lost its log is not given up for a later restore', async () => {
  const swap = { ...everyHost, replacesMember: true, losesLog: true };
  const { timelines, story } = await run({
    kind: 'second-restore',
    ...swap,
    first: 'restore-each',
    second: 'restore-one',
  });
  assert.equal(timelines, 3);
  assert.match(story, /n3 +the unusable data in data-dir is of history/);
});

test('a rolled-back member stops, and replaces itself', async () => {
  const { rollbackStops, replacements } = await run({ kind: 'rollback', host: 1 });
  assert.deepEqual({ rollbackStops, replacements }, { rollbackStops: 1, replacements: 1 });
});

test('two timelines share a bucket under partitions and faults of disks, and each can be restored', async () => {
  const slip = { kind: 'missing-volumes', ...everyHost, replacesMember: true } as const;
  const { timelines, faults, restores, story } = await run({
    ...slip,
    troubles: slipTroubles,
    hasBackup: true,
  });
  assert.equal(timelines, 2);
  assert(faults > 0 && restores >= 2);
  assert.equal((await run({ ...slip, troubles: slipTroubles, hasBackup: true })).story, story);
});

test('volumes that were created without the backup are refused only beside an older history', async () => {
  const { story } = await run({
    kind: 'missing-volumes',
    ...everyHost,
    replacesMember: true,
    hasBackup: true,
    addsBackupLater: true,
  });
  const [first = '', second = ''] = story.split(/with the volume second-n1(.*)/s);
  assert.doesNotMatch(first, /was created without/);
  assert.match(second, /was created without backup-url, and lacks the data of an older history/);
});

for (const [writes, isFolder, alarms] of [
  ['after', true, 0],
  ['before', false, 0],
  ['before', true, 1],
] as const) {
  test(`staging writes to production's ${isFolder ? 'folder' : 'bucket'} ${writes} the bootstrap: ${alarms} alarms`, async () => {
    const { timelines, staleAlarms } = await run({
      kind: 'shared-backup-url',
      writes,
      isFolder,
      isDownAtStart: false,
    });
    assert.deepEqual({ timelines, staleAlarms }, { timelines: 2, staleAlarms: alarms });
  });
}

const oldCopies = { kind: 'old-copies', hosts: [0, 1, 2], taken: 'stopped', others: 'restart' } as const;

test('a real volume that returns to old copies stops their cluster, and either side can be kept', async () => {
  for (const keeps of ['real', 'copies'] as const) {
    // With this seed, the real cluster commits writes after its volumes are copied, and the operator waits until the member stops.
    const slip = { ...oldCopies, back: [1], keeps };
    const { timelines, otherTimelineStops, staleAlarms, story } = await run(slip, false, 1);
    assert.deepEqual(
      { timelines, otherTimelineStops, staleAlarms },
      { timelines: 2, otherTimelineStops: 1, staleAlarms: 1 },
    );
    assert.match(story, keeps === 'real' ? /keeps the data of real-n/ : /keeps the data of copy-n/);
  }
});

test('old copies of all volumes stop for a backup that is ahead', async () => {
  const { story } = await run({ ...oldCopies, back: [], keeps: 'real', hasBackup: true });
  assert.match(story, /alarm STALE: the cluster serves nothing, because the backup/);
});
