import { auth, type AuthChange, AuthUserAddRequest } from '@quorate/protocol';
import type { Replica } from '../replica.ts';
import type { ReplicaCluster } from './replica-cluster.ts';

type Change = NonNullable<AuthChange['change']>;

/** Logins with an auth revision so high that no password change invalidates them. */
export const root = { user: 'root', revision: 1_000_000 };
export const ada = { user: 'ada', revision: 1_000_000 };

/** What the user `ada` may do after `requireLogins`. */
const everything = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
export const grantAda: Change = {
  $case: 'roleGrantPermission',
  roleGrantPermission: {
    name: 'role',
    perm: { permType: auth.Permission_Type.READWRITE, ...everything },
  },
};
export const revokeAda: Change = {
  $case: 'roleRevokePermission',
  roleRevokePermission: { role: 'role', ...everything },
};

/** Creates the users `root` and `ada`, who may read and write all keys, and requires logins from now on. */
export async function requireLogins(cluster: ReplicaCluster, member: Replica): Promise<void> {
  const addUser = (name: string): Change => ({
    $case: 'userAdd',
    userAdd: AuthUserAddRequest.create({ name, hashedPassword: 'hash' }),
  });
  const changes: readonly Change[] = [
    addUser('root'),
    { $case: 'userGrantRole', userGrantRole: { user: 'root', role: 'root' } },
    addUser('ada'),
    { $case: 'roleAdd', roleAdd: { name: 'role' } },
    { $case: 'userGrantRole', userGrantRole: { user: 'ada', role: 'role' } },
    grantAda,
    { $case: 'enable', enable: {} },
  ];
  for (const change of changes) await changeAccess(cluster, member, change);
}

export async function changeAccess(cluster: ReplicaCluster, member: Replica, change: Change): Promise<void> {
  const call = { deadlineMs: cluster.clock.monotonicMs() + 5_000, author: root };
  await cluster.clock.finish(member.propose({ $case: 'authChange', authChange: { change } }, call));
}
