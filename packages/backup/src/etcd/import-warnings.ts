import { bcryptCostOf, type StoreAuth } from '@quorate/kv';
import { AlarmMember, AlarmType, bcryptCostMax } from '@quorate/protocol';
import type { EtcdBuckets } from './etcd-buckets.ts';
import { bucketNames } from './etcd-layout.ts';
import type { HistoryFigures } from './import-history.ts';
import { limitWarnings } from './limit-warnings.ts';

const namedUsersMax = 10;

/** What the user must know about a file of etcd that can be imported, as sentences. Rejects with a StorageError. */
export async function importWarnings(
  buckets: EtcdBuckets,
  figures: HistoryFigures,
  { users }: StoreAuth,
): Promise<readonly string[]> {
  let isCorrupt = false;
  await buckets.forEach(bucketNames.alarm, ({ key }) => {
    isCorrupt ||= AlarmMember.decode(key).alarm === AlarmType.CORRUPT;
  });
  const locked = [...users]
    .filter(
      ([, { passwordHash }]) =>
        passwordHash !== '' && (bcryptCostOf(passwordHash) ?? Infinity) > bcryptCostMax,
    )
    .map(([name]) => JSON.stringify(name));
  const named =
    locked.slice(0, namedUsersMax).join(', ') + (locked.length > namedUsersMax ? ' and others' : '');
  const warnings: readonly (readonly [boolean, string])[] = [
    [
      !buckets.file.hasChecksum,
      'the file has no checksum, and lacks the last writes unless its member was up to date and stopped cleanly: compare the revision and the HashKV with those of the cluster',
    ],
    [isCorrupt, 'etcd had the alarm CORRUPT: its members differ, and this one may be wrong'],
    [
      buckets.foreignName !== null,
      `the bucket ${JSON.stringify(buckets.foreignName)} is not one of etcd's, and is left out, as is any other such bucket`,
    ],
    [
      figures.incompleteRevision > 0,
      `changes are missing from the file, first at revision ${figures.incompleteRevision}, which is not compacted: it may be damaged`,
    ],
    [
      figures.repeatingRevision > 0,
      `a transaction has changed a key twice, first at revision ${figures.repeatingRevision}: watchers get only the last of these changes`,
    ],
    [
      figures.leaselessKeys > 0,
      `keys have a lease that does not exist, and never expire, as in etcd (${figures.leaselessKeys} of them)`,
    ],
    [
      locked.length > 0,
      `these users need a new password, because theirs is no bcrypt hash with a cost of at most ${bcryptCostMax}: ${named}`,
    ],
  ];
  return warnings
    .filter(([applies]) => applies)
    .map(([, text]) => text)
    .concat(limitWarnings(figures).map(String));
}
