import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const kvTests = `${kv}/**/*.test.ts`;

/** Faults in the state machine. */
export const storeMutations: readonly Mutation[] = [
  {
    name: 'deletion-read-in-part',
    fault: 'a read sees the slices of a deletion that is not complete',
    edits: [{ file: `${kv}/apply/entry-runner.ts`, find: 'map.isPaused = true;', replace: '' }],
    detectors: [tests(`${kv}/apply/entry-runner.test.ts`)],
  },
  {
    name: 'quota-compaction-takes-all-history',
    fault: 'a compaction at the quota leaves no history for watchers that are a little behind',
    edits: [
      {
        file: 'packages/replica/src/integrity/quota-compaction.ts',
        find: 'revision: history.revisionThatFrees(freedBytes), reason',
        replace: 'revision: store.revision, reason',
      },
    ],
    detectors: [tests('packages/replica/src/integrity/quota-compaction.test.ts')],
  },
  {
    name: 'deletion-survives-in-part',
    fault: 'a restart keeps the records of a deletion that was not complete',
    edits: [{ file: `${kv}/store.ts`, find: 'readAtOnce(discardUnfinishedEntry(engine));', replace: '' }],
    detectors: [tests(`${kv}/apply/entry-runner.test.ts`)],
  },
  {
    name: 'stop-within-deletion-bars-downgrade',
    fault: 'a clean stop during a large deletion leaves a store that earlier releases refuse',
    edits: [{ file: `${kv}/store.ts`, find: 'of discardUnfinishedEntry(this.#engine))', replace: 'of [])' }],
    detectors: [tests(`${kv}/apply/entry-runner.test.ts`)],
  },
  {
    name: 'deletion-in-snapshot-in-part',
    fault: 'a snapshot has the records of a deletion that is not complete',
    edits: [
      {
        file: `${kv}/snapshot/store-snapshot.ts`,
        find: 'if (record.position >= nextPosition) return;',
        replace: '',
      },
    ],
    detectors: [tests(`${kv}/apply/entry-runner.test.ts`)],
  },
  {
    name: 'deletion-compacted-before-watchers',
    fault: 'later entries are applied before the watchers have read a large deletion',
    edits: [
      {
        file: `${kv}/watch/watch-hub.ts`,
        find: 'while (isWaiting()) {',
        replace: 'while (isWaiting() && revision < 0) {',
      },
    ],
    detectors: [tests(`${kv}/apply/entry-runner.test.ts`)],
  },
  {
    name: 'cache-keeps-compacted-records',
    fault: 'the cache for lists fills with records that are compacted',
    edits: [{ file: `${kv}/mvcc/versioned-map.ts`, find: 'this.listed.clear();', replace: '' }],
    detectors: [tests(`${kv}/mvcc/list-cache.test.ts`)],
  },
  {
    name: 'count-of-another-revision',
    fault: 'a page of a list says how many keys there were at another revision',
    edits: [{ file: `${kv}/mvcc/count-cache.ts`, find: 'known.revision !== revision || ', replace: '' }],
    detectors: [tests(`${kv}/mvcc/count-cache.test.ts`)],
  },
  {
    name: 'kept-answers-hold-lists',
    fault: 'an answer that is kept for a session keeps buffers with other records in memory',
    edits: [
      {
        file: `${kv}/reads/reader.ts`,
        find: 'return this.#pinnedRevision === null ? null : this.map.listed;',
        replace: 'return this.map.listed;',
      },
    ],
    detectors: [tests(`${kv}/sessions/session-table.test.ts`)],
  },
  {
    name: 'compaction-overtakes-applied',
    fault: 'a member that compacts its log as it stops fails an assertion',
    edits: [
      {
        file: 'packages/replica/src/snapshot/log-compactor.ts',
        find: "this.#driver.stepNow({ type: 'applied', index: durable });",
        replace: '',
      },
    ],
    detectors: [tests('packages/replica/src/snapshot/log-compactor.test.ts')],
  },
  {
    name: 'list-cache-reads-newer-data',
    fault: 'a list contains bytes of other records, which have taken the place of the wanted one',
    edits: [
      {
        file: `${kv}/mvcc/list-cache.ts`,
        find: ' && (this.#starts[slot] as number) >= this.#firstStart',
        replace: '',
      },
    ],
    detectors: [tests(`${kv}/mvcc/list-cache.test.ts`)],
  },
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
    name: 'list-of-a-later-revision',
    fault:
      'a list in parts says that it is of the revision at its end, so that a watch from there misses changes',
    edits: [
      {
        file: 'packages/replica/src/reads/range-stream.ts',
        find: 'yield { kvs, end: { revision, count: sent',
        replace: 'yield { kvs, end: { revision: store.revision, count: sent',
      },
    ],
    detectors: [tests('packages/api/src/kv/range-stream.test.ts')],
  },
  {
    name: 'answers-that-nobody-awaits',
    fault: 'every member builds the answer to a write, and does so again when it starts',
    edits: [
      {
        file: `${kv}/apply/command-answer.ts`,
        find: 'this.#isBuilt = isAwaited;',
        replace: 'this.#isBuilt = isAwaited || !isAwaited;',
      },
    ],
    detectors: [tests(`${kv}/apply/write-weight.test.ts`)],
  },
];
