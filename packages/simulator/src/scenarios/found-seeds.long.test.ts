// Ordinary seeds that have failed. Each test checks that its situation still arises: if not, it needs another seed.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { runInThread } from '../run/testing/run-in-thread.ts';

test('a slow follower does not live on snapshots, and answers its writes', async () => {
  // The story needs the sizes that entries have at version 6, because they decide when the log writes a new segment.
  const versions = { old: 6, isHeld: true, delayMs: 1000, joining: [] };
  const { violation, trace, figures } = await runInThread(
    { ...drawPlan(917000450, {}), slips: undefined, versions, seed: 917000452 },
    'story',
  );
  assert.equal(violation, null, violation?.explanation);
  assert.notEqual(figures.progress, null);
  const snapshots = trace.filter((line) => line.includes('installed the snapshot')).length;
  assert.ok(snapshots > 0 && snapshots < 20, `${snapshots} snapshots`);
});
