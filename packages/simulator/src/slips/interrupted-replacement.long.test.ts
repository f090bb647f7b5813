import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Kernel } from '../kernel/kernel.ts';
import { Trace } from '../kernel/trace.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import { runSlips } from './run-slips.ts';

test('a member that crashes at any step of its replacement finishes it, and never bootstraps under its old id', async () => {
  const plan = drawPlan(1, { members: 3, mode: 'pipelined', faults: [] });
  // A member that is told that its cluster is new bootstraps on an empty directory, even if no peer answers.
  const slip = { kind: 'rollback', host: 1, isToldNew: true, replacesItself: true } as const;
  const admissions = new Set<number>();
  for (let step = 1; ; step += 1) {
    const trace = new Trace(new Kernel(), 'story');
    const { violation } = await runSlips(plan, { ...slip, replacementCrashStep: step }, trace);
    assert.equal(violation, null, `step ${step}: ${violation?.explanation}`);
    const [, afterCrash] = trace.lines.join('\n').split(`crashes at step ${step} of its replacement`);
    if (afterCrash === undefined) break;
    assert.doesNotMatch(afterCrash, /bootstrapping|has run before/, `step ${step}`);
    admissions.add(afterCrash.split('the cluster has added this member').length - 1);
  }
  // After an early crash the member asks the cluster again. After a late one it has its new id on the disk.
  assert.deepEqual([...admissions], [1, 0]);
});
