const sections = {
  'client-transport-security': {
    'cert-file': 'cert-file',
    'key-file': 'key-file',
    'client-cert-file': 'client-cert-file',
    'client-key-file': 'client-key-file',
    'client-cert-auth': 'client-cert-auth',
    'trusted-ca-file': 'trusted-ca-file',
    'auto-tls': 'auto-tls',
    'crl-file': 'client-crl-file',
    'allowed-hostname': 'client-cert-allowed-hostname',
    'ca-file': 'ca-file',
    'allowed-cn': 'client-cert-allowed-cn',
    'skip-client-san-verification': {
      unused: 'the certificate of a client is never compared with its address',
    },
  },
  'peer-transport-security': {
    'cert-file': 'peer-cert-file',
    'key-file': 'peer-key-file',
    'client-cert-file': 'peer-client-cert-file',
    'client-key-file': 'peer-client-key-file',
    'client-cert-auth': 'peer-client-cert-auth',
    'trusted-ca-file': 'peer-trusted-ca-file',
    'auto-tls': 'peer-auto-tls',
    'crl-file': 'peer-crl-file',
    'allowed-cn': 'peer-cert-allowed-cn',
    'allowed-hostname': 'peer-cert-allowed-hostname',
    'skip-client-san-verification': 'peer-skip-client-san-verification',
    'ca-file': 'peer-ca-file',
    // An old sample file of etcd has these.
    'peer-cert-file': { unused: 'etcd ignores it too; write cert-file' },
    'peer-key-file': { unused: 'etcd ignores it too; write key-file' },
    'peer-client-cert-auth': { unused: 'etcd ignores it too; write client-cert-auth' },
    'peer-trusted-ca-file': { unused: 'etcd ignores it too; write trusted-ca-file' },
  },
  'socket-options': { 'reuse-port': 'socket-reuse-port', 'reuse-address': 'socket-reuse-address' },
  'discovery-config': { client: 'discovery-endpoints', token: 'discovery-token' },
};

/** The flag that a key in a section corresponds to, or else the reason why the key is ignored. */
export type SectionKey = string | { readonly unused: string };

/** The sections of etcd's configuration file, with their keys. */
export const etcdFileSections: ReadonlyMap<string, ReadonlyMap<string, SectionKey>> = new Map(
  Object.entries(sections).map(([name, flags]) => [name, new Map<string, SectionKey>(Object.entries(flags))]),
);
