import { crc32 } from 'node:zlib';

/** The part of `FileSystem` in `@quorate/storage` that an undo needs. The contract is documented there. */
export interface Disk {
  open(path: string, mode: 'read' | 'write' | 'create'): Promise<DiskFile>;
  list(directory: string): Promise<readonly string[]>;
  makeDirectory(path: string): Promise<boolean>;
  rename(from: string, to: string): Promise<void>;
  remove(path: string): Promise<void>;
  syncDirectory(path: string): Promise<void>;
}

export interface DiskFile {
  read(target: Uint8Array, position: number): Promise<number>;
  write(source: Uint8Array, position: number): Promise<void>;
  sync(): Promise<void>;
  close(): Promise<void>;
}

/** A frame consists of the content's length, the content's CRC-32, and the content, which is never empty. */
export const frameHeaderBytes = 8;
const contentMaxBytes = 256 * 1024 * 1024;

/** Resolves to the position after the frame. */
export async function writeFrame(file: DiskFile, position: number, content: Uint8Array): Promise<number> {
  const frame = Buffer.concat([Buffer.alloc(frameHeaderBytes), content]);
  frame.writeUInt32LE(content.length, 0);
  frame.writeUInt32LE(crc32(content), 4);
  await file.write(frame, position);
  return position + frame.length;
}

/** Resolves to the frame's content, or to null if the frame is missing, incomplete or damaged. */
export async function readFrame(file: DiskFile, position: number): Promise<Buffer | null> {
  const header = Buffer.alloc(frameHeaderBytes);
  await file.read(header, position);
  const length = header.readUInt32LE(0);
  if (length === 0 || length > contentMaxBytes) return null;
  const content = Buffer.alloc(length);
  await file.read(content, position + frameHeaderBytes);
  return crc32(content) === header.readUInt32LE(4) ? content : null;
}

/** Reads `count` consecutive frames. Throws if one is damaged. */
export async function* readFrames(file: DiskFile, from: number, count: number): AsyncGenerator<Buffer, void> {
  for (let read = 0, position = from; read < count; read += 1) {
    const content = await readFrame(file, position);
    if (content === null) throw new Error(`the file is damaged at byte ${position}`);
    position += frameHeaderBytes + content.length;
    yield content;
  }
}
