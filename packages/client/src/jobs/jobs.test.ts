import assert from 'node:assert/strict';
import { test } from 'node:test';
import { JobProcesses, schedule, SlowJob, until } from '../testing/job-processes.ts';
import { JobRecords } from './job-records.ts';

test('a triggered run begins on one process, and another waits for its end', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  for (let count = 0; count < 2; count += 1) await schedule(processes.add(), slow.work);
  const { jobs } = processes.add();
  let state: string | undefined;
  const triggered = jobs.trigger('job', { waitMs: 100_000 }).then((run) => (state = run?.state ?? 'queued'));
  const first = await slow.nextRun();
  await until('the run is reported', () => {
    if (processes.clock.dateMs() < 9_000) processes.clock.advance(100);
    return state !== undefined;
  });
  assert.equal(await triggered, 'running');
  assert.equal(await jobs.trigger('job'), null);
  assert.equal(slow.runs.length, 0);
  first.end();
  (await slow.nextRun()).end();
});

test('a request that no process takes is withdrawn, also from one that has read it', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  await (await schedule(client, () => undefined)).close();
  const records = new JobRecords(client, 'job');
  const seen = await records.read();
  await assert.rejects(client.jobs.trigger('job', { waitMs: 0 }), /no process took the job job/);
  assert.equal((await records.read()).isRequested, false);
  await client.jobs.runNow('job');
  const requested = await records.read();
  assert.equal(await records.withdraw(seen), false);
  assert.equal(await records.withdraw(requested), true);
  await using lease = await client.grantLease({ ttlSeconds: 100_000 });
  assert.equal(await records.claim(requested, { dueAt: new Date(1), attempt: 1 }, lease, 1), null);
});

test('a trigger that gives up leaves the requests of others, and leaves nothing of other triggers', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  await (await schedule(client, () => undefined)).close();
  const records = new JobRecords(client, 'job');
  const giveUp = (): Promise<void> =>
    assert.rejects(client.jobs.trigger('job', { waitMs: 0 }), {
      code: 'failed-precondition',
      outcome: 'none',
    });
  await Promise.all([giveUp(), giveUp(), giveUp()]);
  assert.equal((await records.read()).isRequested, false);

  const ending = new AbortController();
  let isOver = false;
  const triggered = client.jobs
    .trigger('job', { waitMs: 1e9, signal: ending.signal })
    .finally(() => (isOver = true));
  const refused = assert.rejects(triggered, { code: 'cancelled', outcome: 'unknown' });
  await until('the run is requested', async () => (await records.read()).isRequested);
  await client.jobs.runNow('job');
  ending.abort();
  await until('the call ends', () => {
    if (processes.clock.dateMs() < 1_000) processes.clock.advance(100);
    return isOver;
  });
  await refused;
  await giveUp();
  assert.equal((await records.read()).isRequested, true);
});

test('a cancelled trigger withdraws its request', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  await (await schedule(client, () => undefined)).close();
  const records = new JobRecords(client, 'job');
  const ending = new AbortController();
  let isOver = false;
  const triggered = client.jobs
    .trigger('job', { waitMs: 1e9, signal: ending.signal })
    .finally(() => (isOver = true));
  const refused = assert.rejects(triggered, { code: 'cancelled', outcome: 'none' });
  await until('the run is requested', async () => (await records.read()).isRequested);
  ending.abort();
  await until('the call ends', () => {
    if (processes.clock.dateMs() < 1_000) processes.clock.advance(100);
    return isOver;
  });
  await refused;
  assert.equal((await records.read()).isRequested, false);
  const { revision } = await records.read();
  await assert.rejects(client.jobs.trigger('job', { signal: ending.signal }), { code: 'cancelled' });
  assert.equal((await records.read()).revision, revision);
});

test('the list of jobs passes over keys that belong to no job', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  for (const name of ['a', 'a-b', 'ü'])
    await (await client.schedule(name, '0 0 1 1 *', () => undefined)).close();
  for (const key of ['', '/x', 'a', 'b/x', '\xff/job', '\xff'])
    await client.put(Buffer.from(`schedule/${key}`, 'latin1'), 'x');
  assert.deepEqual(
    (await client.jobs.list()).map(({ name }) => name),
    ['a-b', 'a', 'ü'],
  );
});

test('a failed run keeps its stack and its causes, within a bound, and no other properties', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  const cause = Object.assign(new Error('refused'), { password: 'hunter2' });
  const error = new Error('x'.repeat(20_000), { cause });
  cause.cause = error;
  await schedule(client, async () => Promise.reject(error), { onError: () => undefined });
  await client.jobs.runNow('job');
  await processes.untilHistory('0 failed 1');
  const [{ errorDetails = '' } = {}] = await client.jobs.runs('job');
  assert.match(errorDetails, /x…\n {4}at .*jobs\.test\.ts[^]*Caused by: Error: refused/);
  assert.doesNotMatch(errorDetails, /hunter2/);
  assert.equal(errorDetails.length, 8_000);
});
