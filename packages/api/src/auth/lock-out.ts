import type { AuthChange } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';
import type { Member } from '../member.ts';
import { isCheckable } from './password-hash.ts';

type Change = NonNullable<AuthChange['change']>;

/**
 * Refuses a change after which no administrator could log in, at a member that accepts only password logins. The state
 * machine cannot make this check, because the result depends on the member's options.
 */
export function refuseLockOut({ store: { auth } }: Member, change: Change): void {
  const loser = auth.isEnabled ? losesAccess(change) : null;
  if (loser === null && change.$case !== 'enable') return;
  // Without a user root that has the role root, the state machine refuses with etcd's errors, on which clients act.
  if (auth.users.get('root')?.roles.includes('root') !== true) return;
  for (const [name, { roles, passwordHash }] of auth.users) {
    if (name !== loser && roles.includes('root') && isCheckable(passwordHash)) return;
  }
  throw new ApiError(
    'failed-precondition',
    'quorate: no administrator could log in afterwards: no user with the role root would have a password, and this member ' +
      'takes no certificate as a login; run "quorate user passwd root", or start the members with --client-cert-auth',
    'none',
  );
}

/**
 * Returns the user who loses the password or the role root by this change, or null. The state machine itself protects
 * the user root and its role.
 */
function losesAccess(change: Change): string | null {
  if (change.$case === 'userChangePassword') {
    const { name, hashedPassword } = change.userChangePassword;
    return hashedPassword === '' ? name : null;
  }
  let name: string | null = null;
  if (change.$case === 'userDelete') name = change.userDelete.name;
  if (change.$case === 'userRevokeRole' && change.userRevokeRole.role === 'root')
    name = change.userRevokeRole.name;
  return name === 'root' ? null : name;
}
