import { type Mutation, tests } from './mutation.ts';

const backup = 'packages/backup/src';
const shipper = 'packages/replica/src/shipper';
const detectors = [tests(`${shipper}/reading.test.ts`, `${shipper}/shipper.test.ts`)];

/** Faults in the format of a continuous backup, and in its restoration. */
export const restoreMutations: readonly Mutation[] = [
  {
    name: 'restore-passes-its-revision',
    fault: 'a restore applies all writes of the entry that has its revision',
    edits: [
      {
        file: `${backup}/reader/scratch-store.ts`,
        find: 'if (store.revision >= revision) return;',
        replace: '',
      },
    ],
    detectors,
  },
  {
    name: 'restore-stops-at-a-gap',
    fault: 'the state before a gap passes for the newest',
    edits: [
      {
        file: `${backup}/reader/choose-span.ts`,
        find: 'if (isAfter) expectNothingLater(chains, newest);',
        replace: '',
      },
    ],
    detectors,
  },
  {
    name: 'restore-by-time-overlooks-a-gap',
    fault: 'entries that were uploaded late pass for the state of a time in the gap after them',
    edits: [
      {
        file: `${backup}/reader/legacy/state-at-time.ts`,
        find: 'stateAfterGap(this.#chains, this.#place)',
        replace: 'undefined',
      },
    ],
    detectors: [tests(`${backup}/reader/legacy/state-at-time.test.ts`)],
  },
  {
    name: 'restore-believes-the-next-chain',
    fault: 'the end of a chain passes for later states, because a clock that was ahead named the next chain',
    edits: [
      {
        file: `${backup}/reader/legacy/state-at-time.ts`,
        find: 'await this.#expectNextSpanLater(before);',
        replace: '',
      },
    ],
    detectors: [tests(`${backup}/reader/legacy/state-at-time.test.ts`)],
  },
  {
    name: 'follower-dates-the-silence',
    fault: 'a restore by time lacks the last writes of a leader that has failed',
    edits: [
      {
        file: 'packages/replica/src/time/legacy/revision-notes.ts',
        find: 'this.#stall.upToDateMs : this.#heardMs',
        replace: 'this.#stall.upToDateMs : nowMs',
      },
    ],
    detectors: [tests('packages/replica/src/history/history.test.ts')],
  },
  {
    name: 'undo-resumes-an-unflushed-plan',
    fault: 'a loss of power takes the plan of a resumed undo that is half done',
    edits: [
      {
        file: 'packages/client/src/undo/journal.ts',
        find: 'await onDisk(this.#directory, () => this.#syncIfWritable(this.#directory));',
        replace: '',
      },
    ],
    detectors: [tests('packages/cli/src/command-line/undo/journal.test.ts')],
  },
  {
    name: 'restore-mixes-histories',
    fault: 'a segment is applied after entries that it does not follow',
    edits: [
      {
        file: `${backup}/reader/replay.ts`,
        find: 'linkWithin(segment, at.index) === at.link',
        replace: 'true',
      },
    ],
    detectors,
  },
  {
    name: 'segment-has-the-token-key',
    fault: 'the key that signs tokens reaches the bucket',
    edits: [
      { file: 'packages/backup/src/format/segment.ts', find: ' && !isTokenKey(entry.data)', replace: '' },
    ],
    detectors,
  },
  {
    name: 'object-is-not-bound-to-its-name',
    fault: 'an object can take the place of another',
    edits: [
      {
        file: `${backup}/node/sealer.ts`,
        find: 'Buffer.concat([header, Buffer.from(name)])',
        replace: 'header',
      },
    ],
    detectors: [tests(`${backup}/node/sealer.test.ts`)],
  },
];
