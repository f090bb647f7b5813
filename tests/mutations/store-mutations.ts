import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const kvTests = `${kv}/**/*.test.ts`;

/** Faults in the state machine. */
export const storeMutations: readonly Mutation[] = [
  {
    name: 'applied-index-apart',
    fault: 'the applied index is stored later than the data that it is about',
    edits: [
      {
        file: `${kv}/store.ts`,
        find: '      appliedIndex: this.#runner.applied.index,',
        replace: '      appliedIndex: Math.max(0, this.#runner.applied.index - 1),',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--engine', 'durable-memory'), tests(kvTests)],
  },
  {
    name: 'entries-applied-twice',
    fault: 'entries that are applied already are applied again after a restart',
    edits: [
      {
        file: `${kv}/apply/entry-runner.ts`,
        find: '      if (index <= this.#applied.index) continue;\n      assert(index === this.#applied.index + 1',
        replace: '      assert(index > 0',
      },
      {
        file: 'packages/replica/src/opening/restore-core.ts',
        find: '    { ...logged, applied },',
        replace: '    { ...logged, applied: toLogIndex(Math.max(logged.firstIndex - 1, applied - 1)) },',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--engine', 'durable-memory'), tests(kvTests)],
  },
  {
    name: 'revision-not-restored',
    fault: 'after a restart the revision goes back',
    edits: [
      {
        file: `${kv}/store-state.ts`,
        find: '    revision: counter(20),',
        replace: '    revision: Math.max(1, counter(20) - 1),',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--engine', 'durable-memory'), tests(kvTests)],
  },
  {
    name: 'empty-delete-makes-revision',
    fault: 'deleting nothing makes a new revision',
    edits: [
      {
        file: `${kv}/apply/write.ts`,
        find: 'return { header: responseHeader(map.revision), deleted, prevKvs };',
        replace:
          'const extra = deleted === 0 ? 1 : 0;\n  return { header: responseHeader(map.revision + extra), deleted, prevKvs };',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--workload', 'compaction'), tests(kvTests)],
  },
  {
    name: 'comparisons-see-changes',
    fault: 'a transaction inside of another one compares with what the outer one has changed',
    edits: [
      {
        file: `${kv}/apply/transaction.ts`,
        find: "? { $case: 'plan', plan: yield* decide(reader, operation.requestTxn) }",
        replace:
          "? { $case: 'plan', plan: Object.assign(yield* decide(reader, operation.requestTxn), { request: operation.requestTxn }) }",
      },
      {
        file: `${kv}/apply/transaction.ts`,
        find: 'responseTxn: yield* execute(map, step.plan, sums, answer) })',
        replace:
          'responseTxn: yield* execute(map, readAtOnce(decide(answer.reader, step.plan.request)), sums, answer) })',
      },
    ],
    detectors: [tests(kvTests), simulate(100)],
  },
  {
    name: 'transaction-not-atomic',
    fault: 'a transaction that is refused half-way leaves its first changes behind',
    edits: [
      {
        file: `${kv}/apply/transaction.ts`,
        find: '        checkPut(map, step.requestPut);\n',
        replace: '',
      },
      {
        file: `${kv}/apply/transaction.ts`,
        find: 'const responsePut = executePut(map, step.requestPut, answer);',
        replace:
          'checkPut(map, step.requestPut);\n        const responsePut = executePut(map, step.requestPut, answer);',
      },
      {
        file: `${kv}/apply/executor.ts`,
        find: "      assert(!map.isChanging, 'a refused command has changed nothing');",
        replace: '      map.endStep();',
      },
    ],
    detectors: [tests(kvTests), simulate(100)],
  },
  {
    name: 'version-survives-deletion',
    fault: 'a key that is created again goes on with its old version number',
    edits: [
      {
        file: `${kv}/mvcc/versioned-map.ts`,
        find: '    const exists = history !== undefined && !history.isDeleted;',
        replace: '    const exists = history !== undefined;',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--workload', 'compaction'), tests(kvTests)],
  },
  {
    name: 'compaction-takes-the-boundary',
    fault: 'compaction removes the versions that are current at the compacted revision',
    edits: [
      {
        file: `${kv}/index/key-history.ts`,
        find: '    return modRevision >= compactedRevision || (nextRevision > compactedRevision && !isDeletion);',
        replace: '    return modRevision >= compactedRevision;',
      },
    ],
    detectors: [simulateOnly('keys', 200, '--workload', 'compaction'), tests(kvTests)],
  },
  {
    name: 'compacted-revision-refused',
    fault: 'the compacted revision itself cannot be read any more',
    edits: [
      {
        file: `${kv}/mvcc/versioned-map.ts`,
        find: '    if (requested < this.#compacted) {',
        replace: '    if (requested <= this.#compacted) {',
      },
    ],
    detectors: [simulateOnly('keys', 200, '--workload', 'compaction'), tests(kvTests)],
  },
  {
    name: 'limit-before-count',
    fault: 'a range counts only the keys that it answers with',
    edits: [
      {
        file: `${kv}/reads/range.ts`,
        find: 'return { header, kvs, more: !request.countOnly && matches > kvs.length, count };',
        replace:
          'const answered = request.countOnly ? count : kvs.length;\n  return { header, kvs, more: !request.countOnly && matches > kvs.length, count: answered };',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--workload', 'transactions'), tests(kvTests)],
  },
  {
    name: 'block-misses-new-key',
    fault: 'a count at an old revision includes keys that a block has gained since then',
    edits: [
      {
        file: `${kv}/index/key-order.ts`,
        find: '      block.noteChange(this.#histories.modRevisionOf(row));\n',
        replace: '',
      },
    ],
    detectors: [tests(`${kv}/index/key-order.property.test.ts`)],
  },
  {
    name: 'reloaded-block-forgets-changes',
    fault: 'after a restart or a split, a block counts its present keys for every revision',
    edits: [
      {
        file: `${kv}/index/row-block.ts`,
        find: '      if (revision > this.#unchangedSince) this.#unchangedSince = revision;\n',
        replace: '',
      },
    ],
    detectors: [tests(`${kv}/index/key-order.property.test.ts`)],
  },
  {
    name: 'descending-walk-skips-a-block',
    fault: 'a descending read misses the keys just before a long run of deleted keys',
    edits: [
      {
        file: `${kv}/index/key-order.ts`,
        find: 'index -= isGroupEmpty ? groupBlocks : 1;',
        replace: 'index -= isGroupEmpty ? groupBlocks + 1 : 1;',
      },
    ],
    detectors: [tests(`${kv}/index/key-order.property.test.ts`)],
  },
  {
    name: 'descending-read-resumes-late',
    fault: 'a descending read loses the key at which it paused',
    edits: [
      {
        file: `${kv}/reads/reader.ts`,
        find: 'rest = partFrom(range, stoppedAt, direction);',
        replace:
          'rest = direction === 1 ? partFrom(range, stoppedAt, 1) : { start: range.start, end: stoppedAt };',
      },
    ],
    detectors: [tests(`${kv}/reads/long-range.property.test.ts`)],
  },
  {
    name: 'command-weighed-as-a-read',
    fault:
      'a command is weighed with the shortcuts of a read, although every member executes it without them',
    edits: [
      {
        file: `${kv}/store-reads.ts`,
        find: 'slicesMax: 128, isForCommand: true',
        replace: 'slicesMax: 128, isForCommand: false',
      },
    ],
    detectors: [tests(`${kv}/store-reads.test.ts`)],
  },
];
