import { isUtf8 } from 'node:buffer';
import { AuthTable, type Permissions, StoreError } from '@quorate/kv';
import { auth } from '@quorate/protocol';
import type { EtcdBuckets } from './etcd-buckets.ts';
import { unfitEtcdFile } from './etcd-file-errors.ts';
import { authKeys, bucketNames } from './etcd-layout.ts';

const permissionTypes: ReadonlySet<number> = new Set(Object.values(auth.Permission_Type));

/** The users and roles of etcd, and whether they are in force. Rejects with a StorageError. */
export async function importAuth(buckets: EtcdBuckets): Promise<AuthTable> {
  const { isEnabled, revision } = await readSettings(buckets);
  const table = new AuthTable();
  await forEachNamed(buckets, bucketNames.roles, 'role', (name, value) => {
    table.setRole(name, toPermissions(auth.Role.decode(value).keyPermission));
  });
  await forEachNamed(buckets, bucketNames.users, 'user', (name, value) => {
    const { password, roles, options } = auth.User.decode(value);
    // etcd 3.4 stores a new password of a user without one, and never accepts it.
    const passwordHash = options?.noPassword === true ? '' : Buffer.from(password).toString();
    table.setUser(name, { passwordHash, roles: [...new Set(roles)].sort(), sinceRevision: revision });
  });
  table.setEnabled(isEnabled);
  if (isEnabled || revision > 1 || table.users.size + table.roles.size > 0) table.endChange(revision);
  return table;
}

async function readSettings(buckets: EtcdBuckets): Promise<{ isEnabled: boolean; revision: number }> {
  const values = await buckets.values(bucketNames.auth, Object.values(authKeys));
  const enabled = values.get(authKeys.enabled) ?? Buffer.of(0);
  const bytes = values.get(authKeys.revision) ?? Buffer.alloc(8);
  const revision = bytes.length === 8 ? Number(bytes.readBigUInt64BE()) : NaN;
  if (!Number.isSafeInteger(revision) || !/^0[01]$/.test(enabled.toString('hex', 0, 2))) {
    throw buckets.file.damaged('its settings of authentication are invalid');
  }
  return { isEnabled: enabled[0] === 1, revision: Math.max(revision, 1) };
}

function forEachNamed(
  buckets: EtcdBuckets,
  bucket: string,
  kind: 'user' | 'role',
  add: (name: string, value: Uint8Array) => void,
): Promise<void> {
  return buckets.forEach(bucket, ({ key, value }) => {
    const unfit = (problem: string): Error => {
      const found = `the ${kind} ${JSON.stringify(key.toString('utf8', 0, 64))} ${problem}`;
      return unfitEtcdFile(buckets.file.path, found, 'Change that in etcd, and save a new snapshot');
    };
    if (!isUtf8(key)) throw unfit('has a name that is not UTF-8');
    try {
      // The copy keeps the page out of what the table holds.
      add(key.toString(), new Uint8Array(value));
    } catch (error) {
      if (!(error instanceof StoreError)) throw error;
      throw unfit('exceeds a limit: 256 bytes in a name, and 16,384 users, roles, or permissions of a role');
    }
  });
}

/** etcd may list a range twice, and then grants both. A type that it does not know grants nothing. */
function toPermissions(listed: Permissions): Permissions {
  const merged: auth.Permission[] = [];
  for (const permission of listed.filter(({ permType }) => permissionTypes.has(permType)).sort(byRange)) {
    const last = merged.at(-1);
    if (last === undefined || byRange(last, permission) !== 0) merged.push(permission);
    else if (last.permType !== permission.permType) last.permType = auth.Permission_Type.READWRITE;
  }
  return merged;
}

function byRange(a: auth.Permission, b: auth.Permission): number {
  return Buffer.compare(a.key, b.key) || Buffer.compare(a.rangeEnd, b.rangeEnd);
}
