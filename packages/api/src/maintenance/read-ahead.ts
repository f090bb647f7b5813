import { randomUUID } from 'node:crypto';
import { crc32, type File, type FileSystem, StorageError } from '@quorate/storage';
import { ApiError } from '../errors/api-error.ts';

/** A directory whose `.tmp` files are removed at startup. */
export type ScratchDirectory = {
  readonly fileSystem: FileSystem;
  readonly path: string;
  /** The space on its disk, or null if that is not known. */
  readonly space: () => Promise<{ readonly freeBytes: number } | null>;
};

/**
 * The temporary file must leave as much disk space free as the store uses, clamped to these limits. A full disk would
 * stop the member.
 */
const reserveMinBytes = 16 * 1024 * 1024;
const reserveMaxBytes = 128 * 1024 * 1024;
const pieceBytes = 64 * 1024;
/** The bytes that are copied from the source to the file for each piece that the consumer takes. */
const aheadBytes = 256 * pieceBytes;

/**
 * Yields the bytes of `source`. Once `isUrgent` returns true, it reads the source much faster than the consumer does,
 * and spills the excess to a temporary file. It fails if the disk has no room for that file, because keeping the source
 * open would fill the disk too.
 */
export async function* readAhead(
  source: AsyncIterator<Uint8Array, void>,
  { fileSystem, path, space }: ScratchDirectory,
  inUseBytes: number,
  isUrgent: () => boolean,
): AsyncGenerator<Uint8Array, void> {
  const reserveBytes = Math.min(Math.max(inUseBytes, reserveMinBytes), reserveMaxBytes);
  const checkRoom = async (bytes: number): Promise<void> => {
    if (((await space())?.freeBytes ?? Infinity) - bytes >= reserveBytes) return;
    const message = "quorate: the member's disk has no room to keep the snapshot for a slow client";
    throw new ApiError('resource-exhausted', message, 'none');
  };
  try {
    while (!isUrgent()) {
      const next = await source.next();
      if (next.done === true) return;
      yield next.value;
    }
    const name = `${path}/${randomUUID()}.tmp`;
    const file = await fileSystem.open(name, 'create');
    try {
      yield* throughFile(source, file, name, checkRoom);
    } finally {
      try {
        await file.close();
      } finally {
        await fileSystem.remove(name);
      }
    }
  } finally {
    await source.return?.();
  }
}

async function* throughFile(
  source: AsyncIterator<Uint8Array, void>,
  file: File,
  name: string,
  checkRoom: (bytes: number) => Promise<void>,
): AsyncGenerator<Uint8Array, void> {
  const written = { bytes: 0, crc: 0 };
  const read = { bytes: 0, crc: 0 };
  for (;;) {
    for (const end = written.bytes + aheadBytes; written.bytes < end; ) {
      const next = await source.next();
      if (next.done === true) break;
      await checkRoom(next.value.length);
      await file.write(next.value, written.bytes);
      written.bytes += next.value.length;
      written.crc = crc32(next.value, written.crc);
    }
    if (read.bytes === written.bytes) break;
    const piece = new Uint8Array(Math.min(pieceBytes, written.bytes - read.bytes));
    await file.read(piece, read.bytes);
    read.bytes += piece.length;
    read.crc = crc32(piece, read.crc);
    yield piece;
  }
  if (read.crc !== written.crc)
    throw new StorageError('damaged', `${name} does not have the bytes that were written to it`);
}
