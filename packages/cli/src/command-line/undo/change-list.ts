import { randomUUID } from 'node:crypto';
import { type FileHandle, open, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { CliError, messageOf } from '../cli-error.ts';

/** One write of an undo. */
export type Change = {
  readonly key: Uint8Array;
  /** Null deletes the key. */
  readonly value: Uint8Array | null;
  readonly lease: bigint;
  /** A new time to live, in place of a lease. 0 for none. */
  readonly ttlSeconds: number;
  /** The revision of the key's last change when the preview was made. 0 if it did not exist. */
  readonly seenRevision: number;
};

const headerBytes = 32;
const blockBytes = 1024 * 1024;

/**
 * The changes that a preview has shown, so that exactly these are written, even if their history is compacted meanwhile.
 * All but the last megabyte is in a temporary file, which loses its name at once: no crash leaves values behind.
 */
export class ChangeList implements AsyncDisposable {
  count = 0;
  #file: FileHandle | null = null;
  /** The sizes of the blocks in the file. Each has whole changes. */
  readonly #blocks: number[] = [];
  #tail: Uint8Array[] = [];
  #tailBytes = 0;

  async add(change: Change): Promise<void> {
    const record = encode(change);
    this.count += 1;
    this.#tail.push(record);
    this.#tailBytes += record.length;
    if (this.#tailBytes < blockBytes) return;
    try {
      this.#file ??= await openUnnamed();
      await this.#file.appendFile(Buffer.concat(this.#tail));
    } catch (cause) {
      const hint = 'Nothing was changed. Set TMPDIR to a directory with room for the old values.';
      throw new CliError(`cannot write a temporary file in ${tmpdir()}: ${messageOf(cause)}`, {
        hint,
        cause,
      });
    }
    this.#blocks.push(this.#tailBytes);
    this.#tail = [];
    this.#tailBytes = 0;
  }

  async *[Symbol.asyncIterator](): AsyncGenerator<Change, void> {
    let position = 0;
    for (const size of this.#blocks) {
      const block = Buffer.allocUnsafe(size);
      const read = await this.#file?.read(block, 0, size, position);
      if (read?.bytesRead !== size) throw new CliError(`a temporary file in ${tmpdir()} was cut short`);
      position += size;
      yield* decode(block);
    }
    yield* decode(Buffer.concat(this.#tail));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}

async function openUnnamed(): Promise<FileHandle> {
  const path = join(tmpdir(), `quorate-undo-${randomUUID()}`);
  const file = await open(path, 'wx+', 0o600);
  await rm(path);
  return file;
}

function encode({ key, value, lease, ttlSeconds, seenRevision }: Change): Buffer {
  const record = Buffer.allocUnsafe(headerBytes + key.length + (value?.length ?? 0));
  record.writeUInt32LE(key.length, 0);
  record.writeInt32LE(value?.length ?? -1, 4);
  record.writeBigInt64LE(lease, 8);
  record.writeDoubleLE(seenRevision, 16);
  record.writeDoubleLE(ttlSeconds, 24);
  record.set(key, headerBytes);
  if (value !== null) record.set(value, headerBytes + key.length);
  return record;
}

function* decode(block: Buffer): Generator<Change, void> {
  for (let start = 0; start < block.length; ) {
    const keyEnd = start + headerBytes + block.readUInt32LE(start);
    const valueBytes = block.readInt32LE(start + 4);
    const end = keyEnd + Math.max(0, valueBytes);
    yield {
      key: block.subarray(start + headerBytes, keyEnd),
      value: valueBytes < 0 ? null : block.subarray(keyEnd, end),
      lease: block.readBigInt64LE(start + 8),
      seenRevision: block.readDoubleLE(start + 16),
      ttlSeconds: block.readDoubleLE(start + 24),
    };
    start = end;
  }
}
