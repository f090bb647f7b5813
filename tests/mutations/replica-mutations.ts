import { simulateOnly } from './aimed-simulation.ts';
import { chaos, type Mutation, simulate, tests } from './mutation.ts';

const replica = 'packages/replica/src';
const replicaTests = `${replica}/**/*.test.ts`;

/** Faults in the shell around the core: persister, pending writes and reads. */
export const replicaMutations: readonly Mutation[] = [
  {
    name: 'persisted-before-append',
    fault: 'messages that wait for the disk are sent when the write is started',
    edits: [
      {
        file: `${replica}/driver/persister.ts`,
        find: '      await this.#log.append(persists);',
        replace:
          '      const done = this.#log.append(persists);\n      this.#events.durable(null, messages);\n      await done;',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--faults', 'power-loss,crash-all'), tests(replicaTests)],
  },
  {
    name: 'failed-fsync-ignored',
    fault: 'after a failed write the member goes on as if it had succeeded',
    edits: [
      {
        file: `${replica}/driver/persister.ts`,
        find: '      await this.#log.append(persists);',
        replace: '      await this.#log.append(persists).catch(() => undefined);',
      },
    ],
    detectors: [simulateOnly('keys', 200, '--faults', 'sync-failure,power-loss'), tests(replicaTests)],
  },
  {
    name: 'commit-notice-never-sent',
    fault: 'a delayed notice of the commit index waits for the next heartbeat',
    edits: [
      {
        file: `${replica}/driver/commit-notices.ts`,
        find: '() => this.release());',
        replace: '() => undefined);',
      },
    ],
    detectors: [tests(`${replica}/driver/commit-notices.test.ts`)],
  },
  {
    name: 'commit-notice-delayed-for-clients',
    fault: 'a follower at which a client waits learns the commit index late',
    edits: [
      {
        file: `${replica}/driver/driver.ts`,
        find: 'this.#hasClients ? messages : messages.map(allowLateNotice)',
        replace: 'messages.map(allowLateNotice)',
      },
    ],
    detectors: [tests(`${replica}/driver/commit-notices.test.ts`)],
  },
  {
    name: 'read-before-applied',
    fault: 'a read is served as soon as its index is known, applied or not',
    edits: [
      {
        file: `${replica}/driver/pending-reads.ts`,
        find: '    this.applied(appliedIndex);\n  }',
        replace: '    this.applied(index > appliedIndex ? index : appliedIndex);\n  }',
      },
    ],
    detectors: [simulateOnly('keys', 100), tests(replicaTests)],
  },
  {
    name: 'follower-reads-locally',
    fault: 'linearizable reads are answered from the own state without asking the leader',
    edits: [
      {
        file: `${replica}/driver/driver.ts`,
        find: '    const ready = this.#requests.read(call, owner);\n    this.wake();\n    return ready;',
        replace: '    this.wake();',
      },
    ],
    detectors: [simulateOnly('keys', 100), tests(replicaTests), chaos('partition', 'delay')],
  },
  {
    name: 'lost-write-called-failed',
    fault: 'a write that was proposed and not seen to commit is reported as without effect',
    edits: [
      {
        file: `${replica}/driver/pending-writes.ts`,
        find: '  return write.proposedTerm === null\n    ? new ReplicaError(code, message)',
        replace: '  return write.proposedTerm !== undefined\n    ? new ReplicaError(code, message)',
      },
    ],
    detectors: [simulateOnly('keys', 200), tests(replicaTests), chaos('kill', 'isolate-leader', 'reset')],
  },
  {
    name: 'refused-copy-hides-a-write',
    fault:
      'a write that was proposed twice is said to have had no effect, because one of its copies was refused',
    edits: [
      {
        file: `${replica}/driver/pending-writes.ts`,
        find: 'write.mayBeApplied && refusalsOfOneCopy',
        replace: 'false && refusalsOfOneCopy',
      },
    ],
    detectors: [
      simulate(20, '--scenario', 'write-proposed-twice'),
      tests(`${replica}/driver/pending-writes.test.ts`),
    ],
  },
  {
    name: 'returned-write-goes-last',
    fault: 'a write that was refused or lost waits behind the writes that arrived after it',
    edits: [
      {
        file: `${replica}/driver/pending-writes.ts`,
        find: '[...this.#pending.values()].filter((write) => this.#waiting.has(write))',
        replace: 'this.#waiting',
      },
    ],
    detectors: [simulate(10, '--scenario', 'pipelined-writes')],
  },
  {
    name: 'pipeline-in-two-batches',
    fault: 'the rest of a pipeline is proposed while its first part may still be lost',
    edits: [
      {
        file: `${replica}/driver/pending-writes.ts`,
        find: 'group.proposed.size > 0 && group.batch',
        replace: 'false && group.batch',
      },
    ],
    detectors: [simulate(10, '--scenario', 'pipelined-writes')],
  },
  {
    name: 'proposed-again-too-soon',
    fault: 'a write is proposed again although its first proposal may still commit',
    edits: [
      {
        file: `${replica}/driver/pending-writes.ts`,
        find: '      if (write.proposedTerm !== null && write.proposedTerm < term) {',
        replace: '      if (write.proposedTerm !== null && write.proposedTerm <= term) {',
      },
    ],
    detectors: [simulateOnly('keys', 200), tests(replicaTests)],
  },
  {
    name: 'sequence-starts-over',
    fault: "after a restart a member takes answers to its former life's commands for its own",
    edits: [
      {
        file: `${replica}/driver/client-requests.ts`,
        find: 'this.#nextSequence = options.random.integer(2 ** 31) * 2 ** 21 + 1;',
        replace: 'this.#nextSequence = 1;',
      },
    ],
    detectors: [simulateOnly('keys', 300), tests(replicaTests)],
  },
  {
    name: 'promotion-of-a-laggard',
    fault: 'a learner is promoted however far its log is behind',
    edits: [
      {
        file: `${replica}/membership/membership-rules.ts`,
        find: '  if (!view.isInSync(id)) {\n',
        replace: '  if (false as boolean) {\n',
      },
      {
        file: `${replica}/membership/membership-rules.ts`,
        find: 'becomesVoter === true && view.isInSync(id),',
        replace: 'becomesVoter === true && id !== 0n,',
      },
    ],
    detectors: [
      tests(`${replica}/membership/membership-rules.test.ts`, `${replica}/membership/membership.test.ts`),
    ],
  },
  {
    name: 'newcomer-votes-at-once',
    fault: 'a new member is a voter before it has anything of the log',
    edits: [
      {
        file: `${replica}/membership/membership-rules.ts`,
        find: '  const id = newId();\n  draft.learners.add(id);\n',
        replace: '  const id = newId();\n  draft.voters.add(id);\n',
      },
    ],
    detectors: [
      tests(`${replica}/membership/membership-rules.test.ts`, `${replica}/membership/membership.test.ts`),
    ],
  },
  {
    name: 'removal-without-a-quorum',
    fault: 'a member is removed although those who remain could decide nothing',
    edits: [
      {
        file: `${replica}/membership/membership-rules.ts`,
        find: '  checkVoters(view, configuration.voters);\n  return { configuration, added };',
        replace: '  return { configuration, added };',
      },
    ],
    detectors: [tests(`${replica}/membership/membership-rules.test.ts`)],
  },
  {
    name: 'removed-member-goes-on',
    fault: 'a member that is told that it was removed goes on asking for votes',
    edits: [
      {
        file: `${replica}/driver/driver.ts`,
        find: 'turnedAway: (peer, asOf) => membership.turnedAway(peer, asOf),',
        replace: 'turnedAway: () => undefined,',
      },
    ],
    detectors: [tests(`${replica}/membership/membership.test.ts`)],
  },
  {
    name: 'newcomer-waits-to-be-called',
    fault: 'a member that has joined calls nobody before its log names its peers',
    edits: [
      {
        file: `${replica}/membership/membership.ts`,
        find: 'return (this.#driver.core.committedConfiguration?.index ?? noIndex) < this.#joinedAt;',
        replace: 'return this.#driver.core.committedConfiguration === undefined;',
      },
    ],
    detectors: [tests(`${replica}/membership/membership.test.ts`)],
  },
  {
    name: 'change-believed-lost',
    fault: 'a change counts as made when something else was committed where it had been proposed',
    edits: [
      {
        file: `${replica}/membership/membership-changes.ts`,
        find: '  if (found === term) {\n',
        replace: '  if (found !== undefined) {\n',
      },
    ],
    detectors: [tests(`${replica}/membership/membership-changes.test.ts`)],
  },
  {
    name: 'no-demotion',
    fault: 'a member is cut off at once, with the writes that it has taken',
    edits: [
      {
        file: `${replica}/membership/membership-changes.ts`,
        find: 'const demotion = leaving.length === 0 ? null : planDemotion(leaving, cluster);',
        replace: 'const demotion = leaving.length >= 0 ? null : planDemotion(leaving, cluster);',
      },
    ],
    detectors: [tests(`${replica}/membership/membership.test.ts`)],
  },
];
