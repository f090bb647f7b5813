import { type Mutation, simulate, tests } from './mutation.ts';

const kv = 'packages/kv/src';
const kvTests = [
  `${kv}/snapshot/store-snapshot.test.ts`,
  `${kv}/snapshot/store-installation.test.ts`,
  `${kv}/store-model.property.test.ts`,
];
const streamTests = tests(`${kv}/snapshot/snapshot-stream.test.ts`);
const storage = 'packages/storage/src';
const etcd = 'packages/backup/src/etcd';
const storageTests = [`${storage}/snapshot-directory.test.ts`];

/** Faults in what snapshots hold, how they are installed, and the files that they are kept in. */
export const snapshotContentMutations: readonly Mutation[] = [
  {
    name: 'snapshot-follows-the-store',
    fault: 'a snapshot sees what is written while it is read',
    edits: [
      {
        file: `${kv}/engine/memory-engine.ts`,
        find: '    if (chunk.generation === this.#generation) return chunk;',
        replace: '    return chunk;',
      },
    ],
    detectors: [tests(...kvTests)],
  },
  {
    name: 'snapshot-overtaken-by-compaction',
    fault: 'compaction removes records that an open snapshot needs',
    edits: [
      {
        file: `${kv}/store.ts`,
        find: 'if (!snapshot.isComplete) filters.add(filter);',
        replace: '',
      },
    ],
    detectors: [tests(...kvTests)],
  },
  {
    name: 'snapshot-thread-comes-too-late',
    fault: 'a snapshot lacks records that were removed before another thread began to read them',
    edits: [
      {
        file: `${kv}/snapshot/record-worker.ts`,
        find: ' && compactedRevision === state.compactedRevision;',
        replace: ';',
      },
    ],
    detectors: [streamTests],
  },
  {
    name: 'snapshot-thread-dies',
    fault: 'when the thread that reads a snapshot dies, the next record is lost',
    edits: [
      {
        file: `${kv}/snapshot/store-snapshot.ts`,
        find: 'next = lastPosition + 1;',
        replace: 'next = lastPosition + 2;',
      },
    ],
    detectors: [simulate(10, '--scenario', 'large-state'), streamTests],
  },
  {
    name: 'dead-thread-awaited',
    fault: "an installation waits for ever when the thread that copies SQLite's log has died",
    edits: [
      {
        file: `${kv}/engine/sqlite-checkpointer.ts`,
        find: "worker.once('exit', (code) => this.#ended(",
        replace: "worker.once('exit', (code) => void (",
      },
    ],
    detectors: [tests(`${kv}/engine/sqlite-checkpointer.test.ts`)],
  },
  {
    name: 'snapshot-drops-the-boundary',
    fault: 'a snapshot leaves out what is needed at the compacted revision itself',
    edits: [
      {
        file: `${kv}/compaction/revision-filter.ts`,
        find: 'isNeeded(modRevision, this.revision) === true',
        replace: 'isNeeded(modRevision, this.revision + 1) === true',
      },
    ],
    detectors: [tests(...kvTests)],
  },
  {
    name: 'snapshot-with-garbage',
    fault: 'a snapshot has records that compaction has made unneeded, so that it differs between members',
    edits: [
      {
        file: `${kv}/snapshot/store-snapshot.ts`,
        find: '      if (isComplete) {',
        replace: '    if (this.#state.revision > 0) {',
      },
    ],
    detectors: [tests(...kvTests)],
  },
  {
    name: 'install-keeps-old-facts',
    fault: 'metadata entries of the old content survive the installation of a snapshot',
    edits: [
      {
        file: `${kv}/snapshot/snapshot-installation.ts`,
        find: '  const removedFacts = metadataNames(engine).filter((name) => name !== markerName);',
        replace: '  const removedFacts = metadataNames(engine).slice(0, 0);',
      },
    ],
    detectors: [tests(...kvTests)],
  },
  {
    name: 'install-not-marked',
    fault: 'an interrupted installation is taken for a store',
    edits: [
      {
        file: `${kv}/snapshot/snapshot-installation.ts`,
        find: 'facts: [marker], removedFacts });',
        replace: 'facts: [marker].slice(1), removedFacts });',
      },
    ],
    detectors: [tests(...kvTests)],
  },
  {
    name: 'snapshot-digest-not-checked',
    fault: 'a snapshot file is accepted whose content does not match the digest in its footer',
    edits: [
      {
        file: `${storage}/snapshot-file-decoder.ts`,
        find: "    if (footer.digest !== this.#hash.copy().digest('hex')) {",
        replace: '    if (footer.digest.length !== 64) {',
      },
    ],
    detectors: [tests(...storageTests)],
  },
  {
    name: 'snapshot-named-too-early',
    fault: 'a snapshot file gets its name before all of it is written',
    edits: [
      {
        file: `${storage}/snapshot-writer.ts`,
        find: '  async finish(name: string): Promise<void> {\n    await this.#flush();',
        replace: '  async finish(name: string): Promise<void> {',
      },
    ],
    detectors: [tests(...storageTests)],
  },
  {
    name: 'snapshot-not-synced',
    fault: 'a snapshot file counts as durable without an fsync',
    edits: [
      {
        file: `${storage}/snapshot-writer.ts`,
        find: '    await this.#file.sync();\n',
        replace: '',
      },
    ],
    detectors: [tests(...storageTests)],
  },
  {
    name: 'snapshot-memory-used-twice',
    fault: 'what is to be written next is collected in memory that the disk still reads',
    edits: [
      {
        file: `${storage}/snapshot-writer.ts`,
        find: '  async #beginWrite(): Promise<void> {\n    await this.#lastWrite();\n',
        replace: '  async #beginWrite(): Promise<void> {\n',
      },
    ],
    detectors: [tests(...storageTests)],
  },
  {
    name: 'snapshot-resumed-behind-damage',
    fault: 'a transfer goes on behind what a crash has torn',
    edits: [
      {
        file: `${storage}/incoming-snapshot.ts`,
        find: '  decoder.dropRest();\n',
        replace: '',
      },
    ],
    detectors: [tests(...storageTests)],
  },
  {
    name: 'export-branch-with-one-child',
    fault: 'etcd panics when it compacts an exported database',
    edits: [
      {
        file: 'packages/backup/src/etcd/bbolt-writer.ts',
        find: 'height === 0 ? [] : node.elements.splice(-1)',
        replace: 'node.elements.slice(0, 0)',
      },
    ],
    detectors: [tests('packages/backup/src/etcd/bbolt-writer.test.ts')],
  },
  {
    name: 'export-forgets-row-numbers',
    fault: 'data that goes back to etcd has another HashKV',
    edits: [
      {
        file: 'packages/backup/src/etcd/etcd-export.ts',
        find: 'subOfRecord(last, revision, position);',
        replace: 'position * 2;',
      },
    ],
    detectors: [tests('packages/backup/src/etcd/export-file.property.test.ts')],
  },
  {
    name: 'export-locks-root-out',
    fault: 'nobody can administer the restored etcd',
    edits: [
      {
        file: 'packages/backup/src/etcd/etcd-export.ts',
        find: '!disableAuth) refuseLockout(table);',
        replace: 'disableAuth) refuseLockout(table);',
      },
    ],
    detectors: [tests('packages/backup/src/etcd/export-file.property.test.ts')],
  },
  {
    name: 'import-ignores-scheduled-compaction',
    fault: 'a half-done compaction of etcd leaves revisions readable that lack rows',
    edits: [
      {
        file: `${etcd}/etcd-import.ts`,
        find: '[metaKeys.scheduledCompaction, metaKeys.finishedCompaction]',
        replace: '[metaKeys.finishedCompaction]',
      },
    ],
    detectors: [tests(`${etcd}/etcd-import.test.ts`)],
  },
  {
    name: 'import-leaves-gaps-for-watchers',
    fault: 'imported records have gaps within the compacted revision, where a watcher fails',
    edits: [
      {
        file: `${etcd}/import-history.ts`,
        find: ' && last.revision < this.#compactedRevision',
        replace: '',
      },
    ],
    detectors: [tests(`${etcd}/etcd-import.test.ts`)],
  },
  {
    name: 'import-reads-a-page-twice',
    fault: 'a file of etcd whose pages form a circle is not refused for that',
    edits: [
      {
        file: `${etcd}/bbolt-reader.ts`,
        find: 'this.#reached[at] = bits | bit;',
        replace: '',
      },
    ],
    detectors: [tests(`${etcd}/bbolt-reader.test.ts`)],
  },
];
