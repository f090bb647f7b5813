import { isIP } from 'node:net';
import { advice, setting, type Wording } from '@quorate/text';
import type { Problem } from './configuration-error.ts';
import { bestUrlFirst } from './initial-members.ts';
import { formatUrl, isWildcard, parseUrl } from './network-address.ts';
import { options, type StatedOptions } from './options.ts';

export type OwnPeerUrl = {
  /** The single URL at which peers connect to this member. */
  readonly url: string;
  /** The advertised URL, if its host differs from that of `url`. DNS must confirm that both are the same address. */
  readonly alias: string | null;
};

/**
 * Finds a member's peer URL: in `initial-cluster`, else in `initial-advertise-peer-urls`, else in its listen URLs. Adds
 * a problem if the first two options disagree.
 */
export function ownPeerUrl(
  { initialCluster = [], initialAdvertisePeerUrls }: StatedOptions,
  name: string,
  listenPeerUrls: readonly string[],
  problems: Problem[],
): OwnPeerUrl {
  const report = (message: Wording): void => void problems.push({ source: null, message });
  const listed = initialCluster.filter((member) => member.name === name).map(({ peerUrl }) => peerUrl);
  const advertised = initialAdvertisePeerUrls?.toSorted(bestUrlFirst);
  const [url] = listed;
  if (url === undefined) return { url: advertised?.[0] ?? listening(listenPeerUrls, report), alias: null };
  if (advertised === undefined) {
    if (listed.length > 1) {
      report(
        advice`${setting('initial-cluster')} names the member ${name} twice; give each member a name of its own, or list all its URLs in ${setting('initial-advertise-peer-urls')}`,
      );
    }
    return { url, alias: null };
  }
  if (advertised.join() === listed.join()) return { url, alias: null };
  const [alias = ''] = advertised;
  if (advertised.length === 1 && listed.length === 1 && mayResolveAlike(alias, url)) return { url, alias };
  report(
    advice`${setting('initial-advertise-peer-urls')} is ${advertised.join()}, but ${setting('initial-cluster')} gives ${name} the URL ${listed.join()}; they must be the same`,
  );
  return { url, alias: null };
}

/** Why `initial-cluster` does not describe this member. Null if it does, or need not. */
export function misfitOfInitialCluster(stated: StatedOptions): Wording | null {
  const { name = options.name.default, initialCluster, initialClusterState } = stated;
  if (initialCluster === undefined || initialClusterState === 'auto') return null;
  if (!initialCluster.some((member) => member.name === name)) return `it has no member ${name}`;
  if (stated.initialAdvertisePeerUrls === undefined) return null;
  const problems: Problem[] = [];
  ownPeerUrl(stated, name, [], problems);
  return problems.length === 0
    ? null
    : advice`it gives ${name} other URLs than ${setting('initial-advertise-peer-urls')}`;
}

function listening([url = '']: readonly string[], report: (message: Wording) => void): string {
  const address = parseUrl(url);
  if ('path' in address) return url;
  if (address.port === 0)
    report(advice`${url} cannot be connected to; set ${setting('initial-advertise-peer-urls')}`);
  // Like etcd, a single member that listens on all interfaces advertises localhost.
  return isWildcard(address) ? formatUrl({ ...address, host: 'localhost' }) : url;
}

/** Whether two URLs differ only in their hosts, of which at least one is a name. */
function mayResolveAlike(leftUrl: string, rightUrl: string): boolean {
  const [left, right] = [parseUrl(leftUrl), parseUrl(rightUrl)];
  if ('path' in left || 'path' in right) return false;
  const hasName = isIP(left.host) === 0 || isIP(right.host) === 0;
  return hasName && left.port === right.port && left.isSecure === right.isSecure;
}
