import type { Joined } from '@quorate/replica/internal';
import type { Identity } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

/**
 * Returns a member's identity. An existing data directory stores it (`found`). For a new directory, `join` returns the
 * identity if the member joins a cluster. If `join` returns null, the member bootstraps, and the identity comes from
 * the configuration.
 *
 * If the directory belongs to another member, this returns the identity from the configuration, and the caller detects
 * the mismatch. Membership changes since the directory was created do not matter, because the log has them.
 */
export async function memberIdentity(
  configuration: ServerConfiguration,
  found: Identity | null,
  join: () => Promise<Joined | null>,
): Promise<Identity> {
  const { name, clusterId, memberId, initialClusterToken: token } = configuration;
  const bootstrapped = { clusterId, memberId, name, token };
  if (found === null) {
    const joined = await join();
    return joined === null ? { ...bootstrapped, unpublished: true } : { ...joined, name };
  }
  if (found.name !== name) return bootstrapped;
  if (found.joinedAt !== undefined || found.token === token) return found;
  // Earlier releases did not store the token in the directory. The member id is derived from the token, so an equal
  // member id shows that the token is the same.
  return found.token === undefined && found.memberId === memberId ? found : bootstrapped;
}
