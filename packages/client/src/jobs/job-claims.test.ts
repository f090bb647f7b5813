import assert from 'node:assert/strict';
import test from 'node:test';
import { ManualClock } from '../testing/index.ts';
import { JobProcesses, PausableClock, schedule, SlowJob, until } from '../testing/job-processes.ts';

const atOnce = { kind: 'wait', until: Promise.resolve() } as const;

/** A process that has claimed a due time, and is paused for longer than its lease lasts before it learns that. */
async function pausedAfterClaim(
  processes: JobProcesses,
  nowMs: number,
): Promise<{ readonly slow: SlowJob; readonly goOn: () => void }> {
  const slow = new SlowJob();
  const clock = new PausableClock();
  clock.advance(nowMs);
  const { faults } = processes.cluster.member(0);
  const answer = Promise.withResolvers<void>();
  // It reads the rules and the state, and claims.
  faults.push(atOnce, atOnce, { kind: 'wait', until: answer.promise });
  await schedule(processes.add(clock), slow.work, { attemptsMax: 2, ttlSeconds: 20 });
  await until('the due time is claimed', () => faults.length === 0);
  clock.pause(25_000);
  return { slow, goOn: answer.resolve };
}

/** A process that has died in the run of the due time after ten seconds. */
async function deadInRun(processes: JobProcesses, attemptsMax: number): Promise<void> {
  const slow = new SlowJob();
  const dying = processes.add();
  await schedule(dying, slow.work, { attemptsMax });
  processes.clock.advance(10_000);
  await slow.nextRun();
  await processes.kill(dying);
}

test('an attempt that is given back does not count', async () => {
  await using processes = await JobProcesses.start();
  await deadInRun(processes, 2);
  const paused = await pausedAfterClaim(processes, 10_000);
  paused.goOn();
  const run = await paused.slow.nextRun();
  assert.deepEqual([run.dueAt.getTime(), run.attempt], [10_000, 2]);
  run.end();
});

test('a claim is not given back after another process has repeated the run', async () => {
  await using processes = await JobProcesses.start();
  const idle = await schedule(processes.add(), () => undefined, { attemptsMax: 2 });
  const { watches } = processes.cluster.member(0);
  await until('the job waits', () => watches.length > 0);
  await idle.close();
  processes.clock.advance(10_000);
  const paused = await pausedAfterClaim(processes, 10_000);
  await processes.endLease();
  const slow = new SlowJob();
  await schedule(processes.add(), slow.work, { attemptsMax: 2 });
  const run = await slow.nextRun();
  const before = watches.length;
  paused.goOn();
  await until('the paused process waits for the other one', () => watches.length > before);
  run.end();
  await until('the run is over', async () => (await processes.history())[0] !== '10 running 2');
  assert.equal((await processes.history())[0], '10 succeeded 2');
  assert.deepEqual(
    paused.slow.runs.filter(({ dueAt }) => dueAt.getTime() === 10_000),
    [],
  );
});

test('a run is not abandoned after another process has repeated it', async () => {
  await using processes = await JobProcesses.start();
  await deadInRun(processes, 1);
  const { faults, watches } = processes.cluster.member(0);
  const answer = Promise.withResolvers<void>();
  // It reads the rules, and then the state, which it learns late.
  faults.push(atOnce, { kind: 'wait', until: answer.promise });
  await schedule(processes.add(), () => undefined);
  await until('the state was read', () => faults.length === 0);
  const slow = new SlowJob();
  await schedule(processes.add(), slow.work, { attemptsMax: 2 });
  const run = await slow.nextRun();
  const before = watches.length;
  answer.resolve();
  await until('the late process waits for the other one', () => watches.length > before);
  run.end();
  await processes.untilHistory('10 succeeded 2');
});

test('old runs are removed even if every process dies in its run', async () => {
  await using processes = await JobProcesses.start();
  for (let count = 1; count <= 3; count += 1) {
    const slow = new SlowJob();
    const dying = processes.add();
    await schedule(dying, slow.work, { historyMax: 2 });
    processes.clock.advance(10_000);
    await slow.nextRun();
    await processes.kill(dying);
  }
  await schedule(processes.add(), () => undefined, { historyMax: 2 });
  await processes.untilHistory('20 abandoned 1', '30 abandoned 1');
});

test('it is no problem if the lease has ended before the claim, or if the changes were compacted', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  const errors: unknown[] = [];
  await schedule(processes.add(), slow.work, { onError: (error) => errors.push(error) });
  const { faults, watches } = processes.cluster.member(0);
  await until('the job waits', () => watches[0]?.requests.length === 1);
  watches[0]?.respond(9, { canceled: true, compactRevision: 9 });
  await until('the job waits again', () => watches[1]?.requests.length === 1);
  faults.push(atOnce, { kind: 'status', code: 5, details: 'etcdserver: requested lease not found' });
  processes.clock.advance(10_000);
  await until('the job runs', () => {
    processes.clock.advance(10);
    return slow.runs.length > 0;
  });
  assert.deepEqual(errors, []);
});

test('processes that wait for a later time do not look when another one begins a run', async () => {
  await using processes = await JobProcesses.start();
  const slow = new SlowJob();
  await schedule(processes.add(), slow.work);
  await schedule(processes.add(new ManualClock()), slow.work);
  const { watches } = processes.cluster.member(0);
  await until('both wait', () => watches.length === 2);
  processes.clock.advance(10_000);
  const run = await slow.nextRun();
  // Give the other one the time of some calls.
  for (let count = 0; count < 5; count += 1) await processes.history();
  assert.equal(watches.length, 2);
  run.end();
});
