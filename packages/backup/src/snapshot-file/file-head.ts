import { EngineError, readSnapshotHead, SnapshotError } from '@quorate/kv';
import { type SnapshotFile, StorageError } from '@quorate/storage';

/** `historyId` is undefined below cluster version 5. */
export type FileHead = { readonly revision: number; readonly historyId: bigint | undefined };

/** What the start of a snapshot's content says. Null if that is damaged or too new, which a restore of the file reports. */
export async function readFileHead(file: SnapshotFile): Promise<FileHead | null> {
  try {
    const { revision, historyStart: start } = await readSnapshotHead(file.content());
    // Until its first leader has given it an id, a restored cluster has that of its source.
    return { revision, historyId: start?.clusterId === file.header.clusterId ? start.id : undefined };
  } catch (error) {
    const isDamaged = error instanceof StorageError && error.code === 'damaged';
    if (isDamaged || error instanceof SnapshotError || error instanceof EngineError) return null;
    throw error;
  }
}
