import assert from 'node:assert/strict';
import { operation, QuorateError } from '@quorate/client';
import type { LeasePlan } from '../plan/plan.ts';
import type { LeaseRecord } from './lease-record.ts';
import { outcomeOf, type Program } from './programs.ts';

/**
 * Uses one lease after the other. It attaches keys, and keeps the lease alive for a while: by the client's own renewals,
 * or by single ones at odd times. Then it revokes the lease, detaches a key, or stops the renewals. Never resolves.
 */
export async function holdLeases(program: Program, plan: LeasePlan, records: LeaseRecord[]): Promise<void> {
  for (;;) {
    await program.process.sleep(program.random.integer(1000));
    await outcomeOf(holdLease(program, plan, records));
  }
}

/** Revokes leases just as they expire, and grants their ids again, several at a time. Never resolves. */
export async function reuseLeaseIds(
  program: Program,
  plan: LeasePlan,
  records: LeaseRecord[],
): Promise<void> {
  const { name, client, process, random, kernel } = program;
  const reuse = async (): Promise<void> => {
    const { id, ttlSeconds: firstSeconds } = await client.createLease({ ttlSeconds: 1 });
    await process.sleep(firstSeconds * 1000 + random.integer(150) - 25);
    const revoked = outcomeOf(client.revokeLease(id));
    if (random.chance(0.2)) await revoked;
    const promisedUs = [kernel.nowUs];
    const [{ ttlSeconds }] = await Promise.all([
      client.createLease({ id, ttlSeconds: plan.ttlMaxSeconds }),
      revoked,
    ]);
    records.push({ id, client: name, ttlSeconds, promisedUs, reusesId: true });
  };
  for (;;) {
    await process.sleep(random.integer(1000));
    await Promise.all(Array.from({ length: 4 }, async () => outcomeOf(reuse())));
  }
}

/** Gives a new key a TTL afterwards, and resolves to its lease. */
async function changeTtl({ client }: Program, key: string, ttlSeconds: number): Promise<bigint> {
  await client.put(key, 'v');
  const values = client.values('');
  const before = await client.ttl(key);
  const isFound = await (ttlSeconds % 2 === 0
    ? values.expire(key, ttlSeconds)
    : client.expire(key, ttlSeconds));
  const after = await values.ttl(key);
  // Other programs delete ranges, but none creates this key. If it exists now, it did during all those calls.
  const entry = await client.get(key);
  if (entry === null) throw new QuorateError('key-not-found', 'the key has expired or was deleted');
  assert.deepEqual([before, isFound, Number.isFinite(after), entry.text()], [Infinity, true, true, 'v']);
  return entry.lease;
}

/** Takes the only key from its lease, uses the lease while it has none, and puts the key back with it. */
async function moveKey(
  { client, process, random }: Program,
  key: string,
  lease: bigint,
  ttlSeconds: number,
  promisedUs: number[],
): Promise<void> {
  // From now on the wall-clock time alone says what is left of the time so far, and the plan may set the wall clock. Renewals promise anew.
  promisedUs.length = 0;
  await (random.chance(0.5) ? client.delete(key) : client.put(key, 'v'));
  await process.sleep(ttlSeconds * 1000 * random.pick([0, 0, 0.5, 1.2]));
  if (random.chance(0.3)) await client.renewLease(lease);
  const status = await client.leaseStatus(lease, { keys: true });
  assert(status === null || (status.keys.length === 0 && status.remainingSeconds <= status.ttlSeconds));
  if (random.chance(0.2)) {
    await client.revokeLease(lease);
    assert.equal(
      await client.leaseStatus(lease),
      null,
      `the lease ${lease} is reported after its revocation`,
    );
  }
  await (random.chance(0.5)
    ? client.put(key, 'moved', { lease })
    : client
        .transaction()
        .then(operation.put(key, 'moved', { lease }))
        .commit());
}

async function holdLease(program: Program, plan: LeasePlan, records: LeaseRecord[]): Promise<void> {
  const { name, client, process, random, kernel, trace } = program;
  const askedUs = kernel.nowUs;
  const keyOf = (number: number): string => `leased/${name}/${askedUs}/${number}`;
  const asked = { ttlSeconds: random.between(1, plan.ttlMaxSeconds) };
  const kind = random.pick(['renewed', 'plain', 'with-key', 'for-keys', 'changed'] as const);
  const renewed = kind === 'renewed' ? await client.grantLease(asked) : null;
  const { id, ttlSeconds } =
    kind === 'with-key'
      ? { ...asked, id: (await client.put(keyOf(0), 'v', asked)).lease ?? 0n }
      : kind === 'changed'
        ? { ...asked, id: await changeTtl(program, keyOf(0), asked.ttlSeconds) }
        : (renewed ?? (await client.createLease({ ...asked, forKeys: kind === 'for-keys' })));
  const promisedUs = [askedUs];
  records.push({
    id,
    client: name,
    ttlSeconds,
    promisedUs,
    isForKeys: kind !== 'renewed' && kind !== 'plain',
  });
  trace.detail(name, () => `has the lease ${id} of ${ttlSeconds} s`);

  if ((kind === 'with-key' || kind === 'changed') && random.chance(0.5)) {
    await moveKey(program, keyOf(0), id, ttlSeconds, promisedUs);
  }
  for (let key = random.integer(4); key > 0; key -= 1) {
    await outcomeOf(client.put(keyOf(key), 'v', { lease: id }));
  }
  for (let rounds = random.integer(plan.renewalsMax); rounds > 0; rounds -= 1) {
    await process.sleep(ttlSeconds * 1000 * random.pick([0.2, 0.3, 0.4, 0.7]));
    const { nowUs } = kernel;
    if (renewed === null) {
      const lastsSeconds = await outcomeOf(client.renewLease(id));
      if (lastsSeconds === 0) break;
      if (!(lastsSeconds instanceof QuorateError)) promisedUs.push(nowUs);
    } else {
      if (renewed.safeForMs === 0) break;
      // What the client tells its user is a promise, too.
      promisedUs.push(nowUs + Math.floor((renewed.safeForMs - ttlSeconds * 1000) * 1000));
    }
  }
  renewed?.abandon();

  const end = random.pick(['silence', 'silence', 'late-put', 'revoke', 'detach'] as const);
  if (end === 'revoke') await client.revokeLease(id);
  if (end === 'detach') await client.put(keyOf(kind === 'with-key' ? 0 : 1), 'v');
  if (end === 'late-put') {
    await process.sleep(ttlSeconds * 1000 * random.pick([0.9, 1.2]));
    await client.put(keyOf(1), 'late', { lease: id });
  }
}
