import { simulateOnly } from './aimed-simulation.ts';
import { type Mutation, tests } from './mutation.ts';

const storage = 'packages/storage/src';
const storageTests = `${storage}/*.test.ts`;

/** Faults in the durable log. */
export const storageMutations: readonly Mutation[] = [
  {
    name: 'append-without-fsync',
    fault: 'a write to the log counts as durable without an fsync',
    edits: [
      {
        file: `${storage}/segment-tail.ts`,
        find: '      await segment.file.write(bytes.subarray(0, length), segment.end);\n      await segment.file.sync();',
        replace: '      await segment.file.write(bytes.subarray(0, length), segment.end);',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--faults', 'power-loss,crash-all'), tests(storageTests)],
  },
  {
    name: 'directory-not-synced',
    fault: "a new segment's name is not made durable in its directory",
    edits: [
      {
        file: `${storage}/segment.ts`,
        find: '    await fileSystem.rename(`${directory}/${spareName}`, path);\n    await fileSystem.syncDirectory(directory);',
        replace: '    await fileSystem.rename(`${directory}/${spareName}`, path);',
      },
    ],
    detectors: [simulateOnly('keys', 100, '--faults', 'power-loss,crash-all'), tests(storageTests)],
  },
  {
    name: 'vote-not-restored',
    fault: 'a restart restores the term, but not the vote',
    edits: [
      {
        file: `${storage}/log-image.ts`,
        find: '        this.#term = record.term;\n        this.#vote = record.vote;',
        replace: '        this.#term = record.term;',
      },
    ],
    detectors: [simulateOnly('keys', 200), tests(storageTests)],
  },
  {
    name: 'truncation-not-written',
    fault: 'entries that replace others are appended without a record of the truncation',
    edits: [
      {
        file: `${storage}/write-ahead-log.ts`,
        find: '        writer.truncate(first.index);\n',
        replace: '',
      },
    ],
    detectors: [simulateOnly('keys', 100), tests(storageTests)],
  },
  {
    name: 'commit-index-before-entries',
    fault: 'the durable commit index may point to entries that a torn write did not replace yet',
    edits: [
      {
        file: `${storage}/write-ahead-log.ts`,
        find: '    tail.begin();\n    for (const { hardState, entries } of writes) {',
        replace:
          '    tail.begin();\n    if (last.hardState.commit > this.#image.hardState.commit) writer.commit(last.hardState.commit);\n    for (const { hardState, entries } of writes) {',
      },
      {
        file: `${storage}/write-ahead-log.ts`,
        find: '    if (last.hardState.commit > this.#image.hardState.commit) {\n      writer.commit(last.hardState.commit);\n      if (!tail.fits) await tail.carryOver();\n    }\n',
        replace: '',
      },
    ],
    detectors: [simulateOnly('keys', 100), tests(storageTests)],
  },
];
