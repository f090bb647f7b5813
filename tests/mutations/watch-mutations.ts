import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, simulate, tests } from './mutation.ts';

const watch = 'packages/kv/src/watch';
const watchTests = `${watch}/*.test.ts`;

/** Faults in telling watchers what happens. */
export const watchMutations: readonly Mutation[] = [
  {
    name: 'watch-progress-overtakes',
    fault: 'progress is told before everything was told (as in etcd 15220)',
    edits: [
      {
        file: `${watch}/watch-stream.ts`,
        find: "return watcher.state.type === 'synced' && watcher.startRevision <= revision;",
        replace: 'return watcher.startRevision <= revision;',
      },
    ],
    detectors: [simulate(40, '--scenario', 'watch-progress-overtakes'), simulate(100), tests(watchTests)],
  },
  {
    name: 'watch-progress-before-start',
    fault: 'progress is told to a watcher that begins in the future (as in etcd 20221)',
    edits: [
      {
        file: `${watch}/watch-stream.ts`,
        find: "watcher.state.type === 'synced' && watcher.startRevision <= revision",
        replace: "watcher.state.type === 'synced' && revision > 0",
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-events-before-start',
    fault: 'a watcher that begins in the future is told what happens before (as in etcd 20221)',
    edits: [
      {
        file: `${watch}/watcher.ts`,
        find: 'change.revision >= this.startRevision &&',
        replace: 'change.revision > 0 &&',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'tombstone-compacted-too-early',
    fault: 'a deletion at the very revision that is compacted is forgotten (as in etcd 18089 and 19179)',
    edits: [
      {
        file: 'packages/kv/src/index/key-history.ts',
        find: 'return this.version !== 0 || modRevision >= compactedRevision;',
        replace: 'return this.version !== 0 || modRevision > compactedRevision;',
      },
      {
        file: 'packages/kv/src/index/key-history.ts',
        find: 'return modRevision >= compactedRevision || (nextRevision',
        replace: 'return modRevision > compactedRevision || (nextRevision',
      },
    ],
    detectors: [simulate(60, '--scenario', 'watched-tombstone'), tests('packages/kv/src/**/*.test.ts')],
  },
  {
    name: 'watch-revision-split',
    fault: 'a slice of the past ends in the middle of a revision',
    edits: [
      {
        file: `${watch}/cohorts.ts`,
        find: 'if (revision > reached) {',
        replace:
          'if (isFull && revision === reached) return { delivery, end: run.position, reached };\nif (revision > reached) {',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-held-too-late',
    fault: 'a watcher whose client is slow goes on one revision too late',
    edits: [
      {
        file: `${watch}/watch-hub.ts`,
        find: 'watcher.stream.hold(watcher, revision);',
        replace: 'watcher.stream.hold(watcher, revision + 1);',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-rewound-too-little',
    fault: 'a watcher whose events were dropped goes on after the first of them',
    edits: [
      {
        file: `${watch}/notice-queue.ts`,
        find: 'nextOf.set(notice.watcher, notice.source.revision)',
        replace: 'nextOf.set(notice.watcher, notice.source.revision + 1)',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-rewound-keeps-progress',
    fault: 'a report of progress stays in a queue whose earlier events were dropped',
    edits: [
      {
        file: `${watch}/notice-queue.ts`,
        find: "if (notice.type === 'progress')",
        replace: 'if (nextOf.size < 0)',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-span-skips-a-page',
    fault: 'a large revision loses the change after each page',
    edits: [{ file: `${watch}/change-span.ts`, find: 'position + count;', replace: 'position + count + 1;' }],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-held-for-ever',
    fault: 'a watcher whose client was slow is told nothing any more',
    edits: [
      {
        file: `${watch}/notice-queue.ts`,
        find: 'if (this.#held.size > 0 && ',
        replace: 'if (this.#held.size > 9 && ',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-slice-repeated',
    fault: 'the last revision of a slice is told again with the next one',
    edits: [
      {
        file: `${watch}/cohorts.ts`,
        find: '    cohort.next = reached + 1;\n    cohort.position = end;',
        replace: '    cohort.next = reached;\n    cohort.position = end - 1;',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-previous-is-new',
    fault: 'the state after a change is told as the one before it',
    edits: [
      {
        file: `${watch}/change-log.ts`,
        find: 'this.#map.index.get(key)?.at(revision - 1)',
        replace: 'this.#map.index.get(key)?.at(revision)',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-filters-exchanged',
    fault: 'who wants no puts gets no deletions',
    edits: [
      {
        file: `${watch}/watcher.ts`,
        find: 'this.wantsPuts = !request.filters.includes(FilterType.NOPUT);',
        replace: 'this.wantsPuts = !request.filters.includes(FilterType.NODELETE);',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-compacted-too-early',
    fault: 'a watcher that goes on at the compacted revision is ended',
    edits: [
      {
        file: `${watch}/cohorts.ts`,
        find: 'if (cohort.next < log.compactedRevision) {',
        replace: 'if (cohort.next <= log.compactedRevision) {',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-range-overlooked',
    fault: 'the tree of watched ranges forgets how far a subtree reaches when it is balanced',
    edits: [
      {
        file: `${watch}/interval-tree.ts`,
        find: '  if (left !== null) node.maxEnd = later(node.maxEnd, left.maxEnd);\n',
        replace: '',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'watch-resumes-late-after-snapshot',
    fault: 'what happened while a snapshot was installed is not told',
    edits: [
      {
        file: `${watch}/watch-hub.ts`,
        find: 'next: Math.max(toldRevision + 1, watcher.startRevision)',
        replace: 'next: Math.max(map.revision + 1, watcher.startRevision)',
      },
    ],
    detectors: [simulateOnly('watchers', 100), tests(watchTests)],
  },
  {
    name: 'client-resumes-watch-late',
    fault: 'the client continues a watch at another member one revision too late',
    edits: [
      {
        file: 'packages/client/src/keys/watch/watcher.ts',
        find: 'watchId, startRevision: this.next }',
        replace: 'watchId, startRevision: this.wasServed ? this.next + 1 : this.next }',
      },
    ],
    detectors: [simulateOnly('watchers', 100)],
  },
  {
    name: 'pages-of-later-revisions',
    fault: 'the client reads each page of a list at the latest revision, not at the one that was asked for',
    edits: [
      {
        file: 'packages/client/src/keys/range-pages.ts',
        find: '{ limit, revision, serializable,',
        replace: '{ limit, serializable,',
      },
    ],
    detectors: [simulateOnly('watchers', 100)],
  },
];
