import { createHash } from 'node:crypto';
import { type File, type FileSystem, passedOn, StorageError, toStorageError } from '@quorate/storage';
import { bboltMagic, bboltVersion, metaChecksum, metaPage, pageHeader, trailer } from './bbolt-layout.ts';
import { damagedEtcdFile, unfitEtcdFile } from './etcd-file-errors.ts';

const pageMinBytes = 512;
const pageMaxBytes = 16 * 1024 * 1024;
const hashedBytes = 1024 * 1024;

type Meta = {
  readonly pageBytes: number;
  readonly pageCount: number;
  readonly rootPage: number;
  readonly transaction: bigint;
};

/** A bbolt database that is open for reading. It is untrusted input. Every method rejects with a StorageError. */
export class BboltFile {
  readonly path: string;
  readonly sizeBytes: number;
  readonly meta: Meta;
  readonly #file: File;

  /** Checks the meta pages and the size. */
  static async open(fileSystem: FileSystem, path: string): Promise<BboltFile> {
    try {
      const file = await fileSystem.open(path, 'read');
      try {
        const opened = new BboltFile(path, file, await file.size(), await readNewestMeta(file, path));
        opened.#checkSize();
        return opened;
      } catch (error) {
        await file.close();
        throw error;
      }
    } catch (error) {
      throw toStorageError(error, 'reading', path);
    }
  }

  private constructor(path: string, file: File, sizeBytes: number, meta: Meta) {
    this.path = path;
    this.#file = file;
    this.sizeBytes = sizeBytes;
    this.meta = meta;
  }

  /** Whether the file ends with its SHA-256, as a snapshot does. The database of a data directory does not. */
  get hasChecksum(): boolean {
    return this.sizeBytes % trailer.alignmentBytes === trailer.bytes;
  }

  /** Resolves to the SHA-256 of the database in hexadecimal, and checks it if the file has one. */
  async digest(progress: (portion: number) => void): Promise<string> {
    const end = this.sizeBytes - (this.hasChecksum ? trailer.bytes : 0);
    const hash = createHash('sha256');
    const bytes = Buffer.allocUnsafe(Math.min(hashedBytes, end));
    for (let offset = 0; offset < end; offset += bytes.length) {
      const part = bytes.subarray(0, Math.min(bytes.length, end - offset));
      hash.update(await this.#fill(part, offset));
      progress((offset + part.length) / end);
    }
    const digest = hash.digest();
    if (this.hasChecksum && !digest.equals(await this.#fill(Buffer.alloc(trailer.bytes), end))) {
      throw this.damaged('its checksum does not match');
    }
    return digest.toString('hex');
  }

  /** Reads pages, which must be within the database. */
  readPages(first: number, count: number): Promise<Buffer> {
    const { pageBytes } = this.meta;
    passedOn(count * pageBytes);
    return this.#fill(Buffer.allocUnsafeSlow(count * pageBytes), first * pageBytes);
  }

  /** Rejects if etcd has written to the file since it was opened: pages that were read may have had other content. */
  async expectUnchanged(): Promise<void> {
    const { transaction } = await readNewestMeta(this.#file, this.path);
    if (transaction === this.meta.transaction) return;
    const message = `${this.path} has changed while it was read: stop etcd first, or save a snapshot with "etcdctl snapshot save"`;
    throw new StorageError('locked', message, { file: this.path });
  }

  damaged(found: string, cause?: unknown): StorageError {
    return damagedEtcdFile(this.path, found, cause);
  }

  close(): Promise<void> {
    return this.#file.close();
  }

  #checkSize(): void {
    const neededBytes = this.meta.pageCount * this.meta.pageBytes;
    if (this.sizeBytes < neededBytes) {
      throw this.damaged(`it is cut off after ${this.sizeBytes} bytes, and its pages need ${neededBytes}`);
    }
    if (!this.hasChecksum && this.sizeBytes % trailer.alignmentBytes !== 0) {
      throw this.damaged('it ends with neither a whole page nor a whole checksum');
    }
  }

  async #fill(target: Buffer, offset: number): Promise<Buffer> {
    if ((await read(this.#file, this.path, target, offset)) === target.length) return target;
    throw this.damaged('it has become shorter while it was read');
  }
}

async function read(file: File, path: string, target: Buffer, offset: number): Promise<number> {
  try {
    return await file.read(target, offset);
  } catch (error) {
    throw toStorageError(error, 'reading', path);
  }
}

/** bbolt takes the other meta page if one is invalid. Here both must be valid, because the other may be an older state. */
async function readNewestMeta(file: File, path: string): Promise<Meta> {
  const first = await readMeta(file, path, 0);
  const second = await readMeta(file, path, first.pageBytes);
  if (second.pageBytes !== first.pageBytes)
    throw damagedEtcdFile(path, 'its meta pages have different page sizes');
  return second.transaction > first.transaction ? second : first;
}

async function readMeta(file: File, path: string, offset: number): Promise<Meta> {
  const bytes = Buffer.alloc(metaPage.bytes);
  if ((await read(file, path, bytes, offset + pageHeader.bytes)) < bytes.length) {
    throw damagedEtcdFile(path, 'it is cut off within its meta pages');
  }
  const isValid =
    bytes.readUInt32LE(metaPage.magicAt) === bboltMagic &&
    bytes.readBigUInt64LE(metaPage.checksumAt) === metaChecksum(bytes);
  if (!isValid) throw damagedEtcdFile(path, `the meta page at offset ${offset} is invalid`);
  const version = bytes.readUInt32LE(metaPage.versionAt);
  if (version !== bboltVersion) {
    const found = `it has version ${version} of bbolt's format, and this release reads version ${bboltVersion}`;
    throw unfitEtcdFile(path, found, 'Use a newer release of Quorate');
  }
  const pageBytes = bytes.readUInt32LE(metaPage.pageSizeAt);
  if (pageBytes < pageMinBytes || pageBytes > pageMaxBytes || (pageBytes & (pageBytes - 1)) !== 0) {
    throw damagedEtcdFile(
      path,
      `its page size of ${pageBytes} bytes is no power of two from 512 bytes to 16 MiB`,
    );
  }
  return {
    pageBytes,
    pageCount: Number(bytes.readBigUInt64LE(metaPage.pageCountAt)),
    rootPage: Number(bytes.readBigUInt64LE(metaPage.rootAt)),
    transaction: bytes.readBigUInt64LE(metaPage.transactionAt),
  };
}
