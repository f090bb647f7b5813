import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CommandBody, encodeCommand, MemoryEngine, Store } from '@quorate/kv';
import { toTerm } from '@quorate/raft';
import { ReplicaError } from '../replica-error.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { silentLogger } from '../testing/silent-logger.ts';
import { LeaseExpiry } from './lease-expiry.ts';
import { type LeaseCheckpoint, LeaseTimekeeper } from './lease-timekeeper.ts';
import { UnappliedGrants } from './unapplied-grants.ts';

const term = toTerm(1);

/** The leases 7 and 8 have expired, unless `ageMs` is less, and the leader confirms that it leads before it ends them. */
async function expiredLeases({ refusals = 0, ageMs = 1_000 } = {}) {
  const clock = new ManualClock();
  const store = Store.open(new MemoryEngine());
  const apply = (body: CommandBody): void => {
    const data = encodeCommand({ requestId: undefined, body });
    store.apply([{ index: store.appliedIndex + 1, term, data }]);
  };
  const confirmation = Promise.withResolvers<void>();
  const ended: bigint[] = [];
  const kinds: string[] = [];
  const checkpointed: LeaseCheckpoint[] = [];
  const driver = {
    store,
    clock,
    logger: silentLogger,
    electionTimeoutMs: 1_000,
    proposeOnce: async (body: CommandBody) => {
      if (refusals-- > 0) throw new ReplicaError('overloaded', 'too many writes are waiting');
      kinds.push(body.$case);
      if (body.$case === 'leaseRevoke') ended.push(body.leaseRevoke.id);
      if (body.$case === 'expireLeases') ended.push(...body.expireLeases.ids);
      if (body.$case === 'leaseCheckpoint') checkpointed.push(...body.leaseCheckpoint.leases);
      return { $case: 'leaseCheckpoint' } as const;
    },
    catchUp: async () => confirmation.promise,
  };
  const timekeeper = new LeaseTimekeeper(store);
  const expiry = new LeaseExpiry(driver, timekeeper, new UnappliedGrants(store));
  for (const ID of [7n, 8n]) apply({ $case: 'leaseGrant', leaseGrant: { ID, TTL: 1 } });
  timekeeper.begin(term, clock.monotonicMs());
  expiry.tick(term);
  await clock.advance(ageMs);
  expiry.tick(term);
  return {
    clock,
    store,
    apply,
    timekeeper,
    expiry,
    ended,
    kinds,
    checkpointed,
    confirm: confirmation.resolve,
  };
}

test('a new lease is kept when an expired one with the same id is being ended', async () => {
  const { clock, apply, timekeeper, expiry, ended, confirm } = await expiredLeases();
  apply({ $case: 'leaseRevoke', leaseRevoke: { id: 7n, expiredInTerm: 0 } });
  apply({ $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 60 } });
  timekeeper.granted(7n, clock.monotonicMs());
  confirm();
  await expiry.close();
  assert.deepEqual(ended, [8n]);
});

test('leases that expire together end in one entry', async () => {
  const { expiry, ended, kinds, confirm } = await expiredLeases();
  confirm();
  await expiry.close();
  assert.deepEqual([ended, kinds], [[7n, 8n], ['expireLeases']]);
});

test('an end that was refused is proposed again at the next tick', async () => {
  const { expiry, ended, confirm } = await expiredLeases({ refusals: 1 });
  confirm();
  await expiry.close();
  assert.deepEqual(ended, []);
  expiry.tick(term);
  await expiry.close();
  assert.deepEqual(new Set(ended), new Set([7n, 8n]));
});

test('a checkpoint that was refused is proposed again at the next tick, unless its lease was renewed', async () => {
  const { clock, store, timekeeper, expiry, checkpointed } = await expiredLeases({ refusals: 1, ageMs: 600 });
  await expiry.close();
  assert.deepEqual(checkpointed, []);
  const renewed = store.lease(8n) ?? assert.fail();
  timekeeper.proposesWholeTtl(renewed)();
  timekeeper.renew(renewed, clock.monotonicMs());
  expiry.tick(term);
  await expiry.close();
  assert.deepEqual(checkpointed, [{ id: 7n, remainingMs: 400 }]);
});

for (const beginsFirst of ['the refusal', 'the renewal']) {
  test(`a retried checkpoint waits for the outcome of a renewal, if ${beginsFirst} comes first`, async () => {
    const { clock, store, timekeeper } = await expiredLeases({ ageMs: 400 });
    const nowMs = clock.monotonicMs() + 200;
    const [failing, renewed] = [7n, 8n].map((id) => store.lease(id) ?? assert.fail());
    timekeeper.step(nowMs);
    const taken = timekeeper.takeCheckpoints(2, nowMs).map(({ id }) => id);
    assert.equal(taken.length, 2);
    if (beginsFirst === 'the refusal') timekeeper.putBackCheckpoints(taken);
    const [fails, succeeds] = [failing, renewed].map((lease) => timekeeper.proposesWholeTtl(lease));
    if (beginsFirst === 'the renewal') timekeeper.putBackCheckpoints(taken);
    assert.deepEqual(timekeeper.takeCheckpoints(2, nowMs), []);
    fails(false);
    succeeds(true);
    assert.deepEqual(timekeeper.takeCheckpoints(2, nowMs), [{ id: 7n, remainingMs: 400 }]);
    assert.equal(timekeeper.hasWholeTtl(renewed), true);
  });
}

test('a state machine that fails while leadership is confirmed leaves no rejection behind', async () => {
  const { store, expiry, ended, confirm } = await expiredLeases();
  assert.throws(() => store.apply([{ index: 99, term, data: new Uint8Array() }]));
  assert.throws(() => store.lease(7n), 'the store can still be used');
  confirm();
  await expiry.close();
  assert.deepEqual(ended, []);
});
