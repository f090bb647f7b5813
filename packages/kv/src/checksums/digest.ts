import { createHash } from 'node:crypto';
import type { AlarmMember } from '@quorate/protocol';
import type { AuthTable } from '../auth/auth-table.ts';
import type { Engine, Fact } from '../engine/engine.ts';
import type { MemberAttributes } from '../cluster/member-attributes.ts';
import { decodeHeader } from '../mvcc/record.ts';
import type { VersionedMap } from '../mvcc/versioned-map.ts';

/** See `Store.digest`. Hashes the records in the order of their positions, in which they were written. */
export function stateDigest(
  engine: Engine,
  map: VersionedMap,
  members: ReadonlyMap<bigint, MemberAttributes>,
  alarms: readonly AlarmMember[],
  facts: readonly Fact[],
  auth: AuthTable,
): string {
  const hash = createHash('sha256');
  hash.update(JSON.stringify({ revision: map.revision, compactedRevision: map.compactedRevision }));
  const view = engine.openView();
  try {
    for (const { header, value } of view.records()) {
      const { key, modRevision } = decodeHeader(header);
      if (map.index.get(key)?.isNeeded(modRevision, map.compactedRevision) === true) {
        hash.update(`${header.length},${value.length};`).update(header).update(value);
      }
    }
  } finally {
    view.close();
  }
  const sorted = [...members].toSorted(([a], [b]) => (a < b ? -1 : 1));
  hash.update(JSON.stringify(sorted.map(([id, attributes]) => [id.toString(16), attributes])));
  for (const { id, ttlSeconds, remainingMs, endDateMs, formerEndDateMs, isShared, user } of [
    ...map.leases.all(),
  ].sort((a, b) => (a.id < b.id ? -1 : 1))) {
    hash.update(`lease ${id},${ttlSeconds},${remainingMs};`);
    if (endDateMs !== undefined) hash.update(`until ${endDateMs},${isShared};`);
    if (formerEndDateMs !== undefined) hash.update(`formerly ${formerEndDateMs};`);
    if (user !== undefined) hash.update(`of ${JSON.stringify(user)};`);
  }
  hash.update(JSON.stringify(alarms.map(({ memberID, alarm }) => [memberID.toString(16), alarm])));
  for (const { name, content } of [...facts, ...map.leases.emptied.facts()])
    hash.update(`${name},${content.length};`).update(content);
  hash.update(auth.description());
  return hash.digest('hex');
}
