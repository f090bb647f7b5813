import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PeerCalls } from '../peers/peer-calls.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { ClusterClock } from './cluster-clock.ts';

/** The first of three voters, whose pings are lost unless the test answers them. */
function measuring() {
  const clock = new ManualClock();
  const pings = [];
  const send = (peer, id) => {
    pings.push({ peer, id });
    return 'sent';
  };
  const calls = new PeerCalls({ clock, send });
  const wallClock = new ClusterClock({
    clock,
    memberId: 1n,
    electionTimeoutMs: 1_000,
    core: { configuration: { voters: [1n, 2n, 3n] } },
    callPeer: async (peer, request, call) => calls.call(peer, request, call),
  });
  const answer = async (aheadMs) => {
    const { peer, id } = pings.at(-1);
    calls.answered(peer, id, { ok: true, response: { type: 'ping', wallMs: clock.wallMs() + aheadMs } });
    await clock.advance(0);
  };
  return { clock, wallClock, pings, answer, measurement: wallClock.measure() };
}

test('a lost ping is retried with the next tick, until its voter has answered', async () => {
  const { clock, wallClock, pings, answer, measurement } = measuring();
  const askedMs = clock.monotonicMs();
  for (const aheadMs of [60_000, 60_000]) {
    wallClock.ticked();
    await answer(aheadMs);
  }
  const { lowMs, highMs, ownMs, atMs } = await clock.finish(measurement);
  assert.deepEqual([lowMs - ownMs, highMs - ownMs, atMs], [60_000, 60_000, askedMs]);
  wallClock.ticked();
  assert.deepEqual(
    pings.map(({ peer }) => peer),
    [2n, 3n, 2n, 3n, 2n],
  );
});

test('hung voters get a limited number of pings', async () => {
  const { clock, wallClock, pings, measurement } = measuring();
  for (let tick = 0; tick < 500; tick += 1) wallClock.ticked();
  assert.equal(await clock.finish(measurement), null);
  assert.equal(pings.length, 22);
});
