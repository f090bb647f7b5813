import type { Joined } from '@quorate/replica';
import type { Identity } from '@quorate/storage';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

/**
 * Returns the identity under which a member starts. `found` is the identity in the data directory, or null if the
 * directory is new. `join` is called only for a new directory. The result is:
 *
 * - For a new directory, if the member joins a cluster: the identity with which `join` resolves.
 * - For a new directory, if the member bootstraps (`join` resolves with null): the identity from `configuration`.
 * - For this member's own directory: `found`.
 * - For a directory that stores a different member name, or an initial member's directory that stores a different
 *   `initial-cluster-token`: the identity from `configuration`. The mismatch is detected when the directory is opened.
 *
 * Membership changes since the directory was created do not affect the result, because they are stored in the log.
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
  // Earlier releases did not store `initial-cluster-token` in the directory. The member id is derived from that token.
  // So if the stored member id equals the configured one, the token has not changed.
  return found.token === undefined && found.memberId === memberId ? found : bootstrapped;
}
