import assert from 'node:assert/strict';
import { test } from 'node:test';
import { WriteAdmission } from './write-admission.ts';

/** A queue of 1,000 writes, of which ten are applied in a second. */
function longQueue() {
  let [nowMs, idleMs] = [0, 0];
  const admission = new WriteAdmission(
    { monotonicMs: () => nowMs, idleMs: () => idleMs, defer: () => undefined },
    0,
  );
  const tickets = Array.from({ length: 1000 }, () => admission.shedder.enter());
  return {
    /** Works for three seconds. */
    work(percent: { readonly idle: number; readonly applying: number }): void {
      for (const ticket of tickets.splice(0, 30)) {
        nowMs += 100;
        idleMs += percent.idle;
        admission.applyingMs += percent.applying;
        admission.applied(0, ticket);
        admission.tick(nowMs);
      }
    },
    refuses: (bytes: number, count = 1, caller = {}) =>
      admission.refuses({ caller, deadlineMs: nowMs + 5000 }, bytes, count),
  };
}

test('a small write is refused while the member waits or applies, and not while requests use up the processor', () => {
  const queue = longQueue();
  for (const [idle, applying, isRefused] of [
    [60, 10, true],
    [0, 10, false],
    [0, 90, true],
    [0, 10, false],
    [60, 10, true],
  ] as const) {
    queue.work({ idle, applying });
    assert.deepEqual([queue.refuses(100), queue.refuses(10_000, 100)], [isRefused, isRefused]);
  }
});

test('a large write is refused although the processor is used up, and so is a small one right behind it', () => {
  const [queue, caller] = [longQueue(), {}];
  queue.work({ idle: 0, applying: 10 });
  assert.deepEqual(
    [queue.refuses(100_000, 1, caller), queue.refuses(100, 1, caller), queue.refuses(100)],
    [true, true, false],
  );
});

test('forwarded writes that were lost do not keep a follower refusing', () => {
  let nowMs = 0;
  const admission = new WriteAdmission({ monotonicMs: () => nowMs, defer: () => undefined }, 1000);
  const refuses = () => admission.refuses({ caller: {}, deadlineMs: nowMs + 5000 }, 100);
  const tickets = Array.from({ length: 200 }, () => admission.shedder.enter());
  for (let sequence = 0; sequence < 30; sequence += 1) {
    nowMs += 100;
    admission.applied(sequence, tickets[sequence]);
  }
  assert.equal(refuses(), true);
  for (let sequence = 30; sequence < 200; sequence += 1) admission.abandoned(sequence, tickets[sequence]!);
  assert.equal(refuses(), false);
  const probe = admission.shedder.enter();
  assert.equal(refuses(), true);
  admission.applied(30);
  assert.equal(admission.shedder.size, 170);
  admission.applied(200, probe);
  assert.equal(admission.shedder.size, 0);
});
