import assert from 'node:assert/strict';
import test from 'node:test';
import { defineJob, hasSameRules, type JobRules, nextDueMs, replaceDefinition } from './job-definition.ts';

/** The next due time of a job that is due every ten seconds, in seconds. */
async function next(rules: JobRules, after: number, now: number, since = 0): Promise<number> {
  const job = await defineJob('*/10 * * * * *', rules, since * 1000);
  return (await nextDueMs(job, after * 1000, now * 1000)) / 1000;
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
