import assert from 'node:assert/strict';
import type { QuorateClient } from '@quorate/client';
import { eventually } from '../../system/harness/eventually.ts';
import { startChaosCluster } from '../chaos-cluster.ts';
import type { ChaosOptions } from '../chaos-options.ts';
import { problemOf, type WorkloadOutcome } from '../chaos-run.ts';
import { FaultInjector } from '../fault-injector.ts';
import { Members } from '../members.ts';
import type { Fault } from '../schedule.ts';
import { ballastPrefix, storeBytes, Tenants } from './tenants.ts';

/** Runs tenants under the faults, while their quotas change and the store keeps filling. Then it recounts every member. */
export async function runTenantChaos(
  options: ChaosOptions,
  faults: readonly Fault[],
  tell: (line: string) => void,
): Promise<WorkloadOutcome> {
  await using stack = new AsyncDisposableStack();
  const { cluster, network, doors } = await startChaosCluster(options, stack, [
    `--quota-backend-bytes=${storeBytes}`,
  ]);
  // From now on the proxies can identify the members that connect.
  network.resetAll();
  const members = new Members(cluster);
  const tenants = new Tenants(options.seed, () =>
    stack.use(cluster.connect({ endpoints: doors, timeoutMs: 2000 })),
  );
  await Promise.all([
    tenants.run(),
    new FaultInjector(members, network, tell).run(faults, options.minutes).finally(() => tenants.stop()),
  ]);
  const { client } = cluster;
  const stuck = await problemOf(
    eventually('the store takes writes', async () => {
      await client.deleteRange({ prefix: ballastPrefix });
      await client.put('recovered', 'x'.repeat(1000));
      assert(!(await client.quotas.list()).some(({ isCounting }) => isCounting), 'a first count goes on');
    }),
  );
  const recounts = cluster.members.map((member) => cluster.onlyThrough(member, recount));
  const miscount = await problemOf(Promise.all(recounts).then(() => undefined));
  const wrongPut = await problemOf(tenants.checkPuts(client));
  const twoOwners = await problemOf(Promise.try(() => tenants.checkTurns()));
  members.checkRunning(members.all);
  const checks = [
    { property: 'counts end, and the store takes writes after the faults', problem: stuck },
    { property: "every member's usage equals a recount", problem: miscount },
    { property: 'acknowledged puts are stored, and refused ones are not', problem: wrongPut },
    { property: 'the lock has one owner at a time', problem: twoOwners },
    { property: 'members end only when they are told to', problem: members.problems.join('\n') || null },
  ];
  const isKept = options.keep || checks.some(({ problem }) => problem !== null);
  if (isKept) cluster.keepDirectory();
  return { checks, writes: tenants.counts, kept: isKept ? cluster.directory : null };
}

/** Keys may still expire, so it tries again until the usage and the keys are of the same revision. */
async function recount(client: QuorateClient): Promise<void> {
  const revisionNow = async (): Promise<number> => (await client.rangePage({ key: 'any' })).revision;
  const { quotas, found } = await eventually('the member is read at one revision', async () => {
    const revision = await revisionNow();
    const listed = await client.quotas.list();
    const entries = await Promise.all(listed.map(({ prefix }) => Array.fromAsync(client.range({ prefix }))));
    assert.equal(await revisionNow(), revision);
    return { quotas: listed, found: entries };
  });
  assert(quotas.length > 0, 'there is a quota');
  for (const [at, { prefixText, keys, bytes }] of quotas.entries()) {
    const sizes = (found[at] ?? []).map(({ key, value }) => key.length + value.length);
    const recounted = { prefixText, keys: sizes.length, bytes: sizes.reduce((sum, size) => sum + size, 0) };
    assert.deepEqual({ prefixText, keys, bytes }, recounted);
  }
}
