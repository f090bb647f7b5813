import { pastInHistory, Undo, UndoJournal } from '@quorate/client/undo';
import {
  Compare_CompareTarget,
  kvService,
  LeaseGrantRequest,
  leaseService,
  PutRequest,
} from '@quorate/protocol';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { outcomeOf, type Program } from './programs.ts';
import { deleteOperation, getOperation, hasValue, isUnused, toBytes } from './requests.ts';

/** Below that of the counters, whose writes the history takes from the log. */
const prefix = 'counters/ha/';
export const fixedLockKey = `${prefix}leader`;

const { txn } = kvService.methods;
const { leaseGrant } = leaseService.methods;

/** The requests for a lock, which a full store or prefix must take. `ClientProcess.ask` sends them. */
export type AskForLock = Program['process']['ask'];

/** Tries once to take the lock, as Patroni and etcd's clients for Python and Node.js do, and uses it. Resolves to whether it got it. */
export async function takeFixedLock(program: Program, ask: AskForLock): Promise<boolean> {
  const { name, client, process, random, trace } = program;
  await process.sleep(random.exponential(400));
  if ((await client.get(fixedLockKey)) !== null && random.chance(0.7)) return false;
  const granted = await ask(leaseGrant, LeaseGrantRequest.create({ TTL: random.pick([1, 2]) }));
  if (granted === null) return false;
  const [key, lease, owner] = [toBytes(fixedLockKey), granted.ID, `${name}-${granted.ID.toString(36)}`];
  const unused = isUnused(fixedLockKey);
  const neverCreated = { $case: 'createRevision', createRevision: 0 } as const;
  const requestPut = PutRequest.create({ key, value: toBytes(owner), lease });
  const answer = await ask(txn, {
    compare: [
      random.pick([unused, { ...unused, target: Compare_CompareTarget.CREATE, targetUnion: neverCreated }]),
    ],
    success: [{ request: { $case: 'requestPut', requestPut } }],
    failure: random.pick([[], [getOperation(fixedLockKey)]]),
  });
  const isHeld = answer?.succeeded === true;
  if (isHeld) trace.story(name, `holds the lock as ${owner}`);
  for (let renewals = isHeld ? random.between(1, 3) : 0; renewals > 0; renewals -= 1) {
    await process.sleep(random.integer(300));
    await outcomeOf(client.renewLease(lease));
  }
  const release = {
    compare: [hasValue(fixedLockKey, owner)],
    success: [deleteOperation(fixedLockKey)],
    failure: [],
  };
  const end = random.pick(['delete', 'delete', 'revoke', 'revoke', 'expire']);
  if (end === 'delete') await process.ask(txn, release);
  else if (end === 'revoke') await outcomeOf(client.revokeLease(lease));
  return isHeld;
}

/** Creates empty settings beside the lock, and then overwrites them with values that a full store takes. Never resolves. */
export async function rewriteSettings(
  { client, process, random, cluster }: Program,
  count: number,
): Promise<void> {
  const put = async (number: number, value: string): Promise<unknown> =>
    outcomeOf(client.put(`${prefix}${number}`, value));
  await Promise.all(Array.from({ length: count }, async (_, number) => put(number, '')));
  // The settings fill this quota. Its reserve is a sixteenth, which is enough for the lock.
  if (cluster.plan.quotas !== undefined) await outcomeOf(client.quotas.set(prefix, { maxKeys: count }));
  for (let round = 0; ; round += 1) {
    await process.sleep(random.exponential(80));
    await put(round % count, `${round}`.padEnd(64, '.'));
  }
}

/** Undoes the latest changes of the lock's prefix. Resolves to whether the undo is complete. */
export async function undoFixedLock({ name, client, process, random, trace }: Program): Promise<boolean> {
  await process.sleep(500);
  const { revision } = await client.rangePage({ prefix }, { countOnly: true });
  await process.sleep(random.exponential(600));
  const [cluster, disk] = [{ client, call: {}, clock: process.clock }, new MemoryDisk({ random })];
  const past = await pastInHistory(cluster, toBytes(prefix), { revision, atMs: null, askedMs: null });
  if (past === null) return false;
  const rules = { origin: '', limit: 0, makePermanent: false, newTtlSeconds: 0, includesJobs: false };
  const journal = new UndoJournal(new MemoryFileSystem(disk), '/undo', 1n);
  trace.story(name, `undoes ${prefix} to revision ${revision}`);
  const request = { prefix: toBytes(prefix), to: { revision }, ...rules };
  await using undo = await Undo.prepare(cluster, journal, request, { open: async () => past });
  return await undo.write(false);
}
