import { createHash } from 'node:crypto';
import path from 'node:path';
import { type FileSystem, GrowingFile, SnapshotFileDecoder, toStorageError } from '@quorate/storage';
import { EtcdExport, type ExportOptions, type ExportReport } from './etcd-export.ts';
import { EtcdImport, type EtcdSummary } from './etcd-import.ts';

export { etcdDatabasePages } from './export-stream.ts';
export { LockoutError } from './exported-users.ts';

export type ExportFileOptions = ExportOptions & {
  readonly fileSystem: FileSystem;
  readonly file: string;
  /** The content of a snapshot of Quorate. It is read once. */
  readonly content: AsyncIterable<Uint8Array>;
  /** Called after `content` has ended, with the completed part of the remaining work, from 0 to 1. */
  readonly progress?: (portion: number) => void;
};

export type ExportedFile = ExportReport & {
  /** What `etcdctl endpoint hashkv` prints after a restore. */
  readonly hashKv: number;
  readonly keys: number;
  readonly sizeBytes: number;
  /** The file's trailer, which is the SHA-256 of all before it, in hexadecimal. */
  readonly digest: string;
};

const readBytes = 1024 * 1024;

/**
 * Writes a snapshot of etcd, and replaces an existing file of that name. The file appears under its name only when it is
 * complete, durable and read back. Rejects with a StorageError, or as `EtcdExport.pages` does, and then leaves nothing behind.
 */
export async function exportEtcdFile(options: ExportFileOptions): Promise<ExportedFile> {
  const { fileSystem, file, content } = options;
  const [directory, name] = [path.dirname(file), path.basename(file)];
  const growing = await GrowingFile.open(fileSystem, directory, `.${name}.part`, 0);
  try {
    const etcdExport = new EtcdExport(options);
    await growing.write(new Uint8Array(etcdExport.headBytes));
    for await (const pages of etcdExport.pages(content)) await growing.write(pages);
    await growing.keep();
    const { head, report } = etcdExport.result;
    try {
      await seal(options, growing.path, head, growing.writtenBytes);
      const { hashKv, keys, sizeBytes, digest } = await readBack(options, growing.path);
      await fileSystem.rename(growing.path, file);
      await fileSystem.syncDirectory(directory);
      return { ...report, hashKv, keys, sizeBytes, digest };
    } catch (error) {
      throw toStorageError(error, 'writing', growing.path);
    }
  } catch (error) {
    await growing.discard();
    // `discard` leaves a file that was kept. The error that led here is the one to report.
    await fileSystem.remove(growing.path).catch(() => undefined);
    throw error;
  }
}

/** Writes the first pages and the trailer. It must read the file again, because the head comes last. */
async function seal(
  { fileSystem, progress }: ExportFileOptions,
  part: string,
  head: Uint8Array,
  sizeBytes: number,
): Promise<void> {
  const opened = await fileSystem.open(part, 'write');
  try {
    await opened.write(head, 0);
    const hash = createHash('sha256');
    const buffer = new Uint8Array(readBytes);
    for (let offset = 0; offset < sizeBytes; offset += readBytes) {
      hash.update(buffer.subarray(0, await opened.read(buffer, offset)));
      progress?.(offset / sizeBytes / 4);
    }
    await opened.write(hash.digest(), sizeBytes);
    await opened.sync();
  } finally {
    await opened.close();
  }
}

/** HashKV depends on which rows are the newest of their keys, which is known only at the end. */
async function readBack({ fileSystem, progress }: ExportFileOptions, part: string): Promise<EtcdSummary> {
  const written = await EtcdImport.open(fileSystem, part, (portion) => progress?.((1 + portion) / 4));
  try {
    return await written.summary((portion) => progress?.((1 + portion) / 2));
  } finally {
    await written.close();
  }
}

/** The content of a snapshot that a member sends. It rejects with a StorageError unless the snapshot is whole. */
export async function* contentOfStream(
  name: string,
  source: AsyncIterable<Uint8Array>,
): AsyncGenerator<Uint8Array, void> {
  const decoder = new SnapshotFileDecoder(name);
  // The footer has a digest, so the trailer for etcd's clients adds nothing.
  for await (const bytes of source) if (decoder.footer === null) yield* decoder.push(bytes);
  decoder.expectEnd();
}
