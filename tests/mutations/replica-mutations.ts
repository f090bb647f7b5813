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
    name: 'batch-skips-a-write',
    fault: 'a batch leaves out a write that it cannot take, and takes later ones',
    edits: [
      {
        file: `${replica}/driver/pending-writes.ts`,
        find: '      ) {\n        break;',
        replace: '      ) {\n        continue;',
      },
    ],
    detectors: [
      tests(`${replica}/driver/pending-writes.test.ts`),
      simulate(10, '--scenario', 'pipelined-writes'),
    ],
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
    name: 'unblocked-writes-not-sorted',
    fault: 'the blocked writes of a pipeline are proposed after those that arrived later',
    edits: [
      {
        file: `${replica}/driver/pending-writes.ts`,
        find: '    blocked.clear();\n    this.#isSorted = false;\n',
        replace: '    blocked.clear();\n',
      },
    ],
    detectors: [tests(`${replica}/driver/pending-writes.test.ts`)],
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
];
