import assert from 'node:assert/strict';
import { closeSync, existsSync, openSync, readSync } from 'node:fs';
import path from 'node:path';
import { codeOf, messageOf } from '@quorate/protocol/realms';
import type { Database, RootDatabase } from 'lmdb';
import type { Engine, EngineBatch, EngineView, Fact, PositionedRecord, StoredRecord } from './engine.ts';
import { Defragmenter, removeUnfinishedCopy } from './defragmenter.ts';
import { DiskIndexFile } from './disk-index-file.ts';
import {
  ensureDirectory,
  type FileOwner,
  freeBytes,
  prepareFiles,
  syncDirectory,
  syncFile,
} from './engine-directory.ts';
import { diskFull, EngineError } from './engine-error.ts';
import type { IndexFile } from './index-file.ts';
import { loadLmdb } from './load-lmdb.ts';

export type LmdbEngineOptions = {
  /** The directory of the files, which is created if it does not exist. */
  readonly directory: string;
  /** @internal The owner of the files that the engine creates. If it is set, the parent of `directory` must exist. */
  readonly owner?: FileOwner | null;
};

type RecordDatabase = Database<Uint8Array, number>;
type MetadataDatabase = Database<Uint8Array, string>;

const dataFileName = 'data.mdb';
/** The name under which the format version is stored. It is not a metadata entry. */
const formatKey = 'lmdb-format';
const formatVersion = 1;
/** If a write fails and the file system has less free space than this, the disk counts as full. */
const freeBytesMin = 16 * 1024 * 1024;

/**
 * Stores records in an LMDB database with the optional package `lmdb`.
 *
 * A commit that changes something waits for the disk, on the calling thread. LMDB has no log of its own: it stays
 * consistent only if the pages are on the disk before the meta page that names them. The flag `NO_SYNC_FLUSH` does not
 * help: `lmdb` still flushes before a synchronous commit returns, and on Windows the flag gives up that order.
 */
export class LmdbEngine implements Engine {
  readonly isPersistent = true;
  readonly indexFile: IndexFile;
  readonly upkeep = 'done';
  readonly #directory: string;
  readonly #defragmenter: Defragmenter<LmdbEngine>;
  #root: RootDatabase;
  #records: RecordDatabase;
  #metadata: MetadataDatabase;

  /** Loads the package `lmdb`. Throws if it is missing or too old. */
  static load(): void {
    loadLmdb();
  }

  /** Throws an EngineError. */
  static open(options: LmdbEngineOptions): LmdbEngine {
    const { directory, owner = null } = options;
    ensureDirectory(directory, owner);
    removeUnfinishedCopy(directory);
    checkFile(path.join(directory, dataFileName), directory);
    prepareFiles([path.join(directory, 'lock.mdb'), path.join(directory, dataFileName)], 0o664, owner);
    try {
      const engine = new LmdbEngine(directory, owner, ...connect(directory));
      engine.#checkFormat();
      return engine;
    } catch (error) {
      throw lmdbError(error, directory);
    }
  }

  private constructor(
    directory: string,
    owner: FileOwner | null,
    root: RootDatabase,
    records: RecordDatabase,
    facts: MetadataDatabase,
  ) {
    this.#directory = directory;
    this.indexFile = new DiskIndexFile(directory, owner);
    this.#root = root;
    this.#records = records;
    this.#metadata = facts;
    this.#defragmenter = new Defragmenter<LmdbEngine>(this, {
      path: path.join(directory, dataFileName),
      openCopy: (copyDirectory) => LmdbEngine.open({ directory: copyDirectory, owner }),
      disconnect: (engine) => {
        void engine.#root.close();
        assert(isClosed(engine.#root), 'LMDB closes at once if all its transactions were synchronous');
      },
      reconnect: () => {
        [this.#root, this.#records, this.#metadata] = connect(directory);
      },
      withoutThreads: async (work) => work(),
    });
  }

  commit(batch: EngineBatch): void {
    try {
      this.#root.transactionSync(() => {
        for (const record of batch.records) {
          const { position } = record;
          const appended: unknown = this.#records.putSync(position, joined(record), { append: true });
          if (appended === false) {
            throw new EngineError('failed', `there is a record at or after position ${position} already`);
          }
        }
        for (const removed of batch.removedPositions) {
          this.#records.removeSync(removed);
        }
        for (const { name, content } of batch.facts) {
          // An idle store commits the same metadata again and again. A transaction without changes is not flushed.
          if (this.#metadata.getBinary(name)?.equals(content) !== true) this.#metadata.putSync(name, content);
        }
        for (const name of batch.removedFacts) {
          this.#metadata.removeSync(name);
        }
      });
      this.#defragmenter.committed(batch);
    } catch (error) {
      throw lmdbError(error, this.#directory);
    }
  }

  read(position: number): StoredRecord | null {
    try {
      const bytes = this.#records.getBinary(position);
      return bytes === undefined ? null : split(bytes);
    } catch (error) {
      throw lmdbError(error, this.#directory);
    }
  }

  valueBytes(position: number): number | null {
    try {
      // The buffer is LMDB's own, and valid only until the next read.
      const bytes = this.#records.getBinaryFast(position);
      return bytes === undefined ? null : bytes.length - lengthBytes - bytes.readUint32LE(0);
    } catch (error) {
      throw lmdbError(error, this.#directory);
    }
  }

  readFrom(position: number, maxRecords: number): readonly PositionedRecord[] {
    try {
      const found = this.#records.getRange({ start: position, limit: maxRecords });
      return [...found].map(({ key, value }) => ({ position: key, ...split(value) }));
    } catch (error) {
      throw lmdbError(error, this.#directory);
    }
  }

  openView(): EngineView {
    try {
      return new LmdbView(
        this.#root.useReadTransaction(),
        this.#records,
        this.#metadata,
        this.#defragmenter.hold(),
      );
    } catch (error) {
      throw lmdbError(error, this.#directory);
    }
  }

  async sync(): Promise<void> {
    // On Windows, commits only write through, which a drive may ignore. This also flushes the cache of the drive.
    await syncFile(path.join(this.#directory, dataFileName)).finally(this.#defragmenter.hold());
  }

  size(): { totalBytes: number; inUseBytes: number } {
    const { pageSize, lastPageNumber, treeBranchPageCount, treeLeafPageCount, overflowPages } =
      this.#records.getStats() as LmdbStats;
    return {
      totalBytes: (lastPageNumber + 1) * pageSize,
      inUseBytes: (treeBranchPageCount + treeLeafPageCount + overflowPages) * pageSize,
    };
  }

  /** Does nothing: LMDB reuses pages, but only `defragment` shrinks its file. */
  shrink(): boolean {
    return false;
  }

  defragment(pause: () => Promise<void>): Promise<void> {
    return this.#defragmenter.run(pause);
  }

  async close(): Promise<void> {
    if (this.#defragmenter.isRunning) await this.#defragmenter.close();
    if (!isClosed(this.#root)) await this.#root.close();
    this.indexFile.close();
  }

  #checkFormat(): void {
    const found = this.#metadata.getBinary(formatKey)?.[0];
    if (found === undefined) {
      this.#metadata.putSync(formatKey, Uint8Array.of(formatVersion));
    } else if (found > formatVersion) {
      throw new EngineError(
        'newer-format',
        `${this.#directory} has format ${found}, this release knows ${formatVersion}`,
        { path: this.#directory },
      );
    }
  }
}

function connect(directory: string): [RootDatabase, RecordDatabase, MetadataDatabase] {
  const root = loadLmdb().open({ path: directory, noSubdir: false, maxDbs: 2 });
  const records: RecordDatabase = root.openDB({ name: 'record', encoding: 'binary' });
  const facts: MetadataDatabase = root.openDB({ name: 'fact', encoding: 'binary' });
  syncDirectory(directory);
  return [root, records, facts];
}

function isClosed(root: RootDatabase): boolean {
  return 'status' in root && root.status === 'closed';
}

type LmdbStats = {
  readonly pageSize: number;
  readonly lastPageNumber: number;
  readonly treeBranchPageCount: number;
  readonly treeLeafPageCount: number;
  readonly overflowPages: number;
};

type ReadTransaction = ReturnType<RootDatabase['useReadTransaction']>;

/** A view is a read transaction, which sees one state of the database. */
class LmdbView implements EngineView {
  readonly #transaction: ReadTransaction;
  readonly #recordDatabase: RecordDatabase;
  readonly #metadataDatabase: MetadataDatabase;
  readonly #released: () => void;

  constructor(
    transaction: ReadTransaction,
    records: RecordDatabase,
    facts: MetadataDatabase,
    released: () => void,
  ) {
    this.#released = released;
    this.#transaction = transaction;
    this.#recordDatabase = records;
    this.#metadataDatabase = facts;
  }

  facts(): readonly Fact[] {
    const entries = this.#metadataDatabase.getRange({ transaction: this.#transaction });
    return [...entries]
      .filter(({ key }) => key !== formatKey)
      .map(({ key, value }) => ({ name: key, content: value }));
  }

  headers(start?: number): Iterable<PositionedRecord> {
    return this.records(start);
  }

  *records(start = 1): Iterable<PositionedRecord> {
    for (const { key, value } of this.#recordDatabase.getRange({ transaction: this.#transaction, start })) {
      yield { position: key, ...split(value) };
    }
  }

  close(): void {
    this.#transaction.done();
    this.#released();
  }
}

const lengthBytes = 4;
/** LMDB copies a record during the put, so all short records can share this buffer. */
const scratch = Buffer.alloc(16 * 1024);

/** Encodes a record for LMDB: the header's length (32 bits, little-endian), the header, the value. */
function joined({ header, value }: StoredRecord): Uint8Array {
  const length = lengthBytes + header.length + value.length;
  const bytes = length <= scratch.length ? scratch.subarray(0, length) : Buffer.alloc(length);
  bytes.writeUint32LE(header.length);
  bytes.set(header, lengthBytes);
  bytes.set(value, lengthBytes + header.length);
  return bytes;
}

/** Decodes a record into plain byte arrays. LMDB returns a Buffer. */
function split({ buffer, byteOffset, byteLength }: Uint8Array): StoredRecord {
  const headerLength = new DataView(buffer, byteOffset, byteLength).getUint32(0, true);
  const header = new Uint8Array(buffer, byteOffset + lengthBytes, headerLength);
  const valueOffset = lengthBytes + headerLength;
  return { header, value: new Uint8Array(buffer, byteOffset + valueOffset, byteLength - valueOffset) };
}

/** The offsets of the magic number and the page size in LMDB's meta page. The second meta page is the second page. */
const magicOffset = 24;
const magic = 0xbeefc0de;
const pageSizeOffset = 48;

/** Checks the file before LMDB opens it, because a wrong file or a full disk would end the process. */
function checkFile(file: string, directory: string): void {
  if (!existsSync(file)) {
    if (isFull(directory)) {
      throw diskFull(file);
    }
    return;
  }
  const meta = new DataView(new ArrayBuffer(64));
  const descriptor = openSync(file, 'r');
  try {
    const isMetaPage = (offset: number): boolean =>
      readSync(descriptor, meta, 0, meta.byteLength, offset) === meta.byteLength &&
      meta.getUint32(magicOffset, true) === magic;
    if (!isMetaPage(0) || !isMetaPage(meta.getUint32(pageSizeOffset, true))) {
      throw new EngineError('damaged', `${file} is no LMDB database`, { path: file });
    }
  } finally {
    closeSync(descriptor);
  }
}

/** LMDB's error numbers for a damaged file. Other numbers are errors of the operating system. */
const damagedCodes: ReadonlySet<unknown> = new Set([-30796, -30794, -30793]);
const ioErrorCode = 5;
const notPermittedCodes: ReadonlySet<unknown> = new Set([1, 13, 30]);
const noSpaceCodes: ReadonlySet<unknown> = new Set([28, 122, -30792]);

function lmdbError(error: unknown, directory: string): EngineError {
  if (error instanceof EngineError) return error;
  const code = codeOf(error);
  const message = `${directory}: ${messageOf(error)}`;
  const options = { path: directory, cause: error };
  if (damagedCodes.has(code)) return new EngineError('damaged', message, options);
  if (notPermittedCodes.has(code)) return new EngineError('not-writable', message, options);
  if (noSpaceCodes.has(code) || (code === ioErrorCode && isFull(directory))) {
    return diskFull(directory, error);
  }
  return new EngineError('failed', message, options);
}

/** Whether the disk is full. LMDB reports any incomplete write as an input/output error. */
function isFull(directory: string): boolean {
  return freeBytes(directory) < freeBytesMin;
}
