// Ordinary seeds that have failed. Each test checks that its situation still arises: if not, it needs another seed.
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { runInThread } from '../run/testing/run-in-thread.ts';

test('a slow follower does not live on snapshots, and answers its writes', async () => {
  const { violation, trace, figures } = await runInThread(
    { ...drawPlan(917000450, {}), slips: undefined, seed: 917000452 },
    'story',
  );
  assert.equal(violation, null, violation?.explanation);
  assert.notEqual(figures.progress, null);
  const snapshots = trace.filter((line) => line.includes('installed the snapshot')).length;
  assert.ok(snapshots > 0 && snapshots < 20, `${snapshots} snapshots`);
});

test('a restore finds the time of an election right after the first timestamps', async () => {
  const { violation, trace } = await runInThread(drawPlan(917000083, {}), 'story');
  assert.equal(violation, null, violation?.explanation);
  assert.match(trace.join('\n'), /0\.69\d+ s +n4 +now leader/);
});

test('pipelined writes leave a deaf leader although their first copy has failed', async () => {
  const { violation, trace, figures } = await runInThread(
    { ...drawPlan(923000163, {}), slips: undefined },
    'story',
  );
  assert.equal(violation, null, violation?.explanation);
  assert.equal(figures.progress?.elections, 1);
  assert.match(trace.join('\n'), /one-way.*heard no quorum/s);
});

test('old volumes of two replaced members lead beside the real cluster, until the alarm STALE stops them', async () => {
  const { violation, trace } = await runInThread(drawPlan(554732829, {}), 'story');
  assert.equal(violation, null, violation?.explanation);
  assert.match(
    trace.join('\n'),
    /in place of 5.*in place of 2.*volume real-n5.*n5 +now leader.*n5 +alarm STALE/s,
  );
});

test('members serve an expired key after a pause if no majority takes its deletion', async () => {
  const { violation, trace } = await runInThread(drawPlan(2694295103114, {}), 'story');
  assert.equal(violation, null, violation?.explanation);
  assert.match(trace.join('\n'), /some keys may have expired.*no majority has taken the deletion/s);
});
