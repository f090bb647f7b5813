// `@quorate/backup/source`: opens whatever can be restored.
import type { FileSystem } from '@quorate/storage';
import type { EtcdImport } from './etcd/etcd-import.ts';
import type { BackupReader } from './reader/backup-reader.ts';
import type { Target } from './reader/choose-span.ts';
import { MomentSource } from './reader/moment-source.ts';
import type { ReplayObserver } from './reader/replay.ts';
import { openBackupFile } from './snapshot-file/backup-file.ts';
import { afterOpening, findEtcdFile, openEtcdFile } from './snapshot-file/etcd-backup.ts';
import { chooseSnapshot } from './snapshot-file/snapshot-folder.ts';

export { scratchPrefix } from './reader/scratch-store.ts';

export type SourceLocation =
  /** A snapshot, a folder of snapshots, or a snapshot, database or data directory of etcd. */
  | { readonly fileSystem: FileSystem; readonly path: string }
  | { readonly reader: BackupReader; readonly target: Target };

/** One state of a store, wherever it is kept. */
export type Source = AsyncDisposable & {
  /** The URL, or the file that is read. */
  readonly name: string;
  /** The same on every host that opens this state. The id of a restored cluster depends on it. */
  readonly digest: string;
  /** The chunks of a snapshot of the state machine, which are checked as they are read. May be called again. */
  content(): AsyncIterable<Uint8Array>;
} & (
    | { readonly kind: 'snapshot'; readonly clusterId: bigint; readonly sizeBytes: number }
    | { readonly kind: 'etcd'; readonly clusterId: null; readonly etcd: EtcdImport }
    | Pick<MomentSource, 'kind' | 'clusterId' | 'reader' | 'moment'>
  );

/** The caller disposes of the result. Rejects with a StorageError, a BackupError or a BucketError. */
export async function openSource(location: SourceLocation, observer: ReplayObserver): Promise<Source> {
  if ('reader' in location) {
    const { reader, target } = location;
    return new MomentSource(reader, await reader.locate(target), observer);
  }
  const { fileSystem, path } = location;
  const progress = (portion: number): void => observer.progress(portion, 'reading the snapshot');
  const database = await findEtcdFile(fileSystem, path);
  if (database !== null) {
    const etcd = await openEtcdFile(fileSystem, database, progress);
    return {
      kind: 'etcd',
      name: database,
      clusterId: null,
      digest: etcd.digest,
      etcd,
      content: () => etcd.content(afterOpening(progress)),
      [Symbol.asyncDispose]: () => etcd.close(),
    };
  }
  const name = await chooseSnapshot(fileSystem, path);
  const file = await openBackupFile(fileSystem, name);
  return {
    kind: 'snapshot',
    name,
    clusterId: file.header.clusterId,
    digest: file.digest,
    sizeBytes: file.sizeBytes,
    async *content() {
      let readBytes = 0;
      for await (const bytes of file.content()) {
        yield bytes;
        progress((readBytes += bytes.length) / file.sizeBytes);
      }
    },
    [Symbol.asyncDispose]: () => file.close(),
  };
}
