import assert from 'node:assert/strict';
import type { EngineKind } from '../plan/plan.ts';
import type { Program } from './programs.ts';

/** Makes one of an operator's calls that change no key. Most answers are not judged: the members must survive the question. */
export async function inspectCluster(program: Program, engine: EngineKind): Promise<void> {
  const { client, random } = program;
  const { users, roles, authentication } = client;
  const [endpoint, serializable] = [random.pick(client.endpoints), random.chance(0.5)];
  await random.pick<() => Promise<unknown>>([
    async () => Promise.all([client.members({ serializable }), client.clusterVersion({ serializable })]),
    async () =>
      Promise.all([
        client.health(endpoint),
        client.release(endpoint),
        client.revisionTimes(endpoint),
        client.alarms(),
      ]),
    async () =>
      Promise.all([
        authentication.status(),
        users.list(),
        users.roles('root'),
        roles.list(),
        roles.permissions('role-0'),
      ]),
    async () => compareHashes(program, endpoint),
    async () => Promise.all([client.diagnose(endpoint), client.clients({ withConnections: serializable })]),
    async () => readSnapshot(program, endpoint),
    async () => findLease(program),
    async () => defragment(program, endpoint, engine),
    async () => removeRole(program),
  ])();
}

async function compareHashes({ client, random }: Program, endpoint: string): Promise<void> {
  const { revision } = await client.status(endpoint);
  const [one, other] = await Promise.all([
    client.hashKv(endpoint, revision),
    client.hashKv(random.pick(client.endpoints), revision),
  ]);
  if (one.compactedRevision === other.compactedRevision)
    assert.equal(one.hash, other.hash, `two members have different hashes of revision ${revision}`);
}

/** Reads a snapshot, or gives up halfway. */
async function readSnapshot({ client, process, random }: Program, endpoint: string): Promise<void> {
  const ending = new AbortController();
  process.clock.setTimer(random.pick([10, 1000]), () => ending.abort());
  for await (const _ of client.snapshot({ endpoint, signal: ending.signal }))
    await process.sleep(random.integer(10));
}

async function findLease({ client }: Program): Promise<void> {
  const { id } = await client.createLease({ ttlSeconds: 2 });
  await client.revokeLease(id);
  const [status, all] = await Promise.all([client.leaseStatus(id, { keys: true }), client.leases()]);
  assert(status === null && !all.includes(id), `the lease ${id} is reported after its revocation`);
}

async function removeRole({ name, client: { roles }, kernel }: Program): Promise<void> {
  const role = `${name}-${kernel.nowUs}`;
  await roles.add(role);
  await roles.remove(role);
  assert(!(await roles.list()).includes(role), `the role ${role} is listed after its removal`);
}

/** SQLite and LMDB copy their files in real time, which a run cannot wait for. */
async function defragment({ client }: Program, endpoint: string, engine: EngineKind): Promise<void> {
  if (engine !== 'sqlite' && engine !== 'lmdb') await client.defragment(endpoint, { timeoutMs: 1000 });
}
