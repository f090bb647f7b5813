import assert from 'node:assert/strict';
import { crc32 } from 'node:zlib';
import { blockBytes, type File, type FileSystem } from './file-system.ts';
import { damaged, diskErrorCode, newerFormat, toStorageError } from './storage-error.ts';

/** The header of a segment (FORMAT.md, "Segment"). */
export type SegmentHeader = {
  /** The number of the segment: 1 for the first one of the log, then one more each time. */
  readonly sequence: number;
  /** The seed of all CRCs, so that records of other segments and clients' data never look valid. */
  readonly salt: number;
  /** The size of the file. */
  readonly capacity: number;
  /** The end of the previous segment's records, and the CRC of its last one. Both are 0 in the first segment. */
  readonly previousEnd: number;
  readonly previousCrc: number;
};

/** The offset of a segment's first record. */
export const segmentHeaderBytes = 48;

/** The space that is reserved for the seal at the end of a segment. */
export const sealBytes = 16;

/** Offsets have 32 bits, and a batch must fit in memory. */
export const segmentLimitBytes = 1024 * 1024 * 1024;

const formatVersion = 1;

/** The file in which the next segment is prepared. A restart removes it. */
export const spareName = 'spare.tmp';

const magic = 'quoratel';
const namePattern = /^(\d{16})\.wal$/;
const zeros = new Uint8Array(1024 * 1024);

export function segmentName(sequence: number): string {
  return `${String(sequence).padStart(16, '0')}.wal`;
}

/** The sequence number in a segment's file name, or null if it is not one. */
export function parseSegmentName(name: string): number | null {
  const match = namePattern.exec(name);
  return match === null ? null : Number(match[1]);
}

function encodeSegmentHeader(header: SegmentHeader): Uint8Array {
  const bytes = new Uint8Array(segmentHeaderBytes);
  const view = new DataView(bytes.buffer);
  new TextEncoder().encodeInto(magic, bytes);
  view.setUint32(8, formatVersion, true);
  view.setUint32(12, header.salt, true);
  view.setBigUint64(16, BigInt(header.sequence), true);
  view.setUint32(24, header.capacity, true);
  view.setUint32(28, header.previousEnd, true);
  view.setUint32(32, header.previousCrc, true);
  view.setUint32(44, crc32(bytes.subarray(0, 44)), true);
  return bytes;
}

/** Reads and checks a segment's header. Rejects with `damaged` or `newer-format`. */
export async function readSegmentHeader(file: File, path: string): Promise<SegmentHeader> {
  const bytes = new Uint8Array(segmentHeaderBytes);
  const [count, size] = await Promise.all([file.read(bytes, 0), file.size()]).catch((error: unknown) => {
    throw toStorageError(error, 'reading', path);
  });
  const view = new DataView(bytes.buffer);
  if (count < bytes.length) throw damaged(path, 0, 'the file ends within its header');
  if (new TextDecoder().decode(bytes.subarray(0, 8)) !== magic) {
    throw damaged(path, 0, 'the file does not start as a log segment does');
  }
  // Check the version before the CRC, because a newer format may have another header.
  const version = view.getUint32(8, true);
  if (version > formatVersion && version < 0x1_0000) throw newerFormat(path, version, formatVersion);
  if (view.getUint32(44, true) !== crc32(bytes.subarray(0, 44))) {
    throw damaged(path, 0, 'the header does not match its CRC');
  }
  const header: SegmentHeader = {
    sequence: Number(view.getBigUint64(16, true)),
    salt: view.getUint32(12, true),
    capacity: view.getUint32(24, true),
    previousEnd: view.getUint32(28, true),
    previousCrc: view.getUint32(32, true),
  };
  if (size !== header.capacity) {
    throw damaged(path, size, `the file has ${size} bytes, but its header says ${header.capacity}`);
  }
  if (!path.endsWith(`/${segmentName(header.sequence)}`)) {
    throw damaged(
      path,
      16,
      `the file was renamed: its header says that it is ${segmentName(header.sequence)}`,
    );
  }
  return header;
}

/** A file of durable zeros for the next segment. */
export type SpareSegment = { readonly file: File; readonly capacity: number };

/**
 * Prepares the file for the next segment. Later writes replace zeros that are already on the disk, so that a sync need
 * not write the file's size or its blocks. Rejects soon after `signal` is aborted. If it rejects, it leaves no file.
 */
export async function prepareSpare(
  fileSystem: FileSystem,
  directory: string,
  capacity: number,
  signal?: AbortSignal,
): Promise<SpareSegment> {
  assert(capacity % blockBytes === 0, 'a segment consists of whole blocks');
  const path = `${directory}/${spareName}`;
  try {
    await removeIfPresent(fileSystem, path);
    const file = await fileSystem.open(path, 'create-blocks');
    try {
      for (let at = 0; at < capacity; at += zeros.length) {
        signal?.throwIfAborted();
        await file.write(zeros.subarray(0, Math.min(zeros.length, capacity - at)), at);
        // Sync each piece, so that writes to the log never wait long for the disk.
        await file.sync();
      }
      return { file, capacity };
    } catch (error) {
      await file.close();
      // Free the space on a full disk.
      await removeIfPresent(fileSystem, path);
      throw error;
    }
  } catch (error) {
    throw toStorageError(error, 'preparing', path);
  }
}

/**
 * Turns the spare file into a segment with a header and a first record. It is durable when the promise resolves. A
 * crash before that leaves all of it or nothing.
 */
export async function installSegment(
  fileSystem: FileSystem,
  directory: string,
  spare: SpareSegment,
  header: SegmentHeader,
  firstRecord: Uint8Array,
): Promise<void> {
  const path = `${directory}/${segmentName(header.sequence)}`;
  try {
    const start = new Uint8Array(segmentHeaderBytes + firstRecord.length);
    start.set(encodeSegmentHeader(header));
    start.set(firstRecord, segmentHeaderBytes);
    await spare.file.write(start, 0);
    await spare.file.sync();
    await fileSystem.rename(`${directory}/${spareName}`, path);
    await fileSystem.syncDirectory(directory);
  } catch (error) {
    throw toStorageError(error, 'creating', path);
  }
}

export async function removeIfPresent(fileSystem: FileSystem, path: string): Promise<void> {
  try {
    await fileSystem.remove(path);
  } catch (error) {
    if (diskErrorCode(error) !== 'ENOENT') throw error;
  }
}
