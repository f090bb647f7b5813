import { hasSecretText, MalformedValue } from '@quorate/protocol/internal';
import { commonNameList, hostNameList } from './allow-list.ts';
import { cipherSuiteList } from './cipher-suites.ts';
import { derivedOption, option } from './option.ts';
import { choice, text, textual, trueOrFalse, wholeNumber } from './value-type.ts';

const none = 'none';
const reloaded = 'A new file is noticed while the member runs.';

const secretPath = textual({
  ...text('FILE'),
  parseText: (value) => {
    if (hasSecretText(value)) throw new MalformedValue('is the secret itself; give the path of its file');
    return text('FILE').parseText(value);
  },
});

/** The options for TLS. They have the names of etcd's flags, except `cluster-secret-file`, `allow-plaintext` and `client-cert-allowed-cn`. */
export const tlsOptions = {
  clusterSecretFile: derivedOption({
    name: 'cluster-secret-file',
    type: secretPath,
    derivedDefault: none,
    summary: 'Has the secret from `quorate secret create`, which gives the member mutual TLS on both ports.',
    reason: `The member then [derives its name and URLs](../operating/cluster-secret.md#derived-options), and joins by itself. ${reloaded}`,
  }),
  allowPlaintext: option({
    name: 'allow-plaintext',
    type: trueOrFalse,
    default: true,
    summary:
      'Allows `http://` URLs that other hosts can reach, with a warning. With TLS or token options, the default is `false`.',
    reason:
      'Anyone on the way can then read and change everything, so use it only in a network that you trust completely. Set it to `false` to make sure that the member never starts like that.',
  }),
  certFile: derivedOption({
    name: 'cert-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Has the certificate that clients see at `https://` URLs, and those that lead to its CA.',
    reason: `The file is in PEM format, as all files for TLS. ${reloaded}`,
  }),
  keyFile: derivedOption({
    name: 'key-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Has the private key for `cert-file`.',
    reason: `Only the user of the member should be able to read it. ${reloaded}`,
  }),
  trustedCaFile: derivedOption({
    name: 'trusted-ca-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Has the certificates of the CAs for clients. Only clients with a certificate may connect.',
    reason: `It must have a root certificate, and can have several while a CA is replaced. ${reloaded}`,
  }),
  clientCertAuth: option({
    name: 'client-cert-auth',
    type: trueOrFalse,
    default: false,
    summary:
      'Takes the common name of the certificate of a gRPC or memcached client as the name of its user.',
    reason: 'It needs trusted-ca-file, which demands certificates also without this option.',
  }),
  clientCertAllowedCn: derivedOption({
    name: 'client-cert-allowed-cn',
    type: commonNameList,
    derivedDefault: 'all',
    summary: 'Only clients may connect whose certificate has one of these common names.',
    reason: 'Use it if the CA also makes certificates for others.',
  }),
  clientCertAllowedHostname: option({
    name: 'client-cert-allowed-hostname',
    type: hostNameList,
    default: ['*'],
    summary: 'Only clients may connect whose certificate is for one of these hosts.',
    reason: 'Use it if the CA also makes certificates for others.',
  }),
  clientCrlFile: derivedOption({
    name: 'client-crl-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Lists the certificates of clients that were revoked.',
    reason: `Clients with such a certificate are refused, and disconnected if they are connected. ${reloaded}`,
  }),
  autoTls: option({
    name: 'auto-tls',
    type: trueOrFalse,
    default: false,
    summary: 'Makes a certificate for clients at each start, if there is no cert-file.',
    reason: 'Nobody can read what is sent, but clients cannot check to whom they talk.',
  }),
  peerCertFile: derivedOption({
    name: 'peer-cert-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Has the certificate by which other members recognise this one.',
    reason: `It must name the peer URL of this member, or its host. ${reloaded}`,
  }),
  peerKeyFile: derivedOption({
    name: 'peer-key-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Has the private key for `peer-cert-file`.',
    reason: `Whoever has it can act as this member. ${reloaded}`,
  }),
  peerClientCertFile: derivedOption({
    name: 'peer-client-cert-file',
    type: text('FILE'),
    derivedDefault: 'peer-cert-file',
    summary: 'Has another certificate for connections that this member opens to others.',
    reason: 'Use it if your CA does not make certificates for both purposes.',
  }),
  peerClientKeyFile: derivedOption({
    name: 'peer-client-key-file',
    type: text('FILE'),
    derivedDefault: 'peer-key-file',
    summary: 'Has the private key for `peer-client-cert-file`.',
    reason: `Whoever has it can act as this member. ${reloaded}`,
  }),
  peerTrustedCaFile: derivedOption({
    name: 'peer-trusted-ca-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Has the certificates of the CAs for members. Only members with a certificate may connect.',
    reason: `It must have a root certificate. Each certificate lets its owner act as the member that it names, and as no other. ${reloaded}`,
  }),
  peerClientCertAuth: option({
    name: 'peer-client-cert-auth',
    type: trueOrFalse,
    default: false,
    summary: 'Demands certificates from other members.',
    reason: 'It needs peer-trusted-ca-file, which demands them also without this option.',
  }),
  peerCertAllowedCn: derivedOption({
    name: 'peer-cert-allowed-cn',
    type: commonNameList,
    derivedDefault: 'all',
    summary: 'Only members may connect whose certificate has one of these common names.',
    reason: 'It restricts further who can act as a member.',
  }),
  peerCertAllowedHostname: option({
    name: 'peer-cert-allowed-hostname',
    type: hostNameList,
    default: ['*'],
    summary: 'Only members may connect whose certificate is for one of these hosts.',
    reason: 'It restricts further who can act as a member.',
  }),
  peerSkipClientSanVerification: option({
    name: 'peer-skip-client-san-verification',
    type: trueOrFalse,
    default: false,
    summary: 'Does not compare the certificate of a member that connects with its peer URL.',
    reason:
      'The member is then called back at its URL, so it is still recognised. Use it if the certificates for connecting have no names of hosts.',
  }),
  peerCrlFile: derivedOption({
    name: 'peer-crl-file',
    type: text('FILE'),
    derivedDefault: none,
    summary: 'Lists the certificates of members that were revoked.',
    reason: `Put the certificate of a removed member there. ${reloaded}`,
  }),
  peerAutoTls: option({
    name: 'peer-auto-tls',
    type: trueOrFalse,
    default: false,
    summary: 'Makes a certificate for other members at each start, if there is no peer-cert-file.',
    reason:
      'Nobody can read what members send, but somebody who controls the network can act as a member. Use it for all members or for none.',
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
    reason: 'Those of TLS 1.3 are all good, and cannot be chosen.',
  }),
  tlsMinVersion: option({
    name: 'tls-min-version',
    type: choice(['TLS1.2', 'TLS1.3']),
    default: 'TLS1.2',
    summary: 'Sets the oldest version of TLS that is accepted.',
    reason: 'All current clients know TLS 1.3.',
  }),
  tlsMaxVersion: derivedOption({
    name: 'tls-max-version',
    type: choice(['TLS1.2', 'TLS1.3']),
    derivedDefault: 'the latest',
    summary: 'Sets the latest version of TLS that is used.',
    reason: 'Use it only to find out why a connection fails.',
  }),
} as const;
