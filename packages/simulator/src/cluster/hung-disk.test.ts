import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ReplicaError } from '@quorate/replica';
import { QuietCluster } from '../testing/quiet-cluster.ts';
import { put } from '../workload/requests.ts';
import type { SimulatedMember } from './simulated-member.ts';

const stallMs = 3000;

async function started(): Promise<{ quiet: QuietCluster; follower: SimulatedMember }> {
  const quiet = await QuietCluster.start({ mode: 'pipelined', preVote: true, checkQuorum: true });
  await pass(quiet, 500);
  const { members, leader } = quiet.cluster;
  return { quiet, follower: members.find((member) => member !== leader) ?? assert.fail() };
}

async function pass({ kernel }: QuietCluster, ms: number): Promise<void> {
  await kernel.run(kernel.nowUs + ms * 1000, () => false);
}

function stall({ kernel }: QuietCluster, { disk }: SimulatedMember): void {
  disk.trouble.stalledUntilUs = kernel.nowUs + stallMs * 1000;
}

/** Resolves to `ok` or to the code of the error. */
async function ask(
  quiet: QuietCluster,
  { replica }: SimulatedMember,
  what: 'write' | 'read',
): Promise<string> {
  const write = put('key', 'value');
  assert(replica !== null && write.kind === 'command');
  const call = { deadlineMs: replica.clock.monotonicMs() + 60_000 };
  return quiet.answerOf(async () => {
    try {
      await (what === 'write' ? replica.propose(write.body, call) : replica.linearize(call));
      return 'ok';
    } catch (error) {
      if (error instanceof ReplicaError) return error.code;
      throw error;
    }
  });
}

test('a member sends clients elsewhere for as long as its disk hangs', async () => {
  const { quiet, follower } = await started();
  stall(quiet, follower);
  assert.equal(await ask(quiet, follower, 'write'), 'unknown-outcome');
  assert((follower.replica?.health.diskHungMs ?? 0) > 0, 'the waiting write fails before the disk answers');
  assert.equal(await ask(quiet, follower, 'write'), 'disk-hung');
  assert.equal(await ask(quiet, follower, 'read'), 'disk-hung');
  await pass(quiet, stallMs);
  assert.equal(await ask(quiet, follower, 'write'), 'ok');
});

test('if all disks hang, the leader sends nobody elsewhere', async () => {
  const { quiet } = await started();
  for (const member of quiet.cluster.members) stall(quiet, member);
  const leader = quiet.cluster.leader ?? assert.fail();
  const { health } = quiet.leader;
  let hasRefused = false;
  quiet.cluster.afterMs(stallMs - 100, () => (hasRefused = health.isRefusing));
  await ask(quiet, leader, 'write');
  await pass(quiet, stallMs);
  assert.equal(hasRefused, false);
});
