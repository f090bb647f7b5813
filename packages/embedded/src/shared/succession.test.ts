import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Succession } from './succession.ts';

function after(...states) {
  const succession = new Succession();
  for (const state of states) succession.follows(state, 0);
  succession.hostEnded(0);
  return succession;
}

test('the first successor tries the lock at once, and every other one within half a second', () => {
  assert.equal(after({ isOpen: true, rank: 0 }).isTurn(0), true);
  for (const rank of [1, 2, 1_000]) {
    const succession = after({ isOpen: true, rank });
    assert.deepEqual([succession.isTurn(0), succession.isTurn(500)], [false, true]);
  }
});

test('a rank outlasts a host that never opened, but not an open host that gives none, or a handover to this process', () => {
  const second = { isOpen: true, rank: 1 };
  assert.equal(after(second, { isOpen: false }).isTurn(0), false);
  assert.equal(after(second, { isOpen: true }).isTurn(0), true);
  assert.equal(after(second, { isOpen: false, rank: 1, isChosen: true }).isTurn(0), true);
});

test('after a handover the next one waits a minute, also under later hosts', () => {
  const [host, heir] = [new Succession(), new Succession()];
  host.beginsHandover(0);
  heir.follows({ isOpen: true, handoverPauseSeconds: host.handoverPauseSeconds(20_000) }, 0);
  heir.follows({ isOpen: true, handoverPauseSeconds: 0 }, 1_000);
  assert.deepEqual([heir.handoverPauseSeconds(39_999), heir.handoverPauseSeconds(40_000)], [1, 0]);
});

test('the pause ends when the backup has run for five seconds or closes in order, but not when it crashes', () => {
  const running = { isOpen: true, isReady: true, failure: null, capabilities: ['backup'] };
  const pauseAfter = (state, nowMs) => {
    const [host, guest] = [0, 1].map(() => after({ isOpen: false, handoverPauseSeconds: 60 }));
    host.hosts(running, 0);
    host.hosts(state, nowMs);
    guest.follows({ ...state, handoverPauseSeconds: host.handoverPauseSeconds(nowMs) }, nowMs);
    return guest.handoverPauseSeconds(nowMs);
  };
  assert.deepEqual([pauseAfter(running, 4_000), pauseAfter(running, 5_000)], [56, 0]);
  assert.equal(pauseAfter({ ...running, isOpen: false }, 1_000), 0);
  assert.equal(pauseAfter({ ...running, isOpen: false, failure: { message: 'disk' } }, 1_000), 59);
});

test('a chosen process whose start fails leaves the lock to the previous host', () => {
  const [host, chosen] = [new Succession(), after({ isOpen: false, isChosen: true })];
  host.handedOver(0);
  assert.deepEqual([chosen.isTurn(0), host.isTurn(0)], [true, false]);
  chosen.failedToStart(0);
  assert.deepEqual([chosen.isChosen, chosen.isTurn(1_000), host.isTurn(1_000)], [false, false, true]);
});
