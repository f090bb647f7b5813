import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const replica = 'packages/replica/src';
const rights = `${kv}/auth/command-rights.ts`;
const rightsTests = tests(`${kv}/auth/command-rights.test.ts`);
const fastWriteTests = tests(`${replica}/nilext/fast-writes.test.ts`);
const modelTests = tests(`${kv}/store-model.property.test.ts`);

/** Faults in what users may do. */
export const permissionMutations: readonly Mutation[] = [
  {
    name: 'permissions-only-checked-on-arrival',
    fault: 'a command is executed by the permissions that the proposing member knew, not by those in the log',
    edits: [
      {
        file: `${kv}/apply/executor.ts`,
        find: '      checkAuthor(auth, map.leases, body, author);\n    } catch',
        replace: '    } catch',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60'), rightsTests],
  },
  {
    name: 'read-unchecked',
    fault: 'everybody may read all keys',
    edits: [
      {
        file: `${kv}/store-reads.ts`,
        find: '      checkReader(this.#auth, range, author);\n',
        replace: '',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60')],
  },
  {
    name: 'reading-transaction-unchecked',
    fault: 'everybody may read all keys with a transaction that only reads',
    edits: [
      {
        file: `${kv}/store-reads.ts`,
        find: "      checkAuthor(this.#auth, reader.map.leases, { $case: 'txn', txn: request }, author ?? null);\n",
        replace: '',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60')],
  },
  {
    name: 'watch-unchecked',
    fault: 'everybody may watch all keys until the permissions change',
    edits: [
      {
        file: `${kv}/watch/watch-stream.ts`,
        find: "    if (!this.mayWatch(request)) return 'forbidden';\n",
        replace: '',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60')],
  },
  {
    name: 'revoked-watcher-lives-on',
    fault: 'a watcher goes on when its user may no longer read',
    edits: [
      {
        file: `${kv}/watch/watch-hub.ts`,
        find: '      for (const stream of this.#streams) stream.permissionsChanged();\n',
        replace: '',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60')],
  },
  {
    name: 'previous-value-without-read',
    fault: 'a put returns the previous value to a user who may only write (as in etcd, CVE-2026-44283)',
    edits: [
      {
        file: rights,
        find: '    (!prevKv || rights.mayRead(range)) &&\n    (lease === 0n',
        replace: '    (lease === 0n',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60'), rightsTests],
  },
  {
    name: 'nested-transaction-unchecked',
    fault: 'a transaction within another one may do everything (as in etcd, CVE-2026-33343)',
    edits: [
      {
        file: rights,
        find: '      return permitsTransaction(rights, leases, request.requestTxn);',
        replace: '      return true;',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60'), rightsTests],
  },
  {
    name: 'old-login-outlives-password',
    fault: 'logins stay valid when the user gets another password',
    edits: [
      {
        file: `${kv}/auth/auth-change.ts`,
        find: 'passwordHash, sinceRevision: revision });',
        replace: 'passwordHash });',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60'), modelTests],
  },
  {
    name: 'old-login-outlives-user',
    fault: 'the login of a deleted user is good for a new user with the same name',
    edits: [
      {
        file: `${kv}/auth/auth-change.ts`,
        find: 'addUser(table, change.userAdd, revision);',
        replace: 'addUser(table, change.userAdd, 0);',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60'), modelTests],
  },
  {
    name: 'rights-remembered',
    fault: 'what a user may do is computed once, and not again after a change',
    edits: [{ file: `${kv}/auth/auth-table.ts`, find: '    this.#rights.clear();\n', replace: '' }],
    detectors: [simulateOnly('users', 100, '--operations', '60'), modelTests],
  },
  {
    name: 'permissions-not-in-snapshot',
    fault: 'a member that installs a snapshot, or starts again, knows no users',
    edits: [
      {
        file: `${kv}/metadata-tables.ts`,
        find: '      this.auth,\n',
        replace: '',
      },
    ],
    detectors: [simulateOnly('users', 100, '--operations', '60')],
  },
  {
    name: 'refusal-without-catching-up',
    fault: 'a member that is behind refuses what was permitted a moment ago',
    edits: [
      {
        file: `${replica}/driver/driver.ts`,
        find: 'const mayBeWrong = !isUpToDate &&',
        replace: 'const mayBeWrong = isUpToDate &&',
      },
    ],
    detectors: [
      simulateOnly('users', 100, '--operations', '60'),
      tests(`${replica}/driver/late-permissions.test.ts`),
    ],
  },
  {
    name: 'checkpoint-in-the-name-of-a-user',
    fault: 'an ordinary user cannot keep a lease alive after its checkpoint',
    edits: [
      {
        file: `${replica}/leases/lease-service.ts`,
        find: '{ ...call, author: thisMember, session: undefined }',
        replace: 'call',
      },
    ],
    detectors: [
      simulateOnly('users', 200, '--operations', '60', '--lessors', '4'),
      tests(`${replica}/leases/lease-service.test.ts`),
    ],
  },
  {
    name: 'fast-write-overtaken-by-revocation',
    fault: 'a one-round-trip write is complete, and then refused because of a revocation that came before it',
    edits: [
      {
        file: `${replica}/nilext/fast-writes.ts`,
        find: ' || this.#restrictionIndex > store.appliedIndex',
        replace: '',
      },
    ],
    detectors: [fastWriteTests, simulateOnly('users', 100, '--operations', '60', '--mode', 'nilext')],
  },
];
