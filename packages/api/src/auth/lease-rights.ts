import type { Key, KeyRange, Rights, SlicedRead } from '@quorate/kv';
import type { Call } from '@quorate/replica';
import type { Member } from '../member.ts';

/** The number of leases and keys that are examined between two yields. */
const stepKeys = 1_000;
/** Keys are never empty, so the smallest key is a zero byte. */
const allKeys: KeyRange = { start: '\0', end: null };

/** What a user may know of the leases. */
export type VisibleLeases = {
  /** Whether the user may read every key that has a lease. Only then does etcd list leases. */
  readonly isAll: boolean;
  /** All leases if `isAll`. Otherwise the leases that the user can find anyway, by reading one of their keys. */
  readonly ids: readonly bigint[];
};

export function mayReadKey(rights: Rights, key: Key): boolean {
  return rights.mayRead(only(key));
}

export function mayReadAllKeys(rights: Rights): boolean {
  return rights.mayRead(allKeys);
}

/** Finds the leases that may be listed for a user, in steps. */
export function* visibleLeases({ store }: Member, rights: Rights): SlicedRead<VisibleLeases> {
  if (mayReadAllKeys(rights)) return { isAll: true, ids: Array.from(store.leases(), ({ id }) => id) };
  const all: bigint[] = [];
  const withReadableKey: bigint[] = [];
  let isAll = true;
  let looked = 0;
  for (const { id, keys } of store.leases()) {
    let hasReadableKey = false;
    looked += 1;
    if (looked % stepKeys === 0) yield;
    for (const key of keys) {
      looked += 1;
      if (looked % stepKeys === 0) yield;
      if (mayReadKey(rights, key)) hasReadableKey = true;
      else isAll = false;
    }
    all.push(id);
    if (hasReadableKey) withReadableKey.push(id);
  }
  return { isAll, ids: isAll ? all : withReadableKey };
}

/**
 * Returns the leases before the first one that the caller may not renew. A renewal keeps the keys of a lease alive, so
 * it needs the permission to write all of those keys, as in etcd.
 *
 * A renewal does not go through the log, so the state machine cannot check it. This member catches up first: it would
 * otherwise let any user renew a lease whose keys it has not applied yet.
 */
export async function renewableLeases(
  member: Member,
  ids: readonly bigint[],
  call: Call,
): Promise<readonly bigint[]> {
  const { store } = member;
  if (!store.auth.isEnabled) return ids;
  await member.linearize(call, () => []);
  const rights = store.auth.rightsOf(call.author);
  if (rights.mayWrite(allKeys)) return ids;
  // Do not use `mayWriteKeysOf` here: commands use its cache, which must not differ between members.
  for (const id of new Set(ids)) {
    for (const key of store.lease(id)?.keys ?? []) {
      if (!rights.mayWrite(only(key))) return ids.slice(0, ids.indexOf(id));
    }
  }
  return ids;
}

function only(key: Key): KeyRange {
  return { start: key, end: `${key}\0` };
}
