import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { electionService, lockService, RangeRequest } from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { soloApi } from '../testing/solo-api.ts';
import { SoloMember } from '../testing/solo-member.ts';

const noLeader = new ReplicaError('no-leader', 'there is none');

/** The lease 1 owns a name, and the lease 2 can wait for it. */
async function openQueue(path: string) {
  const member = new SoloMember(new ManualClock());
  const api = soloApi(member);
  const method = api.methods.get(path);
  assert(method?.kind === 'unary');
  const { signal } = new AbortController();
  const call = { timeoutMs: null, signal, connection: {}, metadata: () => null };
  const enter = async (lease: bigint) =>
    method.call({ name: Buffer.from('job'), lease, value: new Uint8Array(0) }, call);
  for (const id of [1n, 2n]) await member.leases.grant(id, 600, { deadlineMs: 1_000 });
  await enter(1n);
  const hasKey = () => member.store.range(RangeRequest.create({ key: Buffer.from('job/2') })).count === 1;
  /** Fails the reads of the queue, and also the writes that follow if `isLasting`. */
  const failReads = (isLasting: boolean): void => {
    member.linearize = async () => {
      if (isLasting) member.failure = noLeader;
      throw noLeader;
    };
  };
  return { api, member, enter, hasKey, failReads };
}

for (const { path } of [lockService.methods.lock, electionService.methods.campaign]) {
  const message = 'etcdserver: no leader';

  test(`${path} has the outcome none if it has deleted its key again`, async () => {
    const { enter, hasKey, failReads } = await openQueue(path);
    failReads(false);
    await assert.rejects(enter(2n), { status: 'unavailable', message, outcome: 'none' });
    assert.equal(hasKey(), false);
  });

  test(`${path} has the outcome unknown if it cannot delete its key`, async () => {
    const { enter, hasKey, failReads } = await openQueue(path);
    failReads(true);
    await assert.rejects(enter(2n), { status: 'unavailable', message, outcome: 'unknown' });
    assert.equal(hasKey(), true);
  });

  test(`${path} has the outcome unknown if the member stops, which keeps the key`, async () => {
    const { api, member, enter, hasKey } = await openQueue(path);
    const refused = assert.rejects(enter(2n), { message: 'etcdserver: server stopped', outcome: 'unknown' });
    await setImmediate();
    const drained = api.drain();
    await refused;
    await member.clock.outcome(drained);
    assert.equal(hasKey(), true);
  });

  test(`${path} has the outcome unknown if it has deleted the key of an earlier call`, async () => {
    const { member, enter, failReads } = await openQueue(path);
    failReads(false);
    await assert.rejects(enter(1n), { message, outcome: 'unknown' });
    assert.equal(member.store.lease(1n)?.keys.size, 0);
  });
}
