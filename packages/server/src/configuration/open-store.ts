import { advice, flag, flags, setting } from '@quorate/text';
import type { Problem } from './configuration-error.ts';
import { isExposed, parseUrl } from './network-address.ts';
import { environmentVariableOf } from './option.ts';
import { options } from './options.ts';
import type { ServerConfiguration } from './server-configuration.ts';
import { exposedUrls } from './transport-security.ts';

/** Refuses a member that would talk to other hosts without TLS, unless `allow-plaintext` is set. Shows both remedies. */
export function openStoreProblems(configuration: ServerConfiguration): readonly Problem[] {
  const found = configuration.allowPlaintext ? undefined : findExposedUrl(configuration);
  if (found === undefined) return [];
  const [option, url] = found;
  // Whoever runs an image sets variables, and cannot simply append a flag.
  const usesVariables = configuration.origins[option]?.source === environmentVariableOf({ name: option });
  const allow = usesVariables
    ? `${environmentVariableOf(options.allowPlaintext)}=true`
    : flags({ [options.allowPlaintext.name]: true });
  const secret = usesVariables
    ? environmentVariableOf(options.clusterSecretFile)
    : flag(options.clusterSecretFile.name);
  const { clientSecurity, peerSecurity } = configuration;
  const isPeerUrl = option === options.listenPeerUrls.name || option === options.initialCluster.name;
  const hasCertificate = (isPeerUrl ? peerSecurity : clientSecurity) !== null;
  const scheme = url.replace(/:.*/, 's');
  const protect = hasCertificate
    ? `write ${scheme}://`
    : advice`${{ kind: 'use-tls', option, scheme }} ${secret} (a file from "quorate secret create") or certificates`;
  const message = advice`${setting(option)} has ${url}, where anyone on the network could read and change everything; ${protect}, or set ${allow} if you trust the network`;
  return [{ source: null, message }];
}

/** The first URL without TLS that the member listens on or connects to, with the name of its option. */
function findExposedUrl(configuration: ServerConfiguration): readonly [string, string] | undefined {
  const { listenClientUrls, listenClientHttpUrls, memcachedUrl, listenPeerUrls } = configuration;
  const [own] = exposedUrls({ listenClientUrls, listenClientHttpUrls, memcachedUrl, listenPeerUrls });
  if (own !== undefined) return [options[own[0]].name, own[1]];
  // In a cluster that has changed to TLS, `initial-cluster` may still have the old URLs, which nobody uses.
  if (configuration.peerSecurity !== null) return undefined;
  const peer = configuration.initialCluster.find(
    ({ name, peerUrl }) => name !== configuration.name && isExposed(parseUrl(peerUrl)),
  );
  return peer && [options.initialCluster.name, peer.peerUrl];
}
