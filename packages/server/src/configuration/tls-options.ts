import { commonNameList, hostNameList } from './allow-list.ts';
import { cipherSuiteList } from './cipher-suites.ts';
import { derivedOption, option } from './option.ts';
import { choice, text, trueOrFalse, wholeNumber } from './value-type.ts';

const none = 'none';
const reloaded = 'The file is reloaded when it changes.';

/**
 * The TLS options. They have the names of etcd's flags, except `cluster-secret-file`, `allow-plaintext`,
 * `allow-anonymous` and `client-cert-allowed-cn`.
 */
export const tlsOptions = {
  clusterSecretFile: derivedOption({
    name: 'cluster-secret-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Enables mutual TLS on both ports with this file from `quorate secret create`.',
    reason: `The member then [derives its name and URLs](../operating/cluster-secret.md#derived-options), and joins by itself. ${reloaded}`,
  }),
  allowPlaintext: option({
    name: 'allow-plaintext',
    type: trueOrFalse,
    default: false,
    summary:
      'Allows `http://` and `memcached://` URLs that other hosts can reach, and implies `allow-anonymous`.',
    reason:
      'Without it, a member with such a URL does not start. With it, anyone on the network can read and change everything, so use it only in a network that you trust completely.',
  }),
  allowAnonymous: option({
    name: 'allow-anonymous',
    type: trueOrFalse,
    default: false,
    summary: 'Serves other hosts that have neither a certificate nor a login.',
    reason:
      'It turns off [protected mode](../operating/security.md#protected-mode), and allows a peer port without a CA on a network. Use it only in a network that you trust completely.',
  }),
  certFile: derivedOption({
    name: 'cert-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Sets the certificate chain for `https://` client URLs.',
    reason: `The file is in PEM format, as all files for TLS. ${reloaded}`,
  }),
  keyFile: derivedOption({
    name: 'key-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Sets the private key for `cert-file`.',
    reason: `Only the user of the member should be able to read it. ${reloaded}`,
  }),
  trustedCaFile: derivedOption({
    name: 'trusted-ca-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Requires clients to present a certificate from one of these CAs.',
    reason: `It must have a root certificate, and can have several while a CA is replaced. ${reloaded}`,
  }),
  clientCertAuth: option({
    name: 'client-cert-auth',
    type: trueOrFalse,
    default: false,
    summary: 'Logs gRPC and memcached clients in by the common name of their certificate.',
    reason: 'It needs trusted-ca-file, which requires certificates even without this option.',
  }),
  clientCertAllowedCn: derivedOption({
    name: 'client-cert-allowed-cn',
    type: commonNameList,
    derivedDefault: 'all',
    summary: 'Accepts only client certificates with one of these common names.',
    reason: 'Use it if the CA also issues certificates for others.',
  }),
  clientCertAllowedHostname: option({
    name: 'client-cert-allowed-hostname',
    type: hostNameList,
    default: ['*'],
    summary: 'Accepts only client certificates for one of these hosts.',
    reason: 'Use it if the CA also issues certificates for others.',
  }),
  clientCrlFile: derivedOption({
    name: 'client-crl-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Sets the revocation list for client certificates.',
    reason: `Clients with such a certificate are refused, and disconnected if they are connected. ${reloaded}`,
  }),
  autoTls: option({
    name: 'auto-tls',
    type: trueOrFalse,
    default: false,
    summary:
      'Generates a self-signed certificate for the client port at each start, if there is no cert-file.',
    reason: 'Traffic is encrypted, but clients cannot verify the server.',
  }),
  peerCertFile: derivedOption({
    name: 'peer-cert-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Sets the certificate that identifies this member to its peers.',
    reason: `It must name the peer URL of this member, or its host. ${reloaded}`,
  }),
  peerKeyFile: derivedOption({
    name: 'peer-key-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Sets the private key for `peer-cert-file`.',
    reason: `Whoever has it can act as this member. ${reloaded}`,
  }),
  peerClientCertFile: derivedOption({
    name: 'peer-client-cert-file',
    type: text('FILE'),
    derivedDefault: 'peer-cert-file',
    summary: 'Sets a separate certificate for outgoing peer connections.',
    reason: 'Use it if your CA does not issue certificates for both server and client use.',
  }),
  peerClientKeyFile: derivedOption({
    name: 'peer-client-key-file',
    type: text('FILE'),
    derivedDefault: 'peer-key-file',
    summary: 'Sets the private key for `peer-client-cert-file`.',
    reason: `Whoever has it can act as this member. ${reloaded}`,
  }),
  peerTrustedCaFile: derivedOption({
    name: 'peer-trusted-ca-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Requires peers to present a certificate from one of these CAs.',
    reason: `It must have a root certificate. Each certificate lets its owner act as the member that it names, and as no other. ${reloaded}`,
  }),
  peerClientCertAuth: option({
    name: 'peer-client-cert-auth',
    type: trueOrFalse,
    default: false,
    summary: 'Requires certificates from other members.',
    reason: 'It needs peer-trusted-ca-file, which requires them even without this option.',
  }),
  peerCertAllowedCn: derivedOption({
    name: 'peer-cert-allowed-cn',
    type: commonNameList,
    derivedDefault: 'all',
    summary: 'Accepts only peer certificates with one of these common names.',
    reason: 'It restricts further who can act as a member.',
  }),
  peerCertAllowedHostname: option({
    name: 'peer-cert-allowed-hostname',
    type: hostNameList,
    default: ['*'],
    summary: 'Accepts only peer certificates for one of these hosts.',
    reason: 'It restricts further who can act as a member.',
  }),
  peerSkipClientSanVerification: option({
    name: 'peer-skip-client-san-verification',
    type: trueOrFalse,
    default: false,
    summary: 'Skips checking the certificate of a connecting member against its peer URL.',
    reason:
      'The member is then called back at its URL, so it is still recognised. Use it if peer client certificates have no host names.',
  }),
  peerCrlFile: derivedOption({
    name: 'peer-crl-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Sets the revocation list for peer certificates.',
    reason: `Put the certificate of a removed member there. ${reloaded}`,
  }),
  peerAutoTls: option({
    name: 'peer-auto-tls',
    type: trueOrFalse,
    default: false,
    summary:
      'Generates a self-signed certificate for the peer port at each start, if there is no peer-cert-file.',
    reason:
      'Traffic is encrypted, but anyone who controls the network can impersonate a member. Use it for all members or for none.',
  }),
  selfSignedCertValidity: option({
    name: 'self-signed-cert-validity',
    type: wholeNumber({ min: 1, max: 100, unit: 'years', placeholder: 'YEARS' }),
    default: 1,
    summary: 'Sets how long the certificates of auto-tls and peer-auto-tls are valid.',
    reason: 'Each start makes new ones.',
  }),
  cipherSuites: derivedOption({
    name: 'cipher-suites',
    type: cipherSuiteList,
    derivedDefault: 'those of Node.js',
    summary: 'Allows only these cipher suites for TLS 1.2.',
    reason: 'TLS 1.3 suites are not configurable.',
  }),
  tlsMinVersion: option({
    name: 'tls-min-version',
    type: choice(['TLS1.2', 'TLS1.3']),
    default: 'TLS1.2',
    summary: 'Sets the oldest version of TLS that is accepted.',
    reason: 'All current clients support TLS 1.3.',
  }),
  tlsMaxVersion: derivedOption({
    name: 'tls-max-version',
    type: choice(['TLS1.2', 'TLS1.3']),
    derivedDefault: 'the latest',
    summary: 'Sets the latest version of TLS that is used.',
    reason: 'Use it only to find out why a connection fails.',
  }),
} as const;
