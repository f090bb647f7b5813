import { crc32 } from 'node:zlib';
import { EngineError } from '../engine-error.ts';
import type { EngineFiles } from './engine-files.ts';

export const manifestName = 'segments.manifest';
const newName = 'segments.manifest.new';
const formatVersion = 1;

/** What is known to be durable: these segments up to these lengths, the oldest first, and the link of their last commit. */
export type Manifest = {
  readonly link: number;
  readonly segments: readonly { readonly id: number; readonly length: number }[];
};

/** Throws an EngineError `damaged` or `newer-format`, or an error of the disk. */
export function readManifest(files: EngineFiles): Manifest {
  const path = `${files.directory}/${manifestName}`;
  const file = files.open(manifestName, 'read');
  try {
    const bytes = Buffer.alloc(file.size());
    const isSound = (): boolean =>
      file.read(bytes, 0) >= 12 && crc32(bytes.subarray(4)) === bytes.readUInt32LE(0);
    // Read twice: one bad read does not prove that the bytes on disk are damaged.
    if (!isSound() && !isSound())
      throw new EngineError('damaged', `${path} is damaged: its checksum is wrong`, { path });
    if (bytes.readUInt32LE(4) !== formatVersion)
      throw new EngineError('newer-format', `${path} was written by a later release: use that one`, { path });
    const segments = Array.from({ length: (bytes.length - 12) / 8 }, (_, at) => ({
      id: bytes.readUInt32LE(12 + 8 * at),
      length: bytes.readUInt32LE(16 + 8 * at),
    }));
    return { link: bytes.readUInt32LE(8), segments };
  } finally {
    file.close();
  }
}

/** Replaces the manifest durably. The bytes of its segments must be durable already. */
export async function writeManifest(files: EngineFiles, { link, segments }: Manifest): Promise<void> {
  const numbers = [0, formatVersion, link, ...segments.flatMap(({ id, length }) => [id, length])];
  const bytes = Buffer.alloc(4 * numbers.length);
  for (const [at, number] of numbers.entries()) bytes.writeUInt32LE(number, 4 * at);
  bytes.writeUInt32LE(crc32(bytes.subarray(4)), 0);
  if (files.list().includes(newName)) await files.remove(newName);
  const file = files.open(newName, 'create');
  try {
    file.write(bytes, 0);
    await file.sync();
  } finally {
    file.close();
  }
  // The names of new segments must be durable before the manifest that lists them.
  await files.syncDirectory();
  await files.rename(newName, manifestName);
  await files.syncDirectory();
}
