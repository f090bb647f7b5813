import assert from 'node:assert/strict';
import { test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { runInThread } from './testing/run-in-thread.ts';

test('followers do not wait for a slow snapshot that the log no longer continues', async () => {
  const plan = drawPlan(413544778384, {});
  assert.equal(plan.transfer.chunkMaxBytes * plan.transfer.windowChunks, 300);
  const { violation, trace } = await runInThread(plan, 'story');
  assert.equal(violation, null, violation?.explanation);
  assert.match(trace.join('\n'), /compacted beyond the snapshot.*installed the snapshot.*serves again/s);
});
