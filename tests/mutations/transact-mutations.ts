import { type Mutation, simulate, tests } from './mutation.ts';

const readSet = 'packages/client/src/transact/read-set.ts';
const run = 'packages/client/src/transact/transaction-run.ts';
const registration = 'packages/client/src/coordination/registration.ts';
/** The other programs would only make the runs slower. */
const services = [
  ...['--services', '--no-slips', '--no-downtime', '--no-backup', '--no-counters', '--no-ballast'],
  ...['--clients', '1', '--operations', '10', '--watchers', '0', '--lessors', '0', '--workers', '0'],
  ...['--members', '3', '--duration', '6000'],
];
const current = simulate(20, ...services, '--versions', 'current');
const readSetTests = tests('packages/client/src/transact/read-set.test.ts');
const keyComparison = "modRevision === 0 ? missing(key) : compare(key, 'modRevision', '=', modRevision)";
const alwaysTrue = "compare(key, 'modRevision', '>', -1)";

/** Faults in `transact`, `lead` and `register`. Each comparison of a commit has one that removes it. */
export const transactMutations: readonly Mutation[] = [
  {
    name: 'transact-ignores-a-changed-key',
    fault: 'a transaction commits although a key that it has read was changed',
    edits: [
      { file: readSet, find: keyComparison, replace: `modRevision === 0 ? missing(key) : ${alwaysTrue}` },
    ],
    detectors: [current],
  },
  {
    name: 'transact-ignores-a-created-key',
    fault: 'a transaction commits although a key that it found missing was created',
    edits: [{ file: readSet, find: '? missing(key) :', replace: `? ${alwaysTrue} :` }],
    detectors: [current],
  },
  {
    name: 'transact-ignores-newer-keys-of-a-range',
    fault: 'a transaction compares only the count of a range, so it misses a changed or replaced key',
    edits: [{ file: readSet, find: "'<', revision + 1)", replace: "'>', -1)" }],
    detectors: [current],
  },
  {
    name: 'transact-ignores-the-count-of-a-range',
    fault: 'a transaction misses a deletion in a range that it has read',
    edits: [{ file: readSet, find: '{ ...noNewerKey.wire, count }', replace: 'noNewerKey.wire' }],
    detectors: [current],
  },
  {
    name: 'etcd-transact-ignores-newer-keys-of-a-range',
    fault: 'at etcd, a transaction misses an insertion into a range that it has read',
    edits: [{ file: readSet, find: 'all.push(noNewerKey, ...', replace: 'all.push(...' }],
    detectors: [readSetTests],
  },
  {
    name: 'etcd-transact-ignores-deleted-keys-of-a-range',
    fault: 'at etcd, a transaction misses a deletion in a range that it has read',
    edits: [{ file: readSet, find: ', ...keys.map((key) => exists(key)))', replace: ')' }],
    detectors: [readSetTests],
  },
  {
    name: 'transact-ignores-its-guard',
    fault: 'a former leader commits a transaction that `held` guards',
    edits: [{ file: run, find: ', ...this.#guards, ...attempt.guards];', replace: '];' }],
    detectors: [current],
  },
  {
    name: 'transact-commits-without-a-session',
    fault: 'the client retries a commit like a read, so it takes effect twice if an answer is lost',
    edits: [{ file: run, find: "kind: 'session-write'", replace: "kind: 'read'" }],
    detectors: [current],
  },
  {
    name: 'transact-takes-no-turn',
    fault: 'a transaction asks for no turn after a conflict, so quick ones starve a slow one',
    edits: [{ file: run, find: 'turn.commit(wantsTurn,', replace: 'turn.commit(false,' }],
    detectors: [current],
  },
  {
    name: 'registration-keeps-a-lost-lease',
    fault: 'a registration never grants a second lease, so its key stays away after an outage',
    edits: [
      { file: registration, find: 'this.#lease?.lost.aborted === false', replace: 'this.#lease !== null' },
    ],
    detectors: [current],
  },
  {
    name: 'reserved-turn-reads-locally',
    fault: 'an update with a reserved place reads what its member has, and misses an acknowledged write',
    edits: [
      {
        file: 'packages/api/src/concurrency/await-turn.ts',
        find: 'turns?.hasFailed(id)',
        replace: 'turns?.has(id)',
      },
    ],
    detectors: [current],
  },
];
