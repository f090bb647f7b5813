import { type Mutation, simulate, tests } from './mutation.ts';

const nilext = 'packages/replica/src/nilext';
const search = 'packages/simulator/src/write-order';
const searchTests = tests(`${search}/search.test.ts`);
const modeTests = tests(`${nilext}/nilext-mode.test.ts`);
const longSearchTests = tests(`${search}/search.long.test.ts`);

/** Faults in the rules of one-round-trip writes. The search must notice those of the order without the unit tests. */
export const nilextMutations: readonly Mutation[] = [
  {
    name: 'fast-write-not-admitted',
    fault: 'a one-round-trip write is acknowledged beyond the quota',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: '      this.#driver.admit(write.operation, bytes);\n',
        replace: '',
      },
    ],
    detectors: [tests(`${nilext}/fast-writes.test.ts`)],
  },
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
    name: 'configuration-overtakes-writes',
    fault: 'a leader changes the voters before it has ordered the writes that it holds',
    edits: [
      {
        file: 'packages/replica/src/membership/membership-changes.ts',
        find: '    if (driver.isDelayed(input)) return null;\n',
        replace: '',
      },
    ],
    detectors: [tests(`${nilext}/fast-writes.test.ts`)],
  },
  {
    name: 'address-counts-as-voter',
    fault: 'a voter that is asked at two addresses counts twice',
    edits: [
      {
        file: 'packages/protocol/src/acknowledgements.ts',
        find: '    known.members.add(voter);\n',
        replace: '    known.members.add(voter + BigInt(known.members.size) * 1000n);\n',
      },
    ],
    detectors: [tests('packages/protocol/src/acknowledgements.test.ts')],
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
  {
    name: 'mode-of-the-applied-log',
    fault: 'a new leader judges the mode by what it has applied, and not by its whole log',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'if (store.appliedIndex < decidingIndex) return;',
        replace: 'if (store.appliedIndex < Math.min(decidingIndex, 0)) return;',
      },
    ],
    detectors: [modeTests],
  },
  {
    name: 'mode-of-the-cached-log',
    fault: 'a new leader overlooks a change of the mode that is only on its disk',
    edits: [
      {
        file: `${nilext}/nilext-mode.ts`,
        find: '?? lastIndex - cache.length;',
        replace: '?? Math.min(lastIndex, 0);',
      },
    ],
    detectors: [modeTests],
  },
  {
    name: 'switch-is-overlooked',
    fault: 'a new leader looks for the raise in its log, but not for a switch',
    edits: [
      {
        file: 'packages/kv/src/commands/command.ts',
        find: 'tag === raiseVersionTag || tag === switchNilextTag',
        replace: 'tag === raiseVersionTag',
      },
    ],
    detectors: [modeTests],
  },
  {
    name: 'switch-before-recovery',
    fault: 'a leader turns the mode off before it has recovered',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: '    if (!this.#isRecovered) return;\n    this.#mode.followOption();\n',
        replace:
          "    if (this.#driver.core.role === 'leader') this.#mode.followOption();\n    if (!this.#isRecovered) return;\n",
      },
    ],
    detectors: [modeTests],
  },
  {
    name: 'fast-writes-by-the-own-option',
    fault: 'a member with the option takes writes while the mode is off',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'return this.#mode.isWanted && this.#mode.isOn;',
        replace: 'return this.#mode.isWanted;',
      },
    ],
    detectors: [modeTests],
  },
  {
    name: 'raise-forgets-the-mode',
    fault: 'the raise of the cluster version turns the mode off',
    edits: [
      {
        file: 'packages/replica/src/version/version-raiser.ts',
        find: 'isNilext: options.nilext === true',
        replace: 'isNilext: options.nilext === null',
      },
    ],
    detectors: [modeTests],
  },
  {
    name: 'mode-is-not-restored',
    fault: 'a restart or a snapshot turns the mode off',
    edits: [
      {
        file: 'packages/kv/src/cluster/version-table.ts',
        find: 'name === nilextFact.name',
        replace: "name === ''",
      },
    ],
    detectors: [tests('packages/kv/src/cluster/version-table.test.ts')],
  },
];
