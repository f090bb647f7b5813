import { type Mutation, tests } from './mutation.ts';

const acceptor = 'packages/server/src/network/listen/tls-acceptor.ts';
const acceptorTests = tests('packages/server/src/network/listen/tls-acceptor.test.ts');
const peerTests = tests('packages/server/src/network/peer/secure-peers.test.ts');

/** Faults that let somebody connect who must not. */
export const tlsMutations: readonly Mutation[] = [
  {
    name: 'tls-any-authority',
    fault: 'a client may connect with a certificate that it has made for itself',
    edits: [{ file: acceptor, find: 'const problem = socket.authorized', replace: 'const problem = true' }],
    detectors: [acceptorTests],
  },
  {
    name: 'tls-no-certificate',
    fault: 'a client may connect without a certificate',
    edits: [
      {
        file: acceptor,
        find: "if (certificate === undefined) return 'it has shown no certificate';",
        replace: 'if (certificate === undefined) return null;',
      },
    ],
    detectors: [acceptorTests],
  },
  {
    name: 'tls-revoked-stays',
    fault: 'a client stays connected after its certificate was revoked',
    edits: [
      {
        file: acceptor,
        find: 'for (const socket of this.#open) {',
        replace: 'for (const socket of [...this.#open].slice(9)) {',
      },
    ],
    detectors: [acceptorTests],
  },
  {
    name: 'tls-resumed-session',
    fault: 'a client resumes a session, and does not show its certificate again',
    edits: [
      {
        file: 'packages/server/src/network/tls/secure-context.ts',
        find: 'constants.SSL_OP_NO_TICKET | ',
        replace: '',
      },
    ],
    detectors: [acceptorTests],
  },
  {
    name: 'tls-endless-handshake',
    fault: 'a client that never ends its handshake keeps its connection',
    edits: [
      {
        file: acceptor,
        find: '// Node.js leaves it open when the time is over.\n      socket.destroy();',
        replace: '',
      },
    ],
    detectors: [acceptorTests],
  },
  {
    name: 'tls-client-as-member',
    fault: 'whoever has a certificate from the same CA may speak at the peer port',
    edits: [
      {
        file: 'packages/server/src/network/peer/tcp-peer-transport.ts',
        find: 'if (foreign !== null && !links.holdsSecret(socket)) {',
        replace: 'if (foreign === undefined) {',
      },
    ],
    detectors: [peerTests],
  },
  {
    name: 'tls-member-as-another',
    fault: 'a member may speak as another one',
    edits: [
      {
        file: 'packages/server/src/network/peer/inbound-connection.ts',
        find: 'if (foreign !== null) {',
        replace: 'if (foreign === undefined) {',
      },
    ],
    detectors: [peerTests],
  },
  {
    name: 'tls-removed-member-believed',
    fault: 'what a removed member has said of others counts for ever',
    edits: [
      {
        file: 'packages/server/src/network/peer/known-peers.ts',
        find: 'if (index <= asOf || !ids.has(teller))',
        replace: 'if (index <= asOf)',
      },
    ],
    detectors: [tests('packages/server/src/network/peer/known-peers.test.ts')],
  },
  {
    name: 'tls-greeting-for-anyone',
    fault: 'a member tells its secret greeting to whoever answers at the address of another',
    edits: [
      {
        file: 'packages/server/src/network/peer/peer-links.ts',
        find: 'checkServerIdentity: () => this.#wrongIdentity(socket, url),',
        replace: 'checkServerIdentity: () => undefined,',
      },
    ],
    detectors: [peerTests],
  },
];
