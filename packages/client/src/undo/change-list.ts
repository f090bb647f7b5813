import { type Disk, type DiskFile, readFrames, writeFrame } from './frames.ts';
import { UndoError } from './undo-error.ts';

/** One write of an undo. */
export type Change = {
  /** The change's position in the plan, from 0. */
  readonly index: number;
  readonly key: Uint8Array;
  /** Null deletes the key. */
  readonly value: Uint8Array | null;
  readonly lease: bigint;
  /** A new time to live, in place of a lease. 0 for none. */
  readonly ttlSeconds: number;
  /** If the lease implements a TTL, when the TTL ends by this machine's clock. Otherwise 0. */
  readonly endsAtMs: number;
  /** The revision of the key's last change when the preview was made. 0 if the key did not exist. */
  readonly seenRevision: number;
};

export type Changes = AsyncIterable<Change> & { readonly count: number };

const headerBytes = 32;
const blockBytes = 1024 * 1024;

/**
 * The changes that a preview has shown, so that exactly these are written, even if their history is compacted
 * meanwhile. All but the last megabyte is in a temporary file, which is unlinked at once, so that a crash leaves no
 * values on disk.
 */
export class ChangeList implements AsyncDisposable {
  count = 0;
  readonly #disk: Disk;
  readonly #path: string;
  #file: DiskFile | null = null;
  #fileBytes = 0;
  #fileBlocks = 0;
  #tail: Uint8Array[] = [];
  #tailBytes = 0;

  constructor(disk: Disk, path: string) {
    this.#disk = disk;
    this.#path = path;
  }

  get blockCount(): number {
    return this.#fileBlocks + (this.#tailBytes > 0 ? 1 : 0);
  }

  async add(change: Omit<Change, 'index'>): Promise<void> {
    const record = encode(change);
    this.count += 1;
    this.#tail.push(record);
    this.#tailBytes += record.length;
    if (this.#tailBytes < blockBytes) return;
    try {
      if (this.#file === null) {
        this.#file = await this.#disk.open(this.#path, 'create');
        await this.#disk.remove(this.#path);
      }
      this.#fileBytes = await writeFrame(this.#file, this.#fileBytes, Buffer.concat(this.#tail));
    } catch (cause) {
      throw new UndoError({ code: 'scratch', path: this.#path }, cause);
    }
    this.#fileBlocks += 1;
    this.#tail = [];
    this.#tailBytes = 0;
  }

  /** Yields the encoded changes in blocks. No change spans two blocks. */
  async *blocks(): AsyncGenerator<Buffer, void> {
    try {
      if (this.#file !== null) yield* readFrames(this.#file, 0, this.#fileBlocks);
    } catch (cause) {
      throw new UndoError({ code: 'scratch', path: this.#path }, cause);
    }
    if (this.#tailBytes > 0) yield Buffer.concat(this.#tail);
  }

  [Symbol.asyncIterator](): AsyncGenerator<Change, void> {
    return decodeChanges(this.blocks(), 0);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}

/**
 * No change has both `ttlSeconds` and `endsAtMs`, so they share a field. `endsAtMs` is stored as a negative number.
 */
function encode({ key, value, lease, ttlSeconds, endsAtMs, seenRevision }: Omit<Change, 'index'>): Buffer {
  const record = Buffer.allocUnsafe(headerBytes + key.length + (value?.length ?? 0));
  record.writeUInt32LE(key.length, 0);
  record.writeInt32LE(value?.length ?? -1, 4);
  record.writeBigInt64LE(lease, 8);
  record.writeDoubleLE(seenRevision, 16);
  record.writeDoubleLE(ttlSeconds - endsAtMs, 24);
  record.set(key, headerBytes);
  if (value !== null) record.set(value, headerBytes + key.length);
  return record;
}

/** The changes of these blocks, without the first `skipped`. */
export async function* decodeChanges(
  blocks: AsyncIterable<Buffer>,
  skipped: number,
): AsyncGenerator<Change, void> {
  let index = 0;
  for await (const block of blocks) {
    for (let start = 0; start < block.length; index += 1) {
      const keyEnd = start + headerBytes + block.readUInt32LE(start);
      const valueBytes = block.readInt32LE(start + 4);
      const end = keyEnd + Math.max(0, valueBytes);
      const change = {
        index,
        key: block.subarray(start + headerBytes, keyEnd),
        value: valueBytes < 0 ? null : block.subarray(keyEnd, end),
        lease: block.readBigInt64LE(start + 8),
        seenRevision: block.readDoubleLE(start + 16),
        ttlSeconds: Math.max(0, block.readDoubleLE(start + 24)),
        endsAtMs: Math.max(0, -block.readDoubleLE(start + 24)),
      };
      if (index >= skipped) yield change;
      start = end;
    }
  }
}
