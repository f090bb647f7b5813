import { type Mutation, tests } from './mutation.ts';

const folder = 'packages/server/src/authentication';
const access = 'packages/api/src/pipeline/access-control.ts';
const api = 'packages/api/src';
const leaseRights = `${api}/auth/lease-rights.ts`;
const leaseTests = tests('packages/server/src/api/lease-rights.test.ts');
const waitingTests = tests('packages/server/src/api/waiting-call.test.ts');
const accessTests = tests('packages/server/src/api/access-control.test.ts');
const attempts = `${api}/auth/login-attempts.ts`;
const attemptTests = tests(`${api}/auth/login-attempts.test.ts`);

/** Faults in how a member finds out who somebody is, and whether this user may call a method. */
export const authenticationMutations: readonly Mutation[] = [
  {
    name: 'data-before-the-rules-are-known',
    fault: 'a member that has just started gives data to everybody until it learns that users must log in',
    edits: [{ file: access, find: "(rule.knowing === 'start' && isInDoubt)", replace: 'false' }],
    detectors: [accessTests],
  },
  {
    name: 'request-of-a-stranger-decoded',
    fault: 'a member decodes the request of a caller without a login, who can so exhaust its memory',
    edits: [
      {
        file: 'packages/api/src/pipeline/pipeline.ts',
        find: 'const isOpen = access.isOpen(method.access);',
        replace: 'const isOpen = access.isOpen(method.access); decode();',
      },
    ],
    detectors: [accessTests],
  },
  {
    name: 'administration-by-old-permissions',
    fault: 'a user may administer the cluster at a member that has not heard of the revocation',
    edits: [{ file: access, find: "rule.knowing === 'latest' ||", replace: 'false ||' }],
    detectors: [accessTests],
  },
  {
    name: 'stream-outlives-its-login',
    fault: 'a stream goes on after its user was deleted',
    edits: [
      {
        file: access,
        find: "        context.fail(authFailure('login-ended'));\n      }\n    }\n  }\n\n  #sweepLater",
        replace: '      }\n    }\n  }\n\n  #sweepLater',
      },
    ],
    detectors: [accessTests],
  },
  {
    name: 'stream-ends-with-its-token',
    fault: 'a watch or a keep-alive stream ends when its token expires',
    edits: [{ file: access, find: 'stream.rule.endsWithToken === true', replace: 'true' }],
    detectors: [accessTests],
  },
  {
    name: 'renewal-by-anybody',
    fault: 'a user keeps alive the keys of others',
    edits: [{ file: leaseRights, find: '!rights.mayWrite(only(key))', replace: 'false' }],
    detectors: [leaseTests],
  },
  {
    name: 'renewal-by-old-permissions',
    fault: 'a member that is behind renews a lease for a user who has lost the permission',
    edits: [{ file: leaseRights, find: '  await member.linearize(call, () => []);\n', replace: '' }],
    detectors: [leaseTests],
  },
  {
    name: 'leases-listed-for-anybody',
    fault: 'a user lists the leases of others',
    edits: [{ file: leaseRights, find: 'else isAll = false;', replace: '' }],
    detectors: [leaseTests],
  },
  {
    name: 'forbidden-place-stays',
    fault: 'the key of a waiting user who has lost the permission blocks the lock',
    edits: [
      {
        file: `${api}/concurrency/wait-for-turn.ts`,
        find: 'author: thisMember }',
        replace: 'author: waiting.author }',
      },
    ],
    detectors: [waitingTests],
  },
  {
    name: 'key-for-tokens-in-backups',
    fault: 'whoever has a backup can make a token for any user',
    edits: [
      {
        file: 'packages/kv/src/snapshot/store-snapshot.ts',
        find: 'filter(({ name }) => name !== tokenKeyName)',
        replace: 'filter(() => true)',
      },
    ],
    detectors: [tests('packages/server/src/lifecycle/backup/backup.test.ts')],
  },
  {
    name: 'token-without-signature',
    fault: 'anyone can make a token for any user',
    edits: [
      {
        file: `${api}/auth/simple-tokens.ts`,
        find: 'if (!timingSafeEqual(sign(key, content), bytes.subarray(-signatureBytes))) return null;',
        replace: 'timingSafeEqual(sign(key, content), bytes.subarray(-signatureBytes));',
      },
    ],
    detectors: [tests(`${api}/auth/simple-tokens.test.ts`, `${folder}/hostile-tokens.property.test.ts`)],
  },
  {
    name: 'token-outlives-its-key',
    fault: 'a token that was used is valid after the cluster has changed its key',
    edits: [
      {
        file: `${api}/auth/simple-tokens.ts`,
        find: '    this.#known.clear();\n',
        replace: '',
      },
    ],
    detectors: [tests(`${api}/auth/simple-tokens.test.ts`)],
  },
  {
    name: 'token-with-any-method',
    fault: 'the sender of a JSON Web Token chooses how its signature is checked',
    edits: [
      { file: `${folder}/jwt-tokens.ts`, find: '        algorithms: [this.#signMethod],\n', replace: '' },
    ],
    detectors: [tests(`${folder}/jwt-tokens.test.ts`)],
  },
  {
    name: 'quick-answer-for-unknown-users',
    fault: 'the time of a login tells whether a user exists',
    edits: [
      {
        file: `${api}/auth/password-hash.ts`,
        find: '    await this.#matches(password, decoy);\n',
        replace: '',
      },
    ],
    detectors: [tests(`${api}/auth/password-hash.test.ts`)],
  },
  {
    name: 'bcrypt-before-the-raise',
    fault: 'a user gets a hash that members of an earlier release cannot check',
    edits: [
      {
        file: 'packages/kv/src/commands/cluster-version.ts',
        find: '  if (setsBcryptHash(body)) return bcryptVersion;\n',
        replace: '',
      },
    ],
    detectors: [tests('packages/kv/src/auth/auth-table.test.ts')],
  },
  {
    name: 'user-locked-out-by-strangers',
    fault: 'an attacker who guesses for a user keeps the user out everywhere',
    edits: [
      {
        file: `${api}/auth/login-limits.ts`,
        find: '    if (this.isFamiliar(keys)) return waitMs;\n',
        replace: '',
      },
    ],
    detectors: [attemptTests],
  },
  {
    name: 'old-password-counts-as-guessing',
    fault: 'a client that repeats an old password locks out those with the new one',
    edits: [
      {
        file: attempts,
        find: 'if (this.#wrong.get(keys.id)?.hash === attempt.hash) return false;',
        replace: 'this.#limits.addGuess(keys);',
      },
    ],
    detectors: [attemptTests],
  },
  {
    name: 'wrong-password-stays-wrong',
    fault: 'a password that was sent before it was set is refused afterwards',
    edits: [
      {
        file: attempts,
        find: 'this.#wrong.get(keys.id)?.hash === attempt.hash',
        replace: 'this.#wrong.get(keys.id) !== undefined',
      },
    ],
    detectors: [attemptTests],
  },
  {
    name: 'old-password-keeps-its-shortcut',
    fault: 'basic authentication takes a password after it was changed',
    edits: [
      {
        file: attempts,
        find: 'right?.hash === attempt.hash && right.hasShortcut',
        replace: 'right?.hasShortcut === true',
      },
    ],
    detectors: [attemptTests],
  },
  {
    name: 'guesses-against-known-passwords',
    fault: 'a guesser who must wait tests passwords against those that the member remembers',
    edits: [{ file: attempts, find: ' && this.#limits.waitMs(keys) === 0', replace: '' }],
    detectors: [attemptTests],
  },
  {
    name: 'guesses-while-logins-are-delayed',
    fault: 'guesses that are sent together are all compared with the remembered password',
    edits: [{ file: attempts, find: 'if (owes) this.#owing.add(group);', replace: '' }],
    detectors: [attemptTests],
  },
];
