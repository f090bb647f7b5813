import { WireError } from '@quorate/protocol';
import type { BboltFile } from './bbolt-file.ts';
import { type BboltRow, readBucket, readRoot } from './bbolt-reader.ts';
import { bucketNames } from './etcd-layout.ts';

const knownNames: ReadonlySet<string> = new Set(Object.values(bucketNames));

/** The buckets of etcd in a bbolt database. Every method rejects with a StorageError. */
export class EtcdBuckets {
  readonly file: BboltFile;
  /** The name of a bucket that etcd does not make, or null. */
  readonly foreignName: string | null;
  readonly #buckets: ReadonlyMap<string, Buffer>;

  static async open(file: BboltFile): Promise<EtcdBuckets> {
    const buckets = new Map<string, Buffer>();
    let foreignName: string | null = null;
    for await (const rows of readRoot(file)) {
      for (const { key, value, isBucket } of rows) {
        if (!isBucket) throw file.damaged('its root has a row that is no bucket');
        const name = key.toString('utf8', 0, 100);
        if (knownNames.has(name)) buckets.set(name, value);
        else foreignName ??= name;
      }
    }
    for (const name of [bucketNames.key, bucketNames.meta]) {
      if (!buckets.has(name)) throw file.damaged(`it is a bbolt database without the bucket "${name}"`);
    }
    return new EtcdBuckets(file, buckets, foreignName);
  }

  private constructor(file: BboltFile, buckets: ReadonlyMap<string, Buffer>, foreignName: string | null) {
    this.file = file;
    this.#buckets = buckets;
    this.foreignName = foreignName;
  }

  /** The rows of a bucket, one leaf at a time. A missing bucket has none. */
  async *leaves(name: string): AsyncGenerator<readonly BboltRow[], void> {
    const bucket = this.#buckets.get(name);
    if (bucket === undefined) return;
    for await (const rows of readBucket(this.file, bucket)) {
      if (rows.some(({ isBucket }) => isBucket))
        throw this.file.damaged(`the bucket "${name}" has a bucket in it`);
      yield rows;
    }
  }

  /** Calls `visit` with each row of a bucket. It may throw the error of a protobuf decoder. */
  async forEach(name: string, visit: (row: BboltRow) => void): Promise<void> {
    try {
      for await (const rows of this.leaves(name)) rows.forEach(visit);
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      throw this.file.damaged(`a row of the bucket "${name}" cannot be decoded (${error.message})`, error);
    }
  }

  /** The values of some keys of a bucket. */
  async values(name: string, keys: readonly string[]): Promise<ReadonlyMap<string, Buffer>> {
    const values = new Map<string, Buffer>();
    await this.forEach(name, ({ key, value }) => {
      const text = key.toString('latin1', 0, 100);
      if (keys.includes(text)) values.set(text, value);
    });
    return values;
  }
}
