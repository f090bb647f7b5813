import { createHash } from 'node:crypto';
import path from 'node:path';
import {
  type FileSystem,
  GrowingFile,
  snapshotMagic,
  SnapshotFile,
  SnapshotFileDecoder,
  type SnapshotHeader,
  StorageError,
} from '@quorate/storage';

export type SavedBackup = {
  readonly header: SnapshotHeader;
  readonly sizeBytes: number;
  /** SHA-256 of everything in front of the file's footer, in hexadecimal. */
  readonly digest: string;
};

/**
 * A stream for etcd's clients has a trailer after the snapshot file: padding, whose last two bytes are its length
 * (little-endian), and the SHA-256 of everything before.
 */
const checksumBytes = 32;
const trailerMaxBytes = checksumBytes + 2 + 512;
const alignmentBytes = 512;
const readBytes = 1024 * 1024;

/**
 * Saves a snapshot from a stream, and replaces an existing file of that name. Checks the snapshot and its trailer,
 * which it does not save. The file appears under its name only when it is complete and durable. Rejects with a
 * StorageError, or with the error of `source`, and then leaves nothing behind.
 */
export async function saveBackup(
  fileSystem: FileSystem,
  file: string,
  source: AsyncIterable<Uint8Array>,
): Promise<SavedBackup> {
  const [directory, name] = [path.dirname(file), path.basename(file)];
  const growing = await GrowingFile.open(fileSystem, directory, partNameOf(name), 0);
  try {
    const decoder = new SnapshotFileDecoder(file);
    const hash = createHash('sha256');
    let trailer = new Uint8Array(0);
    for await (const bytes of source) {
      if (decoder.footer === null) {
        decoder.push(bytes);
        hash.update(bytes);
        await growing.write(bytes);
      } else {
        trailer = Buffer.concat([trailer, bytes]);
        if (trailer.length > trailerMaxBytes) throw notASnapshot(file, 'there are more bytes after its end');
      }
    }
    decoder.expectEnd();
    const { header, footer, verifiedBytes } = decoder;
    if (header === null || footer === null) throw notASnapshot(file, 'it has no end');
    if (trailer.length > 0) {
      const expected = hash.update(trailer.subarray(0, -checksumBytes)).digest();
      if (!expected.equals(trailer.subarray(-checksumBytes))) {
        throw notASnapshot(file, 'its checksum does not match');
      }
    }
    await growing.finish(name);
    return { header, sizeBytes: verifiedBytes, digest: footer.digest };
  } catch (error) {
    await growing.discard();
    throw error;
  }
}

/** The name of an incomplete backup. The file stays if the process dies. */
function partNameOf(name: string): string {
  return `.${name}.part`;
}

/** The name that an incomplete backup was to get. Null if `file` is not an incomplete backup. */
export function nameOfPart(file: string): string | null {
  return /^\.(.+)\.part$/.exec(file)?.[1] ?? null;
}

/**
 * Opens a snapshot that was saved by `saveBackup` or by a client of etcd. Checks its header, end and size now, and its
 * content when it is read. Rejects with a StorageError that explains what is wrong with the file.
 */
export async function openBackupFile(fileSystem: FileSystem, file: string): Promise<SnapshotFile> {
  try {
    return await SnapshotFile.open(fileSystem, file);
  } catch (error) {
    if (!(error instanceof StorageError) || error.code !== 'damaged') throw error;
    if (await isBbolt(fileSystem, file)) throw notASnapshot(file, bboltExplanation);
    if (!(await startsAsSnapshot(fileSystem, file))) {
      throw notASnapshot(file, 'it does not start like a snapshot');
    }
    const sizeBytes = await sizeWithoutTrailer(fileSystem, file);
    if (sizeBytes === null) throw error;
    return SnapshotFile.open(fileSystem, file, sizeBytes);
  }
}

const bboltExplanation = 'it is a database of etcd, which `quorate snapshot convert` turns into one';
const bboltMagicOffset = 16;
const bboltMagic = 0xed0cdaed;

/** Whether the file starts like a snapshot or database of etcd. */
export async function isBbolt(fileSystem: FileSystem, file: string): Promise<boolean> {
  const start = await readPart(fileSystem, file, bboltMagicOffset, 4);
  return start.length === 4 && start.readUInt32LE() === bboltMagic;
}

async function startsAsSnapshot(fileSystem: FileSystem, file: string): Promise<boolean> {
  const start = await readPart(fileSystem, file, 0, snapshotMagic.length);
  return start.toString('latin1') === snapshotMagic;
}

/** The size of the snapshot before the trailer. Null if there is no trailer, or if its checksum does not match. */
async function sizeWithoutTrailer(fileSystem: FileSystem, file: string): Promise<number | null> {
  const size = await sizeOf(fileSystem, file);
  if (size % alignmentBytes !== checksumBytes) return null;
  const end = size - checksumBytes;
  const padding = await readPart(fileSystem, file, end - 2, 2);
  const hash = createHash('sha256');
  for (let offset = 0; offset < end; offset += readBytes) {
    hash.update(await readPart(fileSystem, file, offset, Math.min(readBytes, end - offset)));
  }
  const isIntact = hash.digest().equals(await readPart(fileSystem, file, end, checksumBytes));
  return isIntact ? end - padding.readUInt16LE() : null;
}

async function sizeOf(fileSystem: FileSystem, file: string): Promise<number> {
  const opened = await fileSystem.open(file, 'read');
  try {
    return await opened.size();
  } finally {
    await opened.close();
  }
}

async function readPart(
  fileSystem: FileSystem,
  file: string,
  position: number,
  length: number,
): Promise<Buffer> {
  const opened = await fileSystem.open(file, 'read');
  try {
    const bytes = Buffer.alloc(length);
    return bytes.subarray(0, await opened.read(bytes, position));
  } finally {
    await opened.close();
  }
}

function notASnapshot(file: string, found: string): StorageError {
  return new StorageError('damaged', `${file} is not a whole snapshot of Quorate: ${found}`, {
    file,
    reason: found,
  });
}
