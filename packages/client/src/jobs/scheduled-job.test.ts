import assert from 'node:assert/strict';
import test from 'node:test';
import { operation } from '../keys/operation.ts';
import type { JobRun } from './scheduled-job.ts';
import { ManualClock } from '../testing/index.ts';
import { JobProcesses, noLeader, patient, schedule, SlowJob, until } from '../testing/job-processes.ts';

test('each due time runs once, on one of the processes', async () => {
  await using processes = await JobProcesses.start();
  const runs: JobRun[] = [];
  for (let count = 0; count < 3; count += 1) await schedule(processes.add(), (run) => runs.push(run));
  for (let count = 1; count <= 5; count += 1) {
    processes.clock.advance(10_000);
    await until('the job has run', () => runs.length >= count);
  }
  assert.equal(runs.length, 5);
  await processes.untilHistory(
    '10 succeeded 1',
    '20 succeeded 1',
    '30 succeeded 1',
    '40 succeeded 1',
    '50 succeeded 1',
  );
  const tokens = runs.map(({ fencingToken }) => fencingToken);
  assert.deepEqual(
    tokens,
    [...new Set(tokens)].toSorted((left, right) => left - right),
  );
});

test('the run of a process that died is abandoned, and the next due time has its turn', async () => {
  await using processes = await JobProcesses.start();
  const [first, second] = [new SlowJob(), new SlowJob()];
  const dying = processes.add();
  await schedule(dying, first.work);
  processes.clock.advance(10_000);
  await first.nextRun();
  await schedule(processes.add(), second.work);
  await processes.kill(dying);
  assert.deepEqual(await processes.historyAfter('10 running 1'), ['10 abandoned 1']);
  processes.clock.advance(10_000);
  const next = await second.nextRun();
  assert.equal(next.dueAt.getTime(), 20_000);
  next.end();
  await processes.untilHistory('10 abandoned 1', '20 succeeded 1');
});

test('the run of a process that died is repeated as often as the job permits', async () => {
  await using processes = await JobProcesses.start();
  const job = new SlowJob();
  const clients = [processes.add(), processes.add(), processes.add()];
  const tokens: number[] = [];
  processes.clock.advance(1_000);
  for (const [index, client] of clients.entries()) {
    await schedule(client, job.work, { attemptsMax: 2 });
    if (index === 0) processes.clock.advance(9_000);
    if (index === 2) break;
    const run = await job.nextRun();
    assert.equal(run.attempt, index + 1);
    assert.equal(run.dueAt.getTime(), 10_000);
    tokens.push(run.fencingToken);
    await processes.kill(client);
  }
  assert.deepEqual(await processes.historyAfter('10 running 2'), ['10 abandoned 2']);
  assert.ok((tokens[1] ?? 0) > (tokens[0] ?? 0));
  assert.deepEqual(job.runs, []);
});

test('a run is not repeated when that is too late', async () => {
  await using processes = await JobProcesses.start();
  const job = new SlowJob();
  const rules = { attemptsMax: 2, lateMaxMs: 5_000 };
  const dying = processes.add();
  await schedule(dying, job.work, rules);
  processes.clock.advance(10_000);
  await job.nextRun();
  await processes.kill(dying);
  processes.clock.advance(6_000);
  await schedule(processes.add(), job.work, rules);
  assert.deepEqual(await processes.historyAfter('10 running 1'), ['10 abandoned 1']);
});

test('a run whose lease was lost is told to stop, and its end does not count after another run', async () => {
  await using processes = await JobProcesses.start();
  const [first, second] = [new SlowJob(), new SlowJob()];
  await schedule(processes.add(), first.work, { attemptsMax: 2, ttlSeconds: 20 });
  processes.clock.advance(10_000);
  const paused = await first.nextRun();
  assert.ok(!paused.signal.aborted);
  // The fake cluster renews no lease.
  processes.clock.advance(20_000);
  assert.ok(paused.signal.aborted);
  const other = processes.add();
  await schedule(other, second.work, { attemptsMax: 2 });
  await processes.endLease();
  const repeated = await second.nextRun();
  assert.equal(repeated.attempt, 2);
  const write = operation.put('result', 'of the paused process');
  const { succeeded } = await other.transaction().if(paused.held).then(write).commit();
  assert.equal(succeeded, false);
  const { watches } = processes.cluster.member(0);
  const before = watches.length;
  paused.end();
  await until('the paused process waits for the other one', () => watches.length > before);
  assert.deepEqual(await processes.history(), ['10 running 2']);
  repeated.end();
  await processes.untilHistory('10 succeeded 2');
});

test('a run does not begin if its lease was lost meanwhile, and its due time is given back', async () => {
  await using processes = await JobProcesses.start();
  const job = new SlowJob();
  const paused = processes.add();
  const member = processes.cluster.member(0);
  await schedule(paused, job.work, { ttlSeconds: 20 });
  const answer = Promise.withResolvers<void>();
  await until('the job waits', () => member.watches.length > 0);
  // The claim takes effect, and is answered when the lease has been lost.
  member.faults.push({ kind: 'wait', until: Promise.resolve() }, { kind: 'wait', until: answer.promise });
  processes.clock.advance(10_000);
  await until('the due time is claimed', () => member.faults.length === 0);
  processes.clock.advance(25_000);
  answer.resolve();
  await schedule(processes.add(), job.work);
  const run = await job.nextRun();
  assert.equal(run.dueAt.getTime(), 30_000);
  assert.equal(run.signal.aborted, false);
  run.end();
  await processes.untilHistory('30 succeeded 1');
});

test('a claim whose answer was lost is recognized', async () => {
  await using processes = await JobProcesses.start();
  const job = new SlowJob();
  const member = processes.cluster.member(0);
  await schedule(processes.add(), job.work);
  await until('the job waits', () => member.watches.length > 0);
  member.faults.push({ kind: 'wait', until: Promise.resolve() }, { kind: 'disconnect', when: 'after' });
  processes.clock.advance(10_000);
  await until('the answer was lost', () => member.faults.length === 0);
  await until('the claim is repeated', () => {
    processes.clock.advance(100);
    return job.runs.length > 0;
  });
  const run = await job.nextRun();
  assert.equal(run.attempt, 1);
  run.end();
  await processes.untilHistory('10 succeeded 1');
});

test('runs do not overlap, and one run makes up for the due times that were missed', async () => {
  await using processes = await JobProcesses.start();
  const job = new SlowJob();
  await schedule(processes.add(), job.work);
  await schedule(processes.add(), job.work);
  processes.clock.advance(10_000);
  const first = await job.nextRun();
  processes.clock.advance(35_000);
  await processes.untilHistory('10 running 1');
  assert.deepEqual(job.runs, []);
  first.end();
  (await job.nextRun()).end();
  await processes.untilHistory('10 succeeded 1', '40 succeeded 1');
});

test('with missed: all, every due time has its turn, also after an outage', async () => {
  await using processes = await JobProcesses.start();
  const member = processes.cluster.member(0);
  const runs: JobRun[] = [];
  const onError = (): void => undefined;
  await schedule(processes.add(), (run) => runs.push(run), { missed: 'all', onError });
  await until('the job waits', () => member.watches.length > 0);
  member.always = noLeader;
  processes.clock.advance(30_000);
  await until('the cluster was asked', () => member.calls.filter((call) => call === 'Txn').length > 3);
  member.always = null;
  await until('the job has run', () => {
    // Pauses between attempts need the clock.
    if (runs.length === 0) processes.clock.advance(10);
    return runs.length === 3;
  });
  await processes.untilHistory('10 succeeded 1', '20 succeeded 1', '30 succeeded 1');
});

test('a job can be scheduled before the cluster can be reached, and tells once about the outage', async () => {
  await using processes = await JobProcesses.start();
  const member = processes.cluster.member(0);
  const errors: unknown[] = [];
  const slow = new SlowJob();
  member.always = noLeader;
  const scheduling = schedule(processes.add(), slow.work, { onError: (error) => errors.push(error) });
  await until('it was tried three times', () => {
    processes.clock.advance(10);
    return member.calls.filter((call) => call === 'Txn').length >= 3;
  });
  await scheduling;
  member.always = null;
  await until('the job runs', () => {
    processes.clock.advance(100);
    return slow.runs.length > 0;
  });
  assert.equal(errors.length, 1);
  assert.match(String(errors[0]), /no leader/);
});

test('a job whose keys were deleted begins anew, and repeats nothing', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  const dueAt: number[] = [];
  await schedule(client, (run) => dueAt.push(run.dueAt.getTime()), { missed: 'all' });
  processes.clock.advance(10_000);
  await processes.untilHistory('10 succeeded 1');
  await client.deleteRange({ prefix: 'schedule/' });
  await until('the job is there', async () => (await client.jobs.list()).length === 1);
  processes.clock.advance(10_000);
  await processes.untilHistory('20 succeeded 1');
  assert.deepEqual(dueAt, [10_000, 20_000]);
});

test('a due time that was missed has its turn although a rule has changed', async () => {
  await using processes = await JobProcesses.start();
  const job = await schedule(processes.add(), () => undefined);
  await job.close();
  processes.clock.advance(15_000);
  await schedule(processes.add(), () => undefined, { attemptsMax: 2 });
  await processes.untilHistory('10 succeeded 1');
});

test('a process notices within a minute that a record of a later time was deleted', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  await schedule(processes.add(), slow.work);
  const ahead = new ManualClock();
  ahead.advance(1_000_000_000_000);
  const hasty = await schedule(processes.add(ahead), () => undefined);
  await processes.untilHistory('1000000000 succeeded 1');
  await hasty.close();
  await processes.add().deleteRange({ prefix: 'schedule/job/runs/' });
  await until('the job runs', () => {
    processes.clock.advance(60_000);
    return slow.runs.length > 0;
  });
});

test('a process that starts after a due time makes up for it, unless the job is new', async () => {
  await using processes = await JobProcesses.start();
  const job = new SlowJob();
  processes.clock.advance(15_000);
  const first = await schedule(processes.add(), job.work);
  await first.close();
  processes.clock.advance(10_000);
  await schedule(processes.add(), job.work);
  (await job.nextRun()).end();
  await processes.untilHistory('20 succeeded 1');
});

test('the expression that was scheduled last holds for all processes', async () => {
  await using processes = await JobProcesses.start();
  const job = new SlowJob();
  await schedule(processes.add(), job.work);
  const newer = processes.add();
  await newer.schedule('job', '*/30 * * * * *', job.work, patient);
  await newer.close();
  processes.clock.advance(29_000);
  await processes.untilHistory();
  processes.clock.advance(1_000);
  (await job.nextRun()).end();
  await processes.untilHistory('30 succeeded 1');
});

test('a process whose clock is behind does not repeat what another has run', async () => {
  await using processes = await JobProcesses.start();
  const late = new ManualClock();
  const runs: JobRun[] = [];
  await schedule(processes.add(), (run) => runs.push(run));
  await schedule(processes.add(late), (run) => runs.push(run));
  processes.clock.advance(10_000);
  await until('the job has run', () => runs.length >= 1);
  late.advance(10_000);
  processes.clock.advance(10_000);
  await until('the job has run again', () => runs.length >= 2);
  late.advance(10_000);
  await processes.untilHistory('10 succeeded 1', '20 succeeded 1');
  assert.equal(runs.length, 2);
});

test('close ends a run and waits for it; the next process sees what became of it', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  const job = await schedule(processes.add(), slow.work);
  processes.clock.advance(10_000);
  const run = await slow.nextRun();
  let isClosed = false;
  const closing = job.close().then(() => (isClosed = true));
  assert.ok(run.signal.aborted);
  await processes.untilHistory('10 running 1');
  assert.equal(isClosed, false);
  run.fail(new Error('stopped half way'));
  await closing;
  assert.deepEqual(await processes.history(), ['10 running 1']);
  await schedule(processes.add(), slow.work);
  assert.deepEqual(await processes.historyAfter('10 running 1'), ['10 abandoned 1']);
});

test('a job that is closed during a claim gives it back, with the request for it', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  const client = processes.add();
  const member = processes.cluster.member(0);
  const job = await schedule(client, slow.work);
  await until('the job waits', () => member.watches.length > 0);
  processes.clock.advance(5_000);
  const [atOnce, answer] = [Promise.resolve(), Promise.withResolvers<void>()];
  // The request, the state that the job reads, and the claim.
  for (const end of [atOnce, atOnce, answer.promise]) member.faults.push({ kind: 'wait', until: end });
  await client.jobs.runNow('job');
  await until('the run is claimed', () => member.faults.length === 0);
  const closing = job.close();
  answer.resolve();
  await closing;
  assert.deepEqual(await processes.history(), []);
  await schedule(processes.add(), slow.work);
  const run = await slow.nextRun();
  assert.equal(run.dueAt.getTime(), 5_000);
  assert.equal(run.signal.aborted, false);
});

test('what a run throws is reported and recorded, and old runs are removed', async () => {
  await using processes = await JobProcesses.start();
  const errors: unknown[] = [];
  const fail = (): void => {
    throw new Error('the disk is full');
  };
  await schedule(processes.add(), fail, { historyMax: 2, onError: (error) => errors.push(error) });
  for (let count = 1; count <= 4; count += 1) {
    processes.clock.advance(10_000);
    await until('the job has failed', () => errors.length === count);
    await until(
      'its end is recorded',
      async () => (await processes.history()).at(-1) === `${count}0 failed 1`,
    );
  }
  await processes.untilHistory('30 failed 1', '40 failed 1');
  const [latest] = await processes.add().jobs.runs('job', { limit: 1 });
  assert.equal(latest?.error, 'Error: the disk is full');
  assert.equal(latest.endedAt?.getTime(), 40_000);
});

test('a job can be listed, and run now', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  const slow = new SlowJob();
  await client.schedule('job', '@daily', slow.work, patient);
  await client.schedule('job-2', '0 3 * * *', slow.work, { ...patient, timeZone: 'Europe/Berlin' });
  processes.clock.advance(5_000);
  await client.jobs.runNow('job');
  const run = await slow.nextRun();
  assert.equal(run.dueAt.getTime(), 5_000);
  // A request during a run leads to another one.
  await client.jobs.runNow('job');
  run.end();
  (await slow.nextRun()).end();
  await processes.untilHistory('5 succeeded 1', '5.001 succeeded 1');
  const list = await client.jobs.list();
  assert.deepEqual(
    list.map(({ name, nextDueAt, latestRun }) => [name, nextDueAt?.toISOString(), latestRun?.state]),
    [
      ['job-2', '1970-01-01T02:00:00.000Z', undefined],
      ['job', '1970-01-02T00:00:00.000Z', 'succeeded'],
    ],
  );
  await assert.rejects(client.jobs.runNow('other'), { code: 'failed-precondition' });
});

test('a wrong name or option is refused', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  const idle = (): void => undefined;
  await assert.rejects(client.schedule('a/b', '@daily', idle), {
    code: 'invalid-argument',
    message: /"a\/b"/,
  });
  await assert.rejects(client.schedule('a', 'daily', idle), { code: 'invalid-argument' });
  await assert.rejects(client.schedule('a', '@daily', idle, { ttlSeconds: 0 }), { code: 'invalid-argument' });
  for (const historyMax of [1, 1_001]) {
    await assert.rejects(client.schedule('a', '@daily', idle, { historyMax }), {
      code: 'invalid-argument',
      message: new RegExp(`historyMax must be an integer from 2 to 1000, got ${historyMax}`),
    });
  }
  assert.deepEqual(await client.jobs.list(), []);
});
