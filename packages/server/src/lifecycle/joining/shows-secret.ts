import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

export type SecretUse = Partial<
  Pick<ServerConfiguration, 'clusterSecret' | 'peerSecurity' | 'listenPeerUrls'>
>;

/**
 * Whether the member presents a peer certificate that is derived from the cluster secret, which lets it request its own
 * admission.
 */
export function showsSecret({ clusterSecret, peerSecurity, listenPeerUrls = [] }: SecretUse): boolean {
  return clusterSecret !== undefined && peerSecurity?.own === null && listenPeerUrls.length > 0;
}
