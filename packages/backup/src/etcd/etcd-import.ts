import {
  bcryptVersion,
  encodeState,
  endChunk,
  type Fact,
  firstFormatVersion,
  type Lease,
  LeaseTable,
  metadataChunks,
  type PositionedRecord,
  recordChunks,
  type SnapshotSummary,
  startChunk,
} from '@quorate/kv';
import type { FileSystem } from '@quorate/storage';
import { BboltFile } from './bbolt-file.ts';
import { EtcdBuckets } from './etcd-buckets.ts';
import { unfitEtcdFile } from './etcd-file-errors.ts';
import { bucketNames, metaKeys } from './etcd-layout.ts';
import { importAuth } from './import-auth.ts';
import { ImportedHistory, readRevision } from './import-history.ts';
import { importLeases } from './import-leases.ts';
import { importWarnings } from './import-warnings.ts';

/** What a file of etcd has. */
export type EtcdSummary = Pick<
  SnapshotSummary,
  'revision' | 'compactedRevision' | 'keys' | 'records' | 'leases'
> & {
  /** What `etcdctl endpoint hashkv` prints for this data at its revision. */
  readonly hashKv: number;
  /** Such as `3.6.0`. Null for a file of etcd 3.4 or 3.5. */
  readonly storageVersion: string | null;
  readonly users: number;
  readonly roles: number;
  readonly isAuthEnabled: boolean;
  readonly largestKeyBytes: number;
  readonly largestValueBytes: number;
  /** The bytes of all kept keys and values, with their history. */
  readonly dataBytes: number;
  readonly sizeBytes: number;
  /** SHA-256 of the database, in hexadecimal. */
  readonly digest: string;
  /** What the user must know before the data is used, as sentences. */
  readonly warnings: readonly string[];
};

/** Called with the completed part of a task, from 0 to 1. */
type Progress = (portion: number) => void;

/** The newest storage version that is known to have the layout of `etcd-layout.ts`. */
const newestVersion = { major: 3, minor: 7 };
/** The content is the state after the bootstrap entry of a new cluster. */
const firstEntry = { appliedIndex: 1, appliedTerm: 1 };
/** Records are collected up to this size before they become chunks. */
const collectedMaxBytes = 1024 * 1024;

/** A snapshot or database of etcd 3.4 to 3.7 as the content of a snapshot of Quorate. */
export class EtcdImport {
  readonly #file: BboltFile;
  readonly #history: ImportedHistory;
  #facts: readonly Fact[];
  readonly #formatVersion: number;
  readonly #summary: Omit<EtcdSummary, 'hashKv'>;

  /**
   * Reads and checks the whole file, so that nothing is written for a bad one. Rejects with a StorageError: `damaged`,
   * `newer-format` for what Quorate cannot take, `locked` if etcd writes to the file, or one of the disk.
   */
  static async open(fileSystem: FileSystem, path: string, progress: Progress): Promise<EtcdImport> {
    const file = await BboltFile.open(fileSystem, path);
    try {
      return await EtcdImport.#read(file, progress);
    } catch (error) {
      try {
        // A file that is in use looks damaged.
        await file.expectUnchanged();
      } finally {
        await file.close();
      }
      throw error;
    }
  }

  static async #read(file: BboltFile, progress: Progress): Promise<EtcdImport> {
    const digest = await file.digest((portion) => progress(portion / 2));
    const buckets = await EtcdBuckets.open(file);
    const { storageVersion, compactedRevision } = await readMeta(buckets);
    const leases = await importLeases(buckets);
    const auth = await importAuth(buckets);
    const hasLease = (id: bigint): boolean => leases.get(id) !== undefined;
    const history = await ImportedHistory.survey(buckets, compactedRevision, hasLease, (portion) =>
      progress((1 + portion) / 2),
    );
    const { revision, keys, records, largestKeyBytes, largestValueBytes, dataBytes, nextPosition } =
      history.figures;
    const hasPasswords = [...auth.users.values()].some(({ passwordHash }) => passwordHash !== '');
    const formatVersion = hasPasswords ? bcryptVersion : firstFormatVersion;
    const state = encodeState({
      formatVersion,
      ...firstEntry,
      revision,
      compactedRevision,
      removedRevision: compactedRevision,
      nextPosition,
    });
    const facts = [state, ...leases.takeMetadata().facts, ...auth.takeMetadata().facts];
    facts.sort((a, b) => (a.name < b.name ? -1 : 1));
    return new EtcdImport(file, history, facts, formatVersion, {
      revision,
      compactedRevision,
      keys,
      records,
      leases: leases.size,
      storageVersion,
      users: auth.users.size,
      roles: auth.roles.size,
      isAuthEnabled: auth.isEnabled,
      largestKeyBytes,
      largestValueBytes,
      dataBytes,
      sizeBytes: file.sizeBytes,
      digest,
      warnings: await importWarnings(buckets, history.figures, auth),
    });
  }

  private constructor(
    file: BboltFile,
    history: ImportedHistory,
    facts: readonly Fact[],
    formatVersion: number,
    summary: Omit<EtcdSummary, 'hashKv'>,
  ) {
    this.#file = file;
    this.#history = history;
    this.#facts = facts;
    this.#formatVersion = formatVersion;
    this.#summary = summary;
  }

  /** SHA-256 of the database, in hexadecimal. */
  get digest(): string {
    return this.#summary.digest;
  }

  /** What `summarizeSnapshot` would find in `content`. */
  get contentSummary(): SnapshotSummary {
    const { revision, compactedRevision, keys, records, leases } = this.#summary;
    return {
      formatVersion: this.#formatVersion,
      ...firstEntry,
      revision,
      compactedRevision,
      keys,
      records,
      leases,
    };
  }

  /** The leases of the file, without their keys. */
  leases(): Iterable<Lease> {
    return this.#leaseTable().all();
  }

  /** Gives leases their remaining times in milliseconds, which etcd usually does not store. Call it before `content`. */
  setRemainingTimes(times: ReadonlyMap<bigint, number>): void {
    const leases = this.#leaseTable();
    for (const [id, remainingMs] of times) leases.checkpoint(id, remainingMs);
    const changed = new Map(leases.takeMetadata().facts.map((fact) => [fact.name, fact]));
    this.#facts = this.#facts.map((fact) => changed.get(fact.name) ?? fact);
  }

  #leaseTable(): LeaseTable {
    const leases = new LeaseTable();
    leases.restore(this.#facts);
    return leases;
  }

  /** Reads the rows again for the HashKV, unless `content` has done so. Rejects as `open` does. */
  async summary(progress: Progress = () => undefined): Promise<EtcdSummary> {
    if (this.#history.hashKv === null) for await (const _ of this.#history.records(progress));
    return { ...this.#summary, hashKv: this.#history.hashKv as number };
  }

  /** The chunks of a new cluster's store. They depend only on etcd's data and `setRemainingTimes`. Rejects as `open` does. */
  async *content(progress: Progress): AsyncGenerator<Uint8Array, void> {
    const counts = { facts: 0, records: 0 };
    yield startChunk(this.#formatVersion);
    yield* metadataChunks(this.#facts, counts);
    let collected: PositionedRecord[] = [];
    let collectedBytes = 0;
    for await (const records of this.#history.records(progress)) {
      for (const record of records) {
        collected.push(record);
        collectedBytes += record.header.length + record.value.length;
        if (collectedBytes < collectedMaxBytes) continue;
        yield* recordChunks(collected, counts);
        [collected, collectedBytes] = [[], 0];
      }
    }
    yield* recordChunks(collected, counts);
    yield endChunk(counts);
  }

  close(): Promise<void> {
    return this.#file.close();
  }
}

async function readMeta(
  buckets: EtcdBuckets,
): Promise<Pick<EtcdSummary, 'storageVersion' | 'compactedRevision'>> {
  const { file } = buckets;
  const values = await buckets.values(bucketNames.meta, Object.values(metaKeys));
  const storageVersion = values.get(metaKeys.storageVersion)?.toString('latin1', 0, 32) ?? null;
  if (storageVersion !== null) {
    const [, major, minor] = /^(\d+)\.(\d+)\.[\w.+-]+$/.exec(storageVersion) ?? [];
    if (major === undefined) throw file.damaged('its storage version is invalid');
    if ((Number(major) - newestVersion.major || Number(minor) - newestVersion.minor) > 0) {
      const newest = `${newestVersion.major}.${newestVersion.minor}`;
      const found = `it has storage version ${storageVersion}, and this release reads up to ${newest}`;
      throw unfitEtcdFile(file.path, found, `Use a newer release of Quorate, or downgrade etcd to ${newest}`);
    }
  }
  const revisions = [metaKeys.scheduledCompaction, metaKeys.finishedCompaction].map((key) => {
    const value = values.get(key);
    return value === undefined ? 0 : readRevision(file, value);
  });
  return { storageVersion, compactedRevision: Math.max(...revisions) };
}
