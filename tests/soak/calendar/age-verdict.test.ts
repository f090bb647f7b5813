import assert from 'node:assert/strict';
import { test } from 'node:test';
import { compareAges } from './age-verdict.ts';
import type { Life, StepSample } from './calendar-run.ts';

function week(change: (step: number) => Partial<StepSample>, startMs = 100): Life {
  const usual = { memory: 100, disk: 100, revision: 1, keys: 1, cpuMs: 100, callUs: { lock: 100 } };
  return {
    steps: Array.from({ length: 28 }, (_, step) => ({ ...usual, ...change(step) })),
    starts: [
      { day: 7, after: 'kill', cpuMs: startMs },
      { day: 7, after: 'stop', cpuMs: 100 },
    ],
  };
}

function aged(old: Life, young = week(() => ({}))): readonly string[] {
  return compareAges({ old, young }).flatMap(({ measure, hasAged }) => (hasAged ? [measure] : []));
}

test('names each cost that has grown by more than a quarter', () => {
  const old = week(() => ({ memory: 125, disk: 126, callUs: { lock: 126 } }), 126);
  assert.deepEqual(aged(old), ['Disk, MiB', 'Start after a kill, ms of CPU', 'Call: lock, µs of CPU']);
});

test('rare work counts for the day, and not for the call that it meets', () => {
  const old = week((step) => (step === 27 ? { cpuMs: 900, callUs: { lock: 900 } } : {}));
  assert.deepEqual(aged(old), ['A whole day, ms of CPU']);
});

test('the slow first days of a process do not raise the baseline', () => {
  const young = week((step) => ({ callUs: { lock: step < 16 ? 500 : 50 } }));
  assert.deepEqual(
    aged(
      week(() => ({})),
      young,
    ),
    ['Call: lock, µs of CPU'],
  );
});
