import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toMemberId } from '@quorate/raft';
import { defaultTransferLimits } from '@quorate/replica';
import { defaultCompactionPolicy } from '@quorate/replica/snapshot-options';
import { Kernel } from '../kernel/kernel.ts';
import { Trace } from '../kernel/trace.ts';
import { drawPlan } from '../plan/draw-plan.ts';
import { scenarios } from '../scenarios/scenarios.ts';
import { SnapshotTransfers } from './snapshot-transfers.ts';

const drawn = drawPlan(1, { members: 3 });

function transfersOf(plan) {
  const kernel = new Kernel();
  const transfers = new SnapshotTransfers(plan, kernel, new Trace(kernel, 'off'));
  const events = transfers.observe({ asked: async () => ({}) });
  return {
    transfers,
    request: async (type) => events.asked(toMemberId(2n), { type }),
    wait: async (seconds) => {
      let isOver = false;
      kernel.schedule(seconds * 1_000_000, () => (isOver = true));
      await kernel.run(Number.MAX_SAFE_INTEGER, () => isOver);
    },
  };
}

test('a deadline stands, and the drawn limits stay, if no member has requested a chunk lately', async () => {
  const { transfers, request, wait } = transfersOf(drawn);
  await request('snapshot-read');
  await wait(6);
  await request('snapshot-open');
  assert.equal(transfers.extendDeadline(), false);
  assert.deepEqual([transfers.limits, transfers.compaction], [drawn.transfer, drawn.compaction]);
  assert.equal(transfers.wasSlow, false);
});

test('a deadline during a transfer is extended with the default log tail and patience, and with the drawn chunks', async () => {
  const { transfers, request } = transfersOf(drawn);
  const { limits, compaction } = transfers;
  await request('snapshot-read');
  assert.equal(transfers.extendDeadline(), true);
  const { patienceMs, leaseMs } = defaultTransferLimits;
  const { tailEntries, tailBytes } = defaultCompactionPolicy;
  assert.deepEqual(limits, { ...drawn.transfer, patienceMs, leaseMs });
  assert.deepEqual(compaction, { ...drawn.compaction, tailEntries, tailBytes });
  assert.deepEqual([transfers.wasSlow, drawn], [true, drawPlan(1, { members: 3 })]);
});

test('a transfer that never ends gets ten minutes', async () => {
  const { transfers, request, wait } = transfersOf(drawn);
  const extensions = [];
  for (let minute = 0; minute <= 10; minute += 2) {
    await request('snapshot-read');
    extensions.push(transfers.extendDeadline());
    await wait(120);
  }
  assert.deepEqual(extensions, [true, true, true, true, true, false]);
});

test('no scenario extends a deadline', async () => {
  for (const scenario of scenarios) {
    const { transfers, request } = transfersOf(scenario.plan(1));
    await request('snapshot-read');
    assert.equal(transfers.extendDeadline(), false, scenario.name);
  }
});
