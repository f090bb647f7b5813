import { type Advice, advice, flag, flags, setting } from '@quorate/text';
import type { Problem } from './configuration-error.ts';
import { isExposed, isOnNetwork, parseUrl } from './network-address.ts';
import { environmentVariableOf } from './option.ts';
import { options } from './options.ts';
import type { ServerConfiguration } from './server-configuration.ts';
import { exposedUrls } from './transport-security.ts';

/** Refuses a member that would talk to other hosts without TLS, or accept peers without a certificate from them. */
export function openStoreProblems(configuration: ServerConfiguration): readonly Problem[] {
  if (configuration.allowPlaintext) return [];
  const message = plaintextProblem(configuration) ?? anonymousPeerProblem(configuration);
  return message === null ? [] : [{ source: null, message }];
}

function plaintextProblem(configuration: ServerConfiguration): Advice | null {
  const found = findExposedUrl(configuration);
  if (found === undefined) return null;
  const [option, url] = found;
  const { allow, name } = remediesFor(option, configuration);
  const secret = name(options.clusterSecretFile);
  const { clientSecurity, peerSecurity } = configuration;
  const isPeerUrl = option === options.listenPeerUrls.name || option === options.initialCluster.name;
  const hasCertificate = (isPeerUrl ? peerSecurity : clientSecurity) !== null;
  const scheme = url.replace(/:.*/, 's');
  const protect = hasCertificate
    ? `write ${scheme}://`
    : advice`${{ kind: 'use-tls', option, scheme }} ${secret} (a file from "quorate secret create") or certificates`;
  return advice`${setting(option)} has ${url}, where anyone on the network could read and change everything; ${protect}, or set ${allow(options.allowPlaintext)} if you trust the network`;
}

/** Protected mode cannot cover the peer port, because peers have no logins. */
function anonymousPeerProblem(configuration: ServerConfiguration): Advice | null {
  const { allowAnonymous, peerSecurity, listenPeerUrls } = configuration;
  const url = listenPeerUrls.find((each) => isOnNetwork(parseUrl(each)));
  if (url === undefined || allowAnonymous || peerSecurity?.authorities !== null) return null;
  const option = options.listenPeerUrls.name;
  const { allow, name } = remediesFor(option, configuration);
  return advice`${setting(option)} has ${url}, which demands no certificate, so anyone who controls the network could act as a member; use certificates with ${name(options.peerTrustedCaFile)}, or ${name(options.clusterSecretFile)} (a file from "quorate secret create"), or set ${allow(options.allowAnonymous)} if you trust the network`;
}

type Spelling = (option: { readonly name: string }) => Advice | string;

/** Spells remedies the way `option` was given. Whoever runs an image sets variables, and cannot simply append a flag. */
function remediesFor(option: string, { origins }: ServerConfiguration): Record<'allow' | 'name', Spelling> {
  return origins[option]?.source === environmentVariableOf({ name: option })
    ? { allow: (each) => `${environmentVariableOf(each)}=true`, name: environmentVariableOf }
    : { allow: ({ name }) => flags({ [name]: true }), name: ({ name }) => flag(name) };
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
