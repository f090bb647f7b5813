import { compare, operation } from '@quorate/client';
import { electionService, type LeaderKey, lockService } from '@quorate/protocol';
import type { LockPlan } from '../plan/plan.ts';
import { dataKey, guardedKey, guardedValue, lockName, type LockRecords } from './lock-record.ts';
import type { Program } from './programs.ts';
import { toBytes, toText } from './requests.ts';

const { campaign, leader, resign } = electionService.methods;
const { lock, unlock } = lockService.methods;
const queue = toBytes(lockName);

/**
 * Takes one turn through etcd's Lock or Election service, where a member waits in the queue for its client. It competes with
 * the holders that use the client's own queue, and the same checkers judge it.
 */
export async function takeTurnByService(
  program: Program,
  { ttlSeconds }: LockPlan,
  records: LockRecords,
): Promise<void> {
  const { name, client, process, random, kernel } = program;
  await process.sleep(random.integer(1000));
  const lease = await client.grantLease({ ttlSeconds });
  const askedUs = kernel.nowUs;
  const isElection = random.chance(0.5);
  // A second attempt may find the key of the first.
  const held =
    (await acquire(program, lease.id, isElection)) ?? (await acquire(program, lease.id, isElection));
  if (held !== null) {
    const { key, rev: token } = held;
    records.turns.push({ client: name, token, askedUs, toldUs: kernel.nowUs });
    const value = guardedValue(toText(key), token, 0);
    const write = client
      .transaction()
      .if(compare(key, 'createRevision', '=', token))
      .then(operation.put(guardedKey, value));
    const { succeeded: isAccepted, revision } = await write.commit();
    records.acts.push({ client: name, token, value, isAccepted, revision });
    await (isElection ? process.ask(resign, { leader: held }) : process.ask(unlock, { key }));
  }
  await lookWhoLeads(program, records);
  await lease.revoke();
}

async function acquire(
  { client, process }: Program,
  lease: bigint,
  isElection: boolean,
): Promise<LeaderKey | null> {
  if (isElection)
    return (await process.ask(campaign, { name: queue, lease, value: toBytes('') }))?.leader ?? null;
  const answer = await process.ask(lock, { name: queue, lease });
  const entry = answer && (await client.get(answer.key, { revision: answer.header?.revision ?? 0 }));
  return entry && { name: queue, key: entry.key, rev: entry.createRevision, lease };
}

async function lookWhoLeads({ name, process, kernel }: Program, records: LockRecords): Promise<void> {
  const askedUs = kernel.nowUs;
  const kv = (await process.ask(leader, { name: queue }))?.kv;
  // As in etcd, the service takes any key below the name for a candidate.
  if (kv === undefined || toText(kv.key) === dataKey) return;
  const seen = { token: kv.createRevision, revision: kv.modRevision, value: toText(kv.value) };
  records.sightings.push({ client: name, ...seen, askedUs, toldUs: kernel.nowUs });
}
