import assert from 'node:assert/strict';
import test from 'node:test';
import {
  defineJob,
  hasSameRules,
  type JobRules,
  nextDueMs,
  replaceDefinition,
  turnAt,
} from './job-definition.ts';

/** The next due time of a job that is due every ten seconds, in seconds. */
async function next(rules: JobRules, after: number, now: number, since = 0): Promise<number> {
  const job = await defineJob('*/10 * * * * *', rules, since * 1000);
  return (await nextDueMs(job, { dueAt: new Date(after * 1000) }, now * 1000)) / 1000;
}

test('of the due times that were missed, the latest or all have their turn', async () => {
  assert.equal(await next({}, 10, 15), 20);
  assert.equal(await next({}, 10, 20), 20);
  assert.equal(await next({}, 10, 55), 50);
  assert.equal(await next({ missed: 'all' }, 10, 55), 20);
  assert.equal(await next({ missed: 'all' }, 50, 55), 60);
});

test('a due time that is too late has no turn', async () => {
  assert.equal(await next({ missed: 'all', lateMaxMs: 25_000 }, 10, 55), 30);
  assert.equal(await next({ missed: 'all', lateMaxMs: 25_000 }, 10, 55.001), 40);
  assert.equal(await next({ lateMaxMs: 0 }, 10, 50), 50);
  assert.equal(await next({ lateMaxMs: 4_999 }, 10, 55), 60);
});

test('what was due before the rules were written has no turn', async () => {
  assert.equal(await next({ missed: 'all' }, 10, 55, 34), 40);
});

test('rules are checked and compared', async () => {
  const job = await defineJob('* * * * *', {}, 1);
  assert.ok(hasSameRules(job, await defineJob('* * * * *', { timeZone: 'UTC', attemptsMax: 1 }, 2)));
  assert.ok(!hasSameRules(job, await defineJob('* * * * *', { attemptsMax: 2 }, 1)));
  for (const rules of [{ missed: 'some' }, { lateMaxMs: -1 }, { attemptsMax: 0 }]) {
    await assert.rejects(defineJob('* * * * *', rules as JobRules, 0), { code: 'invalid-argument' });
  }
});

test('only another expression or time zone decides anew since when times are due', async () => {
  const stored = await defineJob('* * * * *', {}, 1);
  const sinceMs = async (expression: string, rules: JobRules): Promise<number> =>
    Date.parse(replaceDefinition(stored, await defineJob(expression, rules, 2)).since);
  assert.equal(await sinceMs('* * * * *', { attemptsMax: 2 }), 1);
  assert.equal(await sinceMs('* * * * *', { timeZone: 'Europe/Berlin' }), 2);
  assert.equal(await sinceMs('*/2 * * * *', {}), 2);
});

test("a zone is refused if it would mean the host's zone, or is an abbreviation outside the IANA database", async () => {
  for (const timeZone of ['', ' ', null, false, 60, 'BST', 'ist', 'PST', 'CEST', 'local'])
    await assert.rejects(defineJob('0 3 * * *', { timeZone }, 0), { code: 'invalid-argument' });
  for (const timeZone of [
    'UTC',
    'utc',
    'CET',
    'Japan',
    'Asia/Kolkata',
    'Europe/Kyiv',
    'Etc/GMT+1',
    'EST5EDT',
  ])
    assert.equal((await defineJob('0 3 * * *', { timeZone }, 0)).timeZone, timeZone);
});

test('a job that was stored with a zone that is refused now stays readable', async () => {
  const job = await defineJob('* * * * *', {}, 0);
  for (const timeZone of ['', null, 'BST'])
    assert.equal(await nextDueMs({ ...job, timeZone }, null, 0), 60_000);
});

test('a fixed local time has one turn, although the process that ran it knew other rules for the zone', async () => {
  const iso = (ms) => new Date(ms).toISOString().slice(0, 16);
  // Lagos has UTC+1 all year, and Johannesburg UTC+2. They stand for other rules of Berlin.
  for (const [expression, otherRules, ranAt, next] of [
    ['0 3 * * *', 'Africa/Johannesburg', '2026-01-15T01:00Z', '2026-01-16T02:00'],
    ['0 3,15 * * *', 'Africa/Johannesburg', '2026-01-15T01:00Z', '2026-01-15T14:00'],
    ['0 3 * * *', 'Africa/Lagos', '2026-07-15T02:00Z', '2026-07-16T01:00'],
    ['30 2 * * *', 'Africa/Johannesburg', '2026-03-29T00:30Z', '2026-03-30T00:30'],
    ['30 2,3 * * *', 'Europe/Berlin', '2026-03-29T01:00Z', '2026-03-29T01:30'],
    ['30 2 * * *', 'Europe/Berlin', '2026-10-25T00:30Z', '2026-10-26T01:30'],
    ['15,45 2 * * *', 'Europe/Berlin', '2026-10-25T00:15Z', '2026-10-25T00:45'],
    ['0 */6 * * *', 'Africa/Johannesburg', '2026-01-15T04:00Z', '2026-01-15T11:00'],
    ['*/30 3 * * *', 'Africa/Johannesburg', '2026-01-15T01:30Z', '2026-01-16T02:00'],
    ['*/30 2 * * *', 'Europe/Berlin', '2026-10-25T00:30Z', '2026-10-25T01:00'],
    ['*/30 2 * * *', 'Europe/Berlin', '2026-10-25T01:00Z', '2026-10-25T01:30'],
    ['0 * * * *', 'Africa/Johannesburg', '2026-01-15T01:00Z', '2026-01-15T02:00'],
  ]) {
    const job = await defineJob(expression, { timeZone: 'Europe/Berlin' }, 0);
    const latest = await turnAt({ ...job, timeZone: otherRules }, Date.parse(ranAt));
    assert.equal(iso(await nextDueMs(job, latest, Date.parse(ranAt))), next, `${expression} after ${ranAt}`);
  }
});

test("the local time of a run does not count after the job's zone has changed", async () => {
  const before = await defineJob('0 3 * * *', { timeZone: 'Asia/Tokyo' }, 0);
  const latest = await turnAt(before, Date.parse('2026-01-14T18:00Z'));
  const changedMs = Date.parse('2026-01-14T19:00Z');
  const job = await defineJob('0 3 * * *', { timeZone: 'Europe/Berlin' }, changedMs);
  assert.equal(await nextDueMs(job, latest, changedMs), Date.parse('2026-01-15T02:00Z'));
});
