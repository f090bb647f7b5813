import { type Mutation, simulate, tests } from './mutation.ts';

const replica = 'packages/replica/src';
const storage = 'packages/storage/src';
const snapshotTests = `${replica}/{snapshot,opening}/*.test.ts`;
const draftTests = tests(`${replica}/snapshot/draft-transfer.test.ts`);

/** Faults in making, giving, taking and installing snapshots, and in cutting the log by them. */
export const snapshotMutations: readonly Mutation[] = [
  {
    name: 'log-cut-before-durable',
    fault: 'the log loses entries that a persistent engine has applied and not synced',
    edits: [
      {
        file: `${replica}/snapshot/log-compactor.ts`,
        find: 'store.isPersistent ? await store.sync() : await this.#writeSnapshot()',
        replace: 'store.isPersistent ? store.appliedIndex : await this.#writeSnapshot()',
      },
    ],
    detectors: [simulate(30, '--scenario', 'power-loss-after-rename')],
  },
  {
    name: 'interrupted-install-forgotten',
    fault: 'a start does not complete an installation that a crash interrupted',
    edits: [
      {
        file: `${replica}/opening/load-snapshot.ts`,
        find: '    if (name.index > store.appliedIndex) {',
        replace: '    if (name.index > store.appliedIndex && !store.isPersistent) {',
      },
    ],
    detectors: [tests(snapshotTests), simulate(60, '--scenario', 'interrupted-install')],
  },
  {
    name: 'log-kept-at-start',
    fault: 'a start that completes an installation leaves the log as it was',
    edits: [
      {
        file: `${replica}/opening/load-snapshot.ts`,
        find: '  const isReplacing = !logHolds(log.recovered, latest);',
        replace: '  const isReplacing = logHolds(log.recovered, latest) && false;',
      },
    ],
    detectors: [tests(snapshotTests), simulate(60, '--scenario', 'interrupted-install')],
  },
  {
    name: 'proposed-again-after-snapshot',
    fault: 'a write that a snapshot may hold is proposed once more',
    edits: [
      {
        file: `${replica}/driver/applier.ts`,
        find: '    this.#writes.snapshotInstalled(term);',
        replace: '    this.#writes.termApplied(term);',
      },
    ],
    detectors: [
      tests(`${replica}/driver/applier.test.ts`),
      simulate(20, '--scenario', 'follower-after-compaction'),
    ],
  },
  {
    name: 'draft-taken-for-complete',
    fault: 'a follower fetches only what was written when a snapshot was offered',
    edits: [
      {
        file: `${replica}/snapshot/snapshot-receiver.ts`,
        find: "if (offer.digest !== '') break;",
        replace: 'break;',
      },
    ],
    detectors: [simulate(10, '--scenario', 'large-state'), draftTests],
  },
  {
    name: 'draft-never-complete',
    fault: 'a follower is never told that a half-written snapshot has been completed',
    edits: [
      {
        file: `${storage}/snapshot-writer.ts`,
        find: '    this.#digest = digest;\n',
        replace: '',
      },
    ],
    detectors: [simulate(10, '--scenario', 'half-written-snapshot')],
  },
  {
    name: 'chunk-offset-ignored',
    fault: 'every chunk of a snapshot is read from the start of the file',
    edits: [
      {
        file: `${replica}/snapshot/snapshot-source.ts`,
        find: 'served.file.read(offset, ',
        replace: 'served.file.read(0, ',
      },
    ],
    // Ordinary seeds, to show that the extension of their deadlines does not hide a transfer that never succeeds.
    detectors: [simulate(20, '--start', '41')],
  },
];
