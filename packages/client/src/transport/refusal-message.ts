import type { QuorateErrorCode } from '../quorate-error.ts';

/** The request fields that error messages mention. Each request has only some of them. */
type Subject = {
  readonly revision?: number;
  readonly lease?: bigint;
  readonly ID?: bigint;
  readonly targetID?: bigint;
  readonly peerURLs?: readonly string[];
  readonly name?: string;
  readonly user?: string;
  readonly role?: string;
};

/**
 * Makes a message that names the revision, lease or member of a refused request, because the server's message does not.
 * Returns null if the request has no such field.
 */
export function refusalMessage(code: QuorateErrorCode, request: object): string | null {
  const { revision = 0, lease, ID, targetID, peerURLs = [], name, user, role }: Subject = request;
  const leaseId = lease ?? ID;
  const memberId = targetID ?? ID;
  if (revision > 0) {
    if (code === 'compacted') return `revision ${revision} has been compacted`;
    if (code === 'future-revision') return `revision ${revision} does not exist yet`;
  }
  if (leaseId !== undefined) {
    if (code === 'lease-not-found') return `lease ${hex(leaseId)} does not exist, or has ended`;
    if (code === 'lease-exists') return `lease ${hex(leaseId)} already exists`;
  }
  if (memberId !== undefined) {
    if (code === 'member-not-found') return `there is no member ${hex(memberId)}`;
    if (code === 'not-a-learner') return `member ${hex(memberId)} already is a voter`;
    if (code === 'learner-not-in-sync') return `member ${hex(memberId)} lags too far behind the leader`;
  }
  // The name may be NAME:PASSWORD by mistake.
  if (code === 'wrong-password')
    return `${name?.replace(/:.*/s, ':...')} cannot log in: the name or the password is wrong`;
  if (code === 'user-not-found') return `there is no user ${user ?? name}`;
  if (code === 'user-exists') return `there already is a user ${name}`;
  if (code === 'role-not-found') return `there is no role ${role ?? name}`;
  if (code === 'role-exists') return `there already is a role ${role ?? name}`;
  if (code === 'role-not-granted') return `${name} does not have the role ${role}`;
  return code === 'peer-url-exists' ? `another member has the peer URL ${peerURLs.join(' or ')}` : null;
}

/** Ids are hexadecimal in commands and logs, too. */
function hex(id: bigint): string {
  return id.toString(16);
}
