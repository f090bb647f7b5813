import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberId } from '@quorate/raft';
import { healthySuccessor, type Impairment } from './handover-rules.ts';

const [own, complete, quick] = [1n, 2n, 3n] as [MemberId, MemberId, MemberId];

/** The leader has committed entry 10. The better voter has the entries up to `match`. */
function successor(reason: Impairment['reason'], match: number, declines = false): MemberId | null {
  const leader = {
    commit: 10,
    configuration: { voters: [own, complete, quick], outgoingVoters: [], learners: [], addresses: [] },
    peers: [
      { id: complete, state: 'replicate', match: 10 },
      { id: quick, state: 'replicate', match },
    ],
  } as unknown as Parameters<typeof healthySuccessor>[0];
  const conditions = new Map([
    [complete, { delayMs: 5, priority: 0, declines }],
    [quick, { delayMs: 1, priority: 1, declines: false }],
  ]);
  return healthySuccessor(leader, { reason, delayMs: 400 }, conditions);
}

test('a leader with a hung disk prefers a successor that needs nothing from that disk', () => {
  assert.equal(successor('hung-disk', 9), complete);
  assert.equal(successor('hung-disk', 9, true), complete);
});

test('otherwise the priority decides', () => {
  assert.equal(successor('hung-disk', 10), quick);
  assert.equal(successor('slow-disk', 9), quick);
});
