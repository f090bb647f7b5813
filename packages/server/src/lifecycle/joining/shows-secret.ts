import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

export type SecretUse = Pick<ServerConfiguration, 'clusterSecret' | 'peerSecurity' | 'listenPeerUrls'>;

/**
 * Whether the member presents a peer certificate that is derived from the cluster secret. It does if it has a secret,
 * has no peer certificate of its own, and listens on a peer URL. Such a member can ask the cluster to add it.
 */
export function showsSecret({ clusterSecret, peerSecurity, listenPeerUrls }: SecretUse): boolean {
  return clusterSecret !== undefined && peerSecurity?.own === null && listenPeerUrls.length > 0;
}
