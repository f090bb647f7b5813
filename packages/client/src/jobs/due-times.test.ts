import assert from 'node:assert/strict';
import test from 'node:test';
import { DueTimes } from './due-times.ts';

/** The due times from a date on, as text without seconds. */
async function dueTimes(expression: string, from: string, count: number): Promise<string[]> {
  const times = await DueTimes.of(expression, 'Europe/Berlin');
  const found: string[] = [];
  for (let dateMs = Date.parse(from); found.length < count; ) {
    dateMs = times.after(dateMs);
    found.push(new Date(dateMs).toISOString().slice(0, 16));
  }
  return found;
}

test('a time that summer time skips is due after the change, and one that it repeats is due once', async () => {
  assert.deepEqual(await dueTimes('30 2 * * *', '2026-03-28T12:00Z', 2), [
    '2026-03-29T01:00',
    '2026-03-30T00:30',
  ]);
  assert.deepEqual(await dueTimes('30 2 * * *', '2026-10-24T12:00Z', 2), [
    '2026-10-25T00:30',
    '2026-10-26T01:30',
  ]);
  assert.deepEqual(await dueTimes('30 2,3 * * *', '2026-10-24T12:00Z', 2), [
    '2026-10-25T00:30',
    '2026-10-25T02:30',
  ]);
  assert.deepEqual(await dueTimes('30 * * * *', '2026-10-24T23:45Z', 3), [
    '2026-10-25T00:30',
    '2026-10-25T01:30',
    '2026-10-25T02:30',
  ]);
});

test('a due time is after a date, or at it or before', async () => {
  const times = await DueTimes.of('*/10 * * * * *', 'UTC');
  assert.equal(times.after(10_000), 20_000);
  assert.equal(times.after(19_999), 20_000);
  assert.equal(times.latestUntil(20_000), 20_000);
  assert.equal(times.latestUntil(19_999), 10_000);
});

test('a wrong expression, a wrong time zone, and an expression that is never due are refused', async () => {
  for (const [expression, zone, reason] of [
    ['every day', 'UTC', /not a cron expression in the time zone UTC: "every day"/],
    ['2126-01-01T00:00:00', 'UTC', /a single date/],
    ['61 * * * *', 'UTC', /minute: 61/],
    ['* * * * *', 'Mars/Olympus', /Mars\/Olympus/],
    ['0 0 30 2 *', 'UTC', /0 0 30 2 \* is never due/],
  ] as const) {
    await assert.rejects(DueTimes.of(expression, zone), { code: 'invalid-argument', message: reason });
  }
});
