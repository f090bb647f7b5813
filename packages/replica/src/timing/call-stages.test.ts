import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallStages } from './call-stages.ts';
import { IndexTimes } from './index-times.ts';
import { LogTimes, type TimedDriver } from './log-times.ts';
import { Periods } from './periods.ts';

function member() {
  const clock = { nowMs: 0, monotonicMs: (): number => clock.nowMs };
  const applier = { longApplies: new Periods() };
  const log = new LogTimes({ clock, applier, store: { appliedIndex: 0 } } as unknown as TimedDriver);
  const stalls = new Periods();
  const at = (nowMs: number, event: () => void): void => {
    clock.nowMs = nowMs;
    event();
  };
  return { clock, log, stalls, at, stages: new CallStages({ clock, log, stalls }, 0, 0) };
}

test('the stages of a forwarded write add up to its time, and a stall counts in none of them', () => {
  const { log, stalls, at, stages } = member();
  stages.enter('admission');
  at(10, () => stages.enter('login'));
  at(30, () => stages.enter('queue'));
  at(60, () => stages.awaitLog('write'));
  at(80, () => stages.awaitLog('write'));
  at(100, () => log.appended.move(7));
  stalls.add(120, 170);
  at(200, () => log.flushed.move(7));
  at(260, () => log.committed.move(9));
  stages.awaitEntry(7);
  const expected = {
    admission: 10,
    login: 20,
    queue: 30,
    flush: 50,
    replication: 100,
    apply: 15,
    'event-loop': 50,
  };
  assert.deepEqual(stages.read(275), expected);
});

test('a stall that the member causes by applying entries counts as apply', () => {
  const { log, stalls, stages } = member();
  stages.awaitLog('write');
  log.appended.move(1);
  log.longApplies.add(10, 310);
  stalls.add(20, 310);
  const { flush, apply, 'event-loop': blocked } = stages.read(320);
  assert.deepEqual([flush, apply, blocked], [20, 300, 0]);
});

test('entries that a new leader has overwritten get new times', () => {
  const { clock, at } = member();
  const times = new IndexTimes(clock);
  at(10, () => times.move(5));
  at(20, () => times.move(9));
  at(30, () => times.move(7));
  assert.deepEqual(
    [5, 7, 8].map((index) => times.reachedMs(index)),
    [10, 20, Infinity],
  );
  at(40, () => times.move(8));
  assert.equal(times.reachedMs(8), 40);
});

test('the records cover the last eight seconds however busy the member is, and forget what is much older', () => {
  const { clock, at, stalls } = member();
  const times = new IndexTimes(clock);
  for (let index = 1; index <= 300_000; index += 1) at(index / 10, () => times.move(index));
  assert(Math.abs(times.reachedMs(220_000) - 22_000) <= 2.1);
  assert(times.reachedMs(1) > 20_000);
  for (let fromMs = 0; fromMs < 100_000; fromMs += 10) stalls.add(fromMs, fromMs + 6);
  assert.equal(stalls.withinMs(92_003, 99_998), 4797);
});
