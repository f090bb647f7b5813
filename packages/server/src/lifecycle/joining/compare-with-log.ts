import { advice, canonicalUrl, setting, type Wording } from '@quorate/text';
import type { Configuration, MemberId } from '@quorate/raft';
import { withOrigins } from '../../configuration/origins.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

/**
 * Compares a member's `initial-...` options with the cluster configuration in its log (`logged`), and returns a
 * warning with advice for each difference. The log is authoritative: after its first start, a member ignores those
 * options.
 */
export function compareWithLog(
  configuration: Pick<
    ServerConfiguration,
    'name' | 'initialCluster' | 'initialClusterState' | 'initialAdvertisePeerUrls' | 'origins'
  >,
  self: MemberId,
  logged: Configuration,
): readonly Wording[] {
  const own = logged.addresses.find(({ id }) => id === self);
  // A member that has just joined does not have its own address in its log yet, so there is nothing to compare.
  if (own === undefined) return [];
  const warnings: Wording[] = [];
  const id = self.toString(16);
  const { name, initialCluster, initialClusterState, initialAdvertisePeerUrls, origins } = configuration;
  const warn = (message: Wording): void => void warnings.push(withOrigins(message, origins));
  if (!initialAdvertisePeerUrls.every((url) => own.peerUrls.map(canonicalUrl).includes(url))) {
    warn(
      advice`the other members call this one at ${own.peerUrls.join(',')}, and not at ${initialAdvertisePeerUrls.join(',')} as ${setting('initial-advertise-peer-urls')} says; if it has moved, ${{ kind: 'move-member', id, peerUrls: initialAdvertisePeerUrls }}`,
    );
  }
  // If `initial-cluster-state` is `auto`, a difference in the member list needs no warning. In that mode,
  // `initial-cluster` is expected to keep listing the initial members, even after the membership has changed.
  if (initialClusterState === 'auto') return warnings;
  const others = initialCluster.filter((member) => member.name !== name).map((member) => member.peerUrl);
  const loggedOthers = logged.addresses.filter((address) => address.id !== self);
  const isOther = (url: string): boolean =>
    loggedOthers.some(({ peerUrls }) => peerUrls.map(canonicalUrl).includes(url));
  const isNamed = ({ peerUrls }: { readonly peerUrls: readonly string[] }): boolean =>
    peerUrls.some((url) => others.includes(canonicalUrl(url)));
  if (others.length > 0 && !(others.every(isOther) && loggedOthers.every(isNamed))) {
    const urls = logged.addresses.map(({ peerUrls }) => peerUrls.join(',')).join(', ');
    warn(
      advice`the members are now at ${urls}; ${setting('initial-cluster')} says otherwise, and counts only until a member has started: ${{ kind: 'correct-members' }}`,
    );
  }
  return warnings;
}
