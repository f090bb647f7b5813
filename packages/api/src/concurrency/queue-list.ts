import { firstOf, type Key, type Rights, type SlicedRead, toBytes } from '@quorate/kv';
import { type KeyValue, type Queue, RangeRequest } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { mayReadKey } from '../auth/lease-rights.ts';
import type { Member } from '../member.ts';

/** The maximum number of tickets that are listed for a queue. */
const ticketsMax = 20;
const valueMaxBytes = 200;
/** The number of leases and keys that are examined between two yields. */
const stepKeys = 1_000;

/** The keys of all candidates for a name. */
type Candidates = { readonly name: Key; readonly keys: Key[] };

/**
 * Lists the names for which clients have tickets in an `OwnershipQueue`. Finds the tickets through their leases, so
 * that the cost does not depend on the number of other keys. `total` also counts the queues beyond `limit`.
 */
export async function listQueues(
  member: Member,
  limit: number,
  call: Call,
): Promise<{ readonly total: number; readonly queues: Queue[] }> {
  await member.linearize(call);
  const { total, listed } = await member.readTurns.run(
    findCandidates(member, limit, member.store.auth.rightsOf(call.author)),
    call,
  );
  const queues = await member.readTurns.run(readQueues(member, listed, call), call);
  const ids = queues.flatMap(({ places }) => places.map(({ lease }) => lease));
  const times = await member.leases.times({ ids, soonest: 0 }, call);
  const remainingMs = new Map(times.map((time) => [time.id, time.remainingMs]));
  return {
    total,
    queues: queues.map((queue) => ({
      ...queue,
      places: queue.places.map((ticket) => ({ ...ticket, remainingMs: remainingMs.get(ticket.lease) ?? 0 })),
    })),
  };
}

function* findCandidates(
  { store }: Member,
  limit: number,
  rights: Rights,
): SlicedRead<{ readonly total: number; readonly listed: Candidates[] }> {
  const found = new Map<Key, Candidates>();
  let looked = 0;
  for (const { id, keys } of store.leases()) {
    const end = `/${id.toString(16)}`;
    looked += 1;
    if (looked % stepKeys === 0) yield;
    for (const key of keys) {
      looked += 1;
      if (looked % stepKeys === 0) yield;
      if (!key.endsWith(end) || !mayReadKey(rights, key)) continue;
      const name = key.slice(0, -end.length);
      const candidates = found.get(name);
      if (candidates === undefined) found.set(name, { name, keys: [key] });
      else candidates.keys.push(key);
    }
  }
  const listed = yield* firstOf(found.values(), limit, (one, other) => (one.name < other.name ? -1 : 1));
  return { total: found.size, listed };
}

/** Reads the tickets in their order. A queue that has ended meanwhile is left out. */
function* readQueues(
  { store }: Member,
  listed: readonly Candidates[],
  { author }: Call,
): SlicedRead<Queue[]> {
  const read = (key: Uint8Array, keysOnly: boolean): readonly KeyValue[] =>
    store.range(RangeRequest.create({ key, keysOnly }), author).kvs;
  const queues: Queue[] = [];
  let looked = 0;
  for (const { name, keys } of listed) {
    const entries: KeyValue[] = [];
    for (const key of keys) {
      entries.push(...read(toBytes(key), true));
      looked += 1;
      if (looked % stepKeys === 0) yield;
    }
    const first = yield* firstOf(
      entries,
      ticketsMax,
      (one, other) => one.createRevision - other.createRevision,
    );
    const places = first
      .flatMap(({ key }) => read(key, false))
      .map(({ lease, createRevision, value }) => ({
        lease,
        createRevision,
        remainingMs: 0,
        value: value.subarray(0, valueMaxBytes),
      }));
    if (places.length > 0) queues.push({ name: toBytes(name), length: entries.length, places });
  }
  return queues;
}
