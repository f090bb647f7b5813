import assert from 'node:assert/strict';
import { syncBuiltinESMExports } from 'node:module';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { FaultInjector } from './fault-injector.ts';

test('a run without faults lasts for its minutes', async (context) => {
  const { timers } = context.mock;
  timers.enable({ apis: ['setTimeout'] });
  syncBuiltinESMExports();
  context.after(() => {
    timers.reset();
    syncBuiltinESMExports();
  });
  let hasEnded = false;
  const run = new FaultInjector(null, null, assert.fail).run([], 2).then(() => (hasEnded = true));
  timers.tick(119_999);
  await setImmediate();
  assert.equal(hasEnded, false);
  timers.tick(1);
  await run;
});
