import { type AuthTable, bcryptCostOf } from '@quorate/kv';
import { auth } from '@quorate/protocol';
import type { BboltWriter } from './bbolt-writer.ts';
import { authKeys, bucketNames } from './etcd-layout.ts';

const rootRole = 'root';

/** Authentication is on, and nobody could administer etcd with a password. */
export class LockoutError extends Error {
  override readonly name = 'LockoutError';

  constructor(administrators: readonly string[]) {
    super(
      `nobody could administer etcd: authentication is on, and etcd cannot check the scrypt password of ${administrators.join(', ')}. Start the members with --password-hash bcrypt, run \`quorate user passwd ${administrators[0]}\`, and save a new snapshot`,
    );
  }
}

/** The users whose password etcd cannot check. */
export function usersWithLostPassword({ users }: AuthTable): readonly string[] {
  return [...users].filter(([, { passwordHash }]) => isLost(passwordHash)).map(([name]) => name);
}

/** Throws a LockoutError if users with the role root lose their passwords, and none keeps one. */
export function refuseLockout({ users }: AuthTable): void {
  const administrators = [...users].filter(([, { roles }]) => roles.includes(rootRole));
  if (administrators.some(([, { passwordHash }]) => bcryptCostOf(passwordHash) !== null)) return;
  const lost = administrators.filter(([, { passwordHash }]) => isLost(passwordHash));
  if (lost.length > 0) throw new LockoutError(lost.map(([name]) => name));
}

function isLost(passwordHash: string): boolean {
  return passwordHash !== '' && bcryptCostOf(passwordHash) === null;
}

/** Writes the three buckets of users and roles, and yields after each row. etcd searches their lists by bisection. */
export function* writeAuth(writer: BboltWriter, table: AuthTable, isEnabled: boolean): Generator<void, void> {
  const revision = Buffer.alloc(8);
  revision.writeBigUInt64BE(BigInt(table.revision));
  writer.put(Buffer.from(authKeys.enabled), Uint8Array.of(isEnabled ? 1 : 0));
  writer.put(Buffer.from(authKeys.revision), revision);
  writer.endBucket(bucketNames.auth);
  for (const [name, { passwordHash, roles }] of byBytes(table.users)) {
    // A lost password is empty, so that no login succeeds. With `noPassword`, etcd would never take a new one.
    const password = Buffer.from(isLost(passwordHash) ? '' : passwordHash);
    const sorted = roles.toSorted((a, b) => Buffer.compare(Buffer.from(a), Buffer.from(b)));
    const options = { noPassword: passwordHash === '' };
    yield writer.put(name, auth.User.encode({ name, password, roles: sorted, options }).finish());
  }
  writer.endBucket(bucketNames.users);
  for (const [name, permissions] of byBytes(table.roles)) {
    const keyPermission = permissions.toSorted((a, b) => Buffer.compare(a.key, b.key));
    yield writer.put(name, auth.Role.encode({ name, keyPermission }).finish());
  }
  writer.endBucket(bucketNames.roles);
}

/** JavaScript sorts texts by UTF-16, and Go by UTF-8. */
function byBytes<Value>(map: ReadonlyMap<string, Value>): readonly (readonly [Buffer, Value])[] {
  const entries = [...map].map(([name, value]) => [Buffer.from(name), value] as const);
  return entries.toSorted(([a], [b]) => Buffer.compare(a, b));
}
