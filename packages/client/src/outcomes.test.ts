import assert from 'node:assert/strict';
import test from 'node:test';
import { toAddedMember } from './administration/cluster.ts';
import { JobProcesses, schedule, until } from './testing/job-processes.ts';

const noLeader = { kind: 'status', code: 14, details: 'etcdserver: no leader', outcome: 'none' } as const;
const passes = { kind: 'wait', until: Promise.resolve() } as const;

test('a call that fails after a part of it took effect has the outcome unknown', async () => {
  await using processes = await JobProcesses.start();
  const [client, member] = [processes.add(), processes.cluster.member(0)];
  const entries = Array.from({ length: 129 }, (_, number) => [`k${number}`, ''] as const);
  member.faults.push(noLeader, passes, noLeader);
  await assert.rejects(client.putMany(entries, { chunked: true }), { outcome: 'none', completed: 0 });
  await assert.rejects(client.putMany(entries, { chunked: true }), { outcome: 'unknown', completed: 128 });

  await (await schedule(client, () => undefined)).close();
  member.faults.push(passes, noLeader, passes, passes, noLeader);
  await assert.rejects(client.jobs.trigger('job'), { code: 'no-leader', outcome: 'none' });
  await assert.rejects(client.jobs.trigger('job'), { code: 'no-leader', outcome: 'unknown' });

  const lease = await client.grantLease({ ttlSeconds: 3_600 });
  await assert.rejects(lease.revoke({ signal: AbortSignal.abort() }), {
    code: 'cancelled',
    outcome: 'unknown',
  });
  assert.ok(lease.lost.aborted);
});

test('a waiter that gives up has the outcome none only if its key is gone', async () => {
  await using processes = await JobProcesses.start();
  const [client, member] = [processes.add(), processes.cluster.member(0)];
  await client.lock('job', { ttlSeconds: 3_600 });
  const lease = await client.grantLease({ ttlSeconds: 3_600 });
  for (const [faults, outcome] of [
    [[], 'none'],
    [[noLeader], 'unknown'],
  ] as const) {
    const watches = member.watches.length;
    const waiting = client.lock('job', { lease, waitMs: 10 });
    await until('it waits', () => member.watches.length > watches);
    member.faults.push(...faults);
    processes.clock.advance(10);
    await assert.rejects(waiting, { code: 'deadline-exceeded', outcome });
    if (outcome === 'none') assert.equal(await client.count({ prefix: 'job/' }), 1);
  }
  await until('the key is deleted in the background', async () => {
    processes.clock.advance(10);
    return (await client.count({ prefix: 'job/' })) === 1;
  });
});

test('a key that a delayed request creates after the clean-up is deleted, and that of the next call is not', async () => {
  await using processes = await JobProcesses.start();
  const [client, member] = [processes.add(), processes.cluster.member(0)];
  const lease = await client.grantLease({ id: 1n, ttlSeconds: 100_000 });
  const ending = new AbortController();
  member.faults.push(passes, { kind: 'hang' });
  const waiting = client.lock('job', { lease, signal: ending.signal });
  await until('the request is under way', () => member.faults.length === 0);
  ending.abort();
  await assert.rejects(waiting, { code: 'cancelled', outcome: 'unknown' });
  // A check begins only when the one before has ended.
  const checkOnce = async (): Promise<void> => {
    const before = member.calls.length;
    await until('the key was read twice', () => {
      processes.clock.advance(250);
      return member.calls.slice(before).filter((call) => call === 'Range').length >= 2;
    });
  };
  await client.put('job/1', 'delayed', { lease: lease.id });
  await checkOnce();
  assert.equal(await client.get('job/1'), null);
  const lock = await client.lock('job', { lease });
  await checkOnce();
  assert.equal((await client.get('job/1'))?.createRevision, lock.fencingToken);
});

test('a waiter that lost its key and gets no new lease ends the old one', async () => {
  await using processes = await JobProcesses.start();
  const [client, member] = [processes.add(), processes.cluster.member(0)];
  await client.lock('job', { ttlSeconds: 3_600 });
  const waiting = assert.rejects(client.lock('job', { ttlSeconds: 3_600 }), { code: 'permission-denied' });
  await until('it waits', () => member.watches[0]?.requests.length === 1);
  member.faultyMethods = new Set(['LeaseGrant']);
  member.always = { kind: 'status', code: 7, details: 'etcdserver: permission denied' };
  await client.deleteRange({ prefix: 'job/' });
  await waiting;
  assert.ok(member.calls.includes('LeaseRevoke'));
});

test('a refused release after the function of a lock has the outcome unknown', async () => {
  await using processes = await JobProcesses.start();
  const [client, member] = [processes.add(), processes.cluster.member(0)];
  const lease = await client.grantLease({ ttlSeconds: 3_600 });
  const work = (): void => {
    member.faultyMethods = new Set(['Txn']);
    member.always = { kind: 'status', code: 7, details: 'etcdserver: permission denied', outcome: 'none' };
  };
  await assert.rejects(client.lock('job', work, { lease }), {
    code: 'permission-denied',
    outcome: 'unknown',
  });
  assert.equal(await client.count({ prefix: 'job/' }), 1);
});

test('a trigger that cannot withdraw its request has the outcome unknown', async () => {
  await using processes = await JobProcesses.start();
  const [client, member] = [processes.add(), processes.cluster.member(0)];
  await (await schedule(client, () => undefined)).close();
  const refusal = { code: 'failed-precondition', outcome: 'none' };
  await assert.rejects(client.jobs.trigger('job', { waitMs: 0 }), refusal);
  const deleted = Promise.withResolvers<void>();
  member.faults.push(passes, passes, { kind: 'wait', until: deleted.promise });
  const triggered = client.jobs.trigger('job', { waitMs: 0 });
  await until('the run is requested', () => member.faults.length === 0);
  await client.delete('schedule/job/job');
  deleted.resolve();
  await assert.rejects(triggered, { ...refusal, outcome: 'unknown' });
  assert.notEqual(await client.get('schedule/job/requested'), null);
});

test('an answer that lacks the added member has the outcome unknown', () => {
  const answer = { header: undefined, member: undefined, members: [] };
  assert.throws(() => toAddedMember(answer), { code: 'server-error', outcome: 'unknown' });
});
