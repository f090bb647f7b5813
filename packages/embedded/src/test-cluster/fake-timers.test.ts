import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate, setTimeout } from 'node:timers';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { withTestCluster } from 'quorate/testing';

test('a simulated process does not hand the fake timers of its test to real clients', async (context) => {
  const real = [setImmediate, setTimeout, nextTurn];
  context.mock.timers.enable();
  await withTestCluster({ members: 1, seed: 1 }, async (cluster) => {
    await cluster.member('n1').run(() => cluster.client.put('a', '1'));
  });
  assert.deepEqual([setImmediate, setTimeout, nextTurn], real);
});
