import { type Mutation, simulate, tests } from './mutation.ts';

const nilext = 'packages/replica/src/nilext';
const sessions = 'packages/kv/src/sessions';
const sessionTests = tests(`${sessions}/*.test.ts`, 'packages/kv/src/store-model.property.test.ts');
const fastWriteTests = tests(`${nilext}/fast-writes.test.ts`);
const simulated = simulate(300, '--mode', 'nilext');

/** Faults in sessions and in the mode `nilext`. */
export const sessionMutations: readonly Mutation[] = [
  {
    name: 'repetition-executed-again',
    fault: 'a write that a client retries takes effect again',
    edits: [
      {
        file: `${sessions}/session-table.ts`,
        find: '      return fullOutcome(answer.outcome);\n',
        replace: '      return null;\n',
      },
    ],
    detectors: [sessionTests, simulate(100)],
  },
  {
    name: 'repeated-put-many-executed-again',
    fault: 'puts that come together are taken for new ones although they were executed',
    edits: [
      {
        file: `${sessions}/session-table.ts`,
        find: 'Math.max(first - 1, session.answers.lastSequence)',
        replace: 'first - 1',
      },
    ],
    detectors: [tests('packages/kv/src/apply/put-many.property.test.ts'), simulate(100)],
  },
  {
    name: 'session-high-water-mark',
    fault: 'a session remembers only its newest write, and refuses older ones that arrive later',
    edits: [
      {
        file: `${sessions}/session-table.ts`,
        find: 'this.#use(id, Math.min(firstIncomplete, sequence));',
        replace: 'this.#use(id, Math.max(firstIncomplete, sequence));',
      },
    ],
    detectors: [sessionTests, simulated],
  },
  {
    name: 'session-lost-by-snapshot',
    fault: 'a member that installs a snapshot forgets which writes were executed',
    edits: [
      {
        file: 'packages/kv/src/metadata-tables.ts',
        find: 'table.restore(facts);',
        replace: 'table.restore(table === this.sessions ? [] : facts);',
      },
    ],
    detectors: [sessionTests, simulate(100)],
  },
  {
    name: 'acknowledgements-across-terms',
    fault: 'a client adds up acknowledgements of different terms',
    edits: [
      {
        file: 'packages/client/src/batching/acknowledgements.ts',
        find: '    this.#terms.set(term, known);\n',
        replace: '    this.#terms.set(term, known);\n    this.#terms.set(term + 1, known);\n',
      },
    ],
    detectors: [tests('packages/client/src/batching/acknowledgements.test.ts'), simulated],
  },
  {
    name: 'durability-log-not-frozen',
    fault: 'a member acknowledges a write in an old term after a new leader has its durability log',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: '    const { term } = core;\n',
        replace: '    const term = core.termAt(core.status().lastIndex) ?? core.term;\n',
      },
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'this.#log === null || !this.#isNormal ||',
        replace: 'this.#log === null ||',
      },
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'if (core.term !== term || !this.#isNormal) return',
        replace: 'if (term === 0) return',
      },
    ],
    detectors: [fastWriteTests, simulated],
  },
  {
    name: 'durable-write-collected-by-age',
    fault: 'a member drops a write from its durability log because it is old',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: '    if (stale.length === 0) return;\n',
        replace:
          '    for (const { stamp } of stale) this.#remove(this.#held.remove(stamp));\n    if (stale.length >= 0) return;\n',
      },
    ],
    detectors: [fastWriteTests, simulated],
  },
  {
    name: 'read-before-pending-writes',
    fault: 'a leader answers a read although a complete write on its key is not applied',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: "const conflicting = this.#held.within(keys === 'everything' ? keys : keys());",
        replace: 'const conflicting = this.#held.within([]);',
      },
    ],
    detectors: [fastWriteTests, simulated],
  },
  {
    name: 'write-before-pending-writes',
    fault: 'a leader appends an ordinary write before complete ones that came earlier',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'return !this.#isRecovered || !this.#order();',
        replace: 'return !this.#isRecovered;',
      },
    ],
    detectors: [fastWriteTests, simulated],
  },
  {
    name: 'no-recovery-of-durable-writes',
    fault: 'a new leader does not ask the others for their durability logs',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'if (!this.#append(recovered.map(({ write }) => write))) return;',
        replace: 'if (!this.#append(recovered.slice(0, 0).map(({ write }) => write))) return;',
      },
    ],
    detectors: [fastWriteTests, simulated],
  },
  {
    name: 'fast-writes-during-a-change-of-members',
    fault: 'a member acknowledges one-round-trip writes while the voters change',
    edits: [
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'if (current === undefined || later.length > 0) return false;',
        replace: 'if (current === undefined || later.length > 5) return false;',
      },
      {
        file: `${nilext}/fast-writes.ts`,
        find: 'configuration.outgoingVoters.length === 0 &&',
        replace: 'configuration.outgoingVoters.length >= 0 &&',
      },
    ],
    detectors: [fastWriteTests, simulated],
  },
];
