import assert from 'node:assert/strict';
import { once } from 'node:events';
import test from 'node:test';
import { JobProcesses, noLeader, PausableClock, schedule, SlowJob, until } from '../testing/job-processes.ts';

test('a run that ends while the job is being closed is recorded after an outage', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  const job = await schedule(processes.add(), slow.work);
  processes.clock.advance(10_000);
  const run = await slow.nextRun();
  let isClosed = false;
  const closing = job.close().then(() => (isClosed = true));
  processes.cluster.member(0).faults.push(noLeader, noLeader);
  run.end();
  await until('the job is closed', () => {
    processes.clock.advance(100);
    return isClosed;
  });
  await closing;
  assert.deepEqual(await processes.history(), ['10 succeeded 1']);
});

test('a run does not begin if the process was paused until its lease had ended', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  const clock = new PausableClock();
  const member = processes.cluster.member(0);
  await schedule(processes.add(clock), slow.work, { ttlSeconds: 20 });
  await until('the job waits', () => member.watches.length > 0);
  const answer = Promise.withResolvers<void>();
  member.faults.push({ kind: 'wait', until: Promise.resolve() }, { kind: 'wait', until: answer.promise });
  clock.advance(10_000);
  await until('the due time is claimed', () => member.faults.length === 0);
  clock.pause(25_000);
  answer.resolve();
  const run = await slow.nextRun();
  assert.equal(run.dueAt.getTime(), 30_000);
  run.end();
  await processes.untilHistory('30 succeeded 1');
});

test('a failure is recorded before it is reported, because that may end the process', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  const fail = (): void => {
    throw new Error('the disk is full');
  };
  let isReported = false;
  const onError = (): void => {
    isReported = true;
    void client.close();
  };
  await schedule(client, fail, { onError });
  processes.clock.advance(10_000);
  await until('the failure is reported', () => isReported);
  assert.deepEqual(await processes.history(), ['10 failed 1']);
});

test('a job goes on if onError throws', async () => {
  await using processes = await JobProcesses.start();
  const fail = (): void => {
    throw new Error('the disk is full');
  };
  const onError = (): void => {
    throw new Error('no logger');
  };
  await schedule(processes.add(), fail, { onError });
  const warned = once(process, 'warning');
  processes.clock.advance(10_000);
  const [warning] = await warned;
  assert.match(String(warning), /onError of the job job has thrown: Error: no logger/);
  processes.clock.advance(10_000);
  await processes.untilHistory('10 failed 1', '20 failed 1');
});

test('the end of a run is recorded when the cluster accepts that again, and not only after outages', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  const errors: unknown[] = [];
  await schedule(processes.add(), slow.work, { attemptsMax: 2, onError: (error) => errors.push(error) });
  processes.clock.advance(10_000);
  const run = await slow.nextRun();
  const full = { kind: 'status', code: 8, details: 'etcdserver: mvcc: database space exceeded' } as const;
  const { faults } = processes.cluster.member(0);
  // Each attempt has three requests: the write, the trim that follows its refusal, and the retry.
  faults.push(...Array.from({ length: 6 }, () => full));
  run.end();
  await until('the cluster has refused it twice', () => {
    processes.clock.advance(10);
    return faults.length === 0;
  });
  await until('the end is recorded', async () => {
    processes.clock.advance(10);
    return (await processes.history()).join() !== '10 running 1';
  });
  assert.deepEqual(await processes.history(), ['10 succeeded 1']);
  assert.equal(errors.length, 1);
  assert.match(String(errors[0]), /space/);
});

test('a due time has its turn although its process was cut off between the claim and the answer', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  const member = processes.cluster.member(0);
  await schedule(processes.add(), slow.work, { missed: 'all', ttlSeconds: 20, onError: () => undefined });
  await until('the job waits', () => member.watches.length > 0);
  member.faults.push({ kind: 'wait', until: Promise.resolve() }, { kind: 'disconnect', when: 'after' });
  member.always = noLeader;
  processes.clock.advance(10_000);
  await until('the answer was lost', () => member.faults.length === 0);
  await processes.endLease();
  processes.clock.advance(20_000);
  member.always = null;
  await until('the job runs', () => {
    processes.clock.advance(10);
    return slow.runs.length > 0;
  });
  const run = await slow.nextRun();
  assert.deepEqual([run.dueAt.getTime(), run.attempt], [10_000, 1]);
});

test('a failure is recorded although what was thrown has no text', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  const fail = (): void => {
    throw Object.create(null);
  };
  await schedule(client, fail, { onError: () => undefined });
  processes.clock.advance(10_000);
  await processes.untilHistory('10 failed 1');
  const [run] = await client.jobs.runs('job');
  assert.equal(run?.error, 'a value that cannot be converted to text');
});

test('a job can be closed at once while the cluster does not answer', async () => {
  await using processes = await JobProcesses.start();
  const member = processes.cluster.member(0);
  const job = await schedule(processes.add(), () => undefined);
  await until('the job waits', () => member.watches.length > 0);
  member.faults.push({ kind: 'hang' });
  processes.clock.advance(10_000);
  await until('the cluster was asked', () => member.faults.length === 0);
  await job.close();
  assert.deepEqual(await processes.history(), []);
});

test('a closed client schedules nothing', async () => {
  await using processes = await JobProcesses.start();
  const client = processes.add();
  await client.close();
  await assert.rejects(
    schedule(client, () => undefined),
    { code: 'client-closed' },
  );
});
