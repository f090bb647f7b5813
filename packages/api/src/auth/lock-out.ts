import type { AuthChange } from '@quorate/protocol';
import { ApiError } from '../errors/api-error.ts';
import type { Member } from '../member.ts';
import { isCheckable } from './password-hash.ts';

type Change = NonNullable<AuthChange['change']>;

/**
 * Refuses a change after which no administrator could log in, at a member that knows users only by their passwords. The state
 * machine cannot decide that, because it depends on the member's options.
 */
export function refuseLockOut({ store: { auth } }: Member, change: Change): void {
  const loser = auth.isEnabled ? losesAccess(change) : null;
  if (loser === null && change.$case !== 'enable') return;
  // The state machine refuses that with etcd's errors, on which clients act.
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

/** The user who loses the password or the role root. The state machine itself keeps the user root and its role. */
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
