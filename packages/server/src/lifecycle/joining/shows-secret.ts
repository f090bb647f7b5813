import type { ServerConfiguration } from '../../configuration/server-configuration.ts';

export type SecretUse = Partial<
  Pick<ServerConfiguration, 'clusterSecret' | 'peerSecurity' | 'listenPeerUrls'>
>;

/** Whether the member shows its peers a certificate of the cluster secret, which lets it admit itself. */
export function showsSecret({ clusterSecret, peerSecurity, listenPeerUrls = [] }: SecretUse): boolean {
  return clusterSecret !== undefined && peerSecurity?.own === null && listenPeerUrls.length > 0;
}
