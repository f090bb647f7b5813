import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand, MemoryEngine, Store } from '@quorate/kv';
import { toMemberId, toTerm } from '@quorate/raft';
import { PeerCallError } from '../peers/peer-call.ts';
import { ReadTurns } from '../reads/read-turns.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { silentLogger } from '../testing/silent-logger.ts';
import { LeaseService } from './lease-service.ts';

test('if the leader runs an earlier release, the times are those of the last checkpoints', async () => {
  const store = Store.open(new MemoryEngine());
  for (const [position, TTL] of [30, 10].entries()) {
    const leaseGrant = { ID: BigInt(position + 1), TTL };
    const data = encodeCommand({
      requestId: undefined,
      body: { $case: 'leaseGrant', leaseGrant },
      session: undefined,
      author: undefined,
    });
    store.apply([{ index: position + 1, term: 1, data }]);
  }
  const clock = new ManualClock();
  const unused = async (): Promise<never> => assert.fail('nothing is proposed');
  const leases = new LeaseService({
    store,
    clock,
    memberId: toMemberId(1n),
    random: { integer: () => 0 },
    logger: silentLogger,
    electionTimeoutMs: 1_000,
    options: { tickMs: 100 },
    core: { leader: toMemberId(2n), role: 'follower', term: toTerm(1) },
    readTurns: new ReadTurns(clock),
    propose: unused,
    proposeOnce: unused,
    linearize: async () => undefined,
    callPeer: async () => {
      const refusal = {
        code: 'unsupported-request',
        message: 'this release does not know this kind of request',
      };
      throw new PeerCallError('refused', refusal.message, refusal);
    },
  });
  const times = await clock.finish(
    leases.times({ ids: [], soonest: 2 }, { deadlineMs: clock.monotonicMs() + 5_000 }),
  );
  assert.deepEqual(times, [
    { id: 2n, remainingMs: 10_000 },
    { id: 1n, remainingMs: 30_000 },
  ]);
});
