import { type Mutation, simulate, tests } from './mutation.ts';

const nilext = 'packages/replica/src/nilext';
const search = 'packages/simulator/src/write-order';
const searchTests = tests(`${search}/search.test.ts`);
const modeTests = tests(`${nilext}/nilext-mode.test.ts`);
const longSearchTests = tests(`${search}/search.long.test.ts`);

/** Faults in the rules of one-round-trip writes. The search must notice those of the order without the unit tests. */
export const nilextMutations: readonly Mutation[] = [
  {
    name: 'fast-quorum-too-small',
    fault: 'a one-round-trip write is complete with one acknowledgement too few',
    edits: [
      {
        file: `${nilext}/quorum.ts`,
        find: 'Math.ceil(majorityOf(voters) / 2) + 1;',
        replace: 'Math.ceil(majorityOf(voters) / 2);',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'recovery-threshold-too-high',
    fault: 'a new leader wants one copy too many of a write',
    edits: [
      {
        file: `${nilext}/quorum.ts`,
        find: 'return collected - missing;',
        replace: 'return collected - missing + 1;',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'recovery-threshold-too-low',
    fault: 'a new leader is content with one copy too few of a write',
    edits: [
      {
        file: `${nilext}/quorum.ts`,
        find: 'return collected - missing;',
        replace: 'return collected - missing - 1;',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'recovery-takes-union',
    fault: 'a new leader takes every write that any durability log has',
    edits: [
      {
        file: `${nilext}/recover-operations.ts`,
        find: 'copies >= threshold',
        replace: 'copies >= Math.min(threshold, 1)',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'older-write-accepted',
    fault: 'a member accepts a write that is older than a pending one on its key',
    edits: [
      {
        file: `${nilext}/pending-keys.ts`,
        find: 'pending === undefined || timestamp > pending.newest',
        replace: 'pending === undefined || timestamp > 0',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'equal-timestamp-accepted',
    fault: 'a member accepts a write with the same timestamp as a pending one on its key',
    edits: [
      {
        file: `${nilext}/pending-keys.ts`,
        find: 'timestamp > pending.newest',
        replace: 'timestamp >= pending.newest',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'complete-without-leader',
    fault: 'a one-round-trip write is complete although the leader has not acknowledged it',
    edits: [
      {
        file: `${search}/cluster.ts`,
        find: 'isWithLeader ||= leads;',
        replace: 'isWithLeader ||= leads || true;',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'acknowledged-before-recovery',
    fault: 'a follower acknowledges writes before it has what its new leader has recovered',
    edits: [
      {
        file: `${search}/member.ts`,
        find: 'entry.term === term).length >= 2',
        replace: 'entry.term === term).length >= (leads ? 2 : 0)',
      },
    ],
    detectors: [longSearchTests],
  },
  {
    name: 'acknowledgements-of-two-terms',
    fault: 'a client counts acknowledgements of different terms together',
    edits: [
      {
        file: `${search}/cluster.ts`,
        find: 'member.acknowledgedIn(term)',
        replace: 'member.acknowledgedIn(Math.max(member.state.term, term))',
      },
    ],
    detectors: [longSearchTests],
  },
  {
    name: 'pending-until-ordered',
    fault: 'a member forgets a pending write when it is in the Raft log, though not committed',
    edits: [
      {
        file: `${search}/member.ts`,
        find: 'log[last]?.term === committed[last]?.term',
        replace: 'committed.length > 0',
      },
    ],
    detectors: [searchTests],
  },
  {
    name: 'recovery-by-the-own-option',
    fault: 'a leader without the option recovers nothing, although the mode is on',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: '    if (this.#mode.isOn) {\n',
        replace: '    if (this.isOffered) {\n',
      },
    ],
    detectors: [modeTests, simulate(300, '--mode', 'nilext', '--members', '5')],
  },
];
