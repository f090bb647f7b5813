import { encodeHeader, KeyTable, noRow, type PositionedRecord, toKey } from '@quorate/kv';
import { KeyValue, WireError } from '@quorate/protocol';
import type { BboltFile } from './bbolt-file.ts';
import type { BboltRow } from './bbolt-reader.ts';
import { crc32c } from './crc32c.ts';
import type { EtcdBuckets } from './etcd-buckets.ts';
import { unfitEtcdFile } from './etcd-file-errors.ts';
import { bucketNames, revisionKey } from './etcd-layout.ts';
import { beforeFirstRow, positionOfRow, type RowPosition } from './row-position.ts';

/** The most that `--max-request-bytes` allows. */
const recordMaxBytes = 16 * 1024 * 1024;
/** Revisions and positions are safe integers. Half of these are left for what the cluster writes later. */
const numberMax = 2 ** 52;

/** What the first pass finds out about a row, as bits. */
const marks = {
  /** It is not the newest version of an existing key. */
  past: 1,
  /** The compaction removes it, which etcd has not finished. */
  compacted: 2,
  /** The same revision has changed its key again, which nested transactions of etcd can do. */
  repeated: 4,
  /** It has no key, and only carries the revision of `etcdutl --bump-revision`. */
  keyless: 8,
  /** Its lease does not exist. */
  leaseless: 16,
} as const;
const noRecord = marks.compacted | marks.repeated | marks.keyless;

export type HistoryFigures = {
  revision: number;
  /** The keys that exist at the revision, and how many of them have a lease that does not exist. */
  keys: number;
  leaselessKeys: number;
  /** The changes that are kept, and the bytes of their keys and values. */
  records: number;
  dataBytes: number;
  largestKeyBytes: number;
  largestValueBytes: number;
  /** The first revision that changes a key twice, and the first one after the compaction that lacks a row; or 0. */
  repeatingRevision: number;
  incompleteRevision: number;
  nextPosition: number;
};

/**
 * The bucket `key` as records. Whether a row is kept, and whether etcd's HashKV covers it, depends on later rows. So a
 * first pass marks the rows. It needs memory for the keys and some bytes for each row, but none for values.
 */
export class ImportedHistory {
  readonly figures: Readonly<HistoryFigures>;
  readonly #buckets: EtcdBuckets;
  readonly #compactedRevision: number;
  readonly #marks: readonly number[];
  #hashKv: number | null = null;

  /** The first pass, which checks every row. Rejects with a StorageError. */
  static async survey(
    buckets: EtcdBuckets,
    compactedRevision: number,
    hasLease: (id: bigint) => boolean,
    progress: (portion: number) => void,
  ): Promise<ImportedHistory> {
    const survey = new Survey(buckets.file, compactedRevision, hasLease);
    let readBytes = 0;
    for await (const rows of buckets.leaves(bucketNames.key)) {
      for (const row of rows) {
        survey.add(row);
        readBytes += row.value.length;
      }
      progress(readBytes / buckets.file.sizeBytes);
    }
    return new ImportedHistory(buckets, compactedRevision, survey.marks, survey.finish());
  }

  private constructor(
    buckets: EtcdBuckets,
    compactedRevision: number,
    rowMarks: readonly number[],
    figures: HistoryFigures,
  ) {
    this.#buckets = buckets;
    this.#compactedRevision = compactedRevision;
    this.#marks = rowMarks;
    this.figures = figures;
  }

  /** etcd's HashKV at the current revision. Null until `records` has run to its end. */
  get hashKv(): number | null {
    return this.#hashKv;
  }

  /** The second pass. Rejects with a StorageError. */
  async *records(progress: (portion: number) => void): AsyncGenerator<readonly PositionedRecord[], void> {
    const { file } = this.#buckets;
    const positions = new Positions(this.#compactedRevision);
    const hasLiveRow = this.#marks.some((mark) => (mark & marks.past) === 0);
    let hash = crc32c(Buffer.from(bucketNames.key));
    let count = 0;
    for await (const rows of this.#buckets.leaves(bucketNames.key)) {
      const records: PositionedRecord[] = [];
      for (const row of rows) {
        const mark = this.#marks[count++] ?? noRecord;
        const { revision, sub, kv, isDeletion } = decodeRow(file, row);
        // etcd's rule (mvcc/hash.go): up to the compaction it takes only the newest versions, unless there are none.
        const isSkipped =
          revision <= this.#compactedRevision &&
          (isDeletion || (mark & marks.compacted) !== 0 || (hasLiveRow && (mark & marks.past) !== 0));
        if (!isSkipped) hash = crc32c(row.value, crc32c(row.key, hash));
        if ((mark & noRecord) !== 0) continue;
        records.push({
          position: positions.next(revision, sub),
          header: encodeHeader(kv, kv.key),
          value: kv.value,
        });
      }
      yield records;
      progress(count / Math.max(this.#marks.length, 1));
    }
    await file.expectUnchanged();
    this.#hashKv = hash;
  }
}

/** Gives out the positions of records. Watchers need them without gaps from the compacted revision on. */
class Positions {
  readonly #compactedRevision: number;
  #last: RowPosition = beforeFirstRow;

  constructor(compactedRevision: number) {
    this.#compactedRevision = compactedRevision;
  }

  next(revision: number, sub: number): number {
    const last = this.#last;
    const mayHaveGap = revision <= this.#compactedRevision && last.revision < this.#compactedRevision;
    const position = mayHaveGap ? positionOfRow(last, revision, sub) : last.position + 1;
    this.#last = { revision, sub, position };
    return position;
  }
}

class Survey {
  /** By the number of the row, as are the next three. */
  readonly marks: number[] = [];
  readonly #revisions: number[] = [];
  readonly #subs: number[] = [];
  readonly #sizes: number[] = [];
  readonly #file: BboltFile;
  readonly #compactedRevision: number;
  readonly #hasLease: (id: bigint) => boolean;
  readonly #keys = new KeyTable();
  /** For each key of the table, the number of its last row. */
  readonly #lastRows: number[] = [];
  readonly #figures: HistoryFigures = {
    revision: 1,
    keys: 0,
    leaselessKeys: 0,
    records: 0,
    dataBytes: 0,
    largestKeyBytes: 0,
    largestValueBytes: 0,
    repeatingRevision: 0,
    incompleteRevision: 0,
    nextPosition: 1,
  };

  constructor(file: BboltFile, compactedRevision: number, hasLease: (id: bigint) => boolean) {
    this.#file = file;
    this.#compactedRevision = compactedRevision;
    this.#hasLease = hasLease;
    this.#figures.revision = Math.max(1, compactedRevision);
  }

  add(row: BboltRow): void {
    const { revision, sub, kv, isDeletion } = decodeRow(this.#file, row);
    const figures = this.#figures;
    this.#noteOrder(revision, sub);
    let mark = 0;
    if (isDeletion) mark |= marks.past | (revision < this.#compactedRevision ? marks.compacted : 0);
    if (kv.key.length === 0) mark |= marks.keyless;
    if (kv.lease !== 0n && !this.#hasLease(kv.lease)) mark |= marks.leaseless;
    const found = this.#keys.find(kv.key);
    if (found !== noRow) this.#replace(this.#lastRows[found] as number, revision);
    this.#lastRows[found === noRow ? this.#keys.add(toKey(kv.key)) : found] = this.marks.length;
    this.marks.push(mark);
    this.#revisions.push(revision);
    this.#subs.push(sub);
    this.#sizes.push(kv.key.length + kv.value.length);
    figures.largestKeyBytes = Math.max(figures.largestKeyBytes, kv.key.length);
    figures.largestValueBytes = Math.max(figures.largestValueBytes, kv.value.length);
  }

  finish(): HistoryFigures {
    const figures = this.#figures;
    const positions = new Positions(this.#compactedRevision);
    this.marks.forEach((mark, at) => {
      if ((mark & noRecord) !== 0) return;
      const [revision, size] = [this.#revisions[at] as number, this.#sizes[at] as number];
      if (size > recordMaxBytes) {
        const found = `revision ${revision} has a key and value of ${size} bytes, and the limit is 16 MiB`;
        throw unfitEtcdFile(this.#file.path, found, 'Delete the key in etcd, and compact its history');
      }
      figures.records += 1;
      figures.dataBytes += size;
      figures.nextPosition = positions.next(revision, this.#subs[at] as number) + 1;
      if ((mark & marks.past) !== 0) return;
      figures.keys += 1;
      if ((mark & marks.leaseless) !== 0) figures.leaselessKeys += 1;
    });
    if (figures.nextPosition > numberMax) throw this.#file.damaged('its revisions have too many changes');
    return figures;
  }

  #noteOrder(revision: number, sub: number): void {
    const figures = this.#figures;
    const isSameRevision = revision === this.#revisions.at(-1);
    const expectedSub = isSameRevision ? (this.#subs.at(-1) as number) + 1 : 0;
    if (sub < expectedSub) throw this.#file.damaged(`revision ${revision} has two rows in one position`);
    if (revision > figures.revision + 1) figures.incompleteRevision ||= figures.revision + 1;
    if (revision > this.#compactedRevision && sub !== expectedSub) figures.incompleteRevision ||= revision;
    figures.revision = Math.max(figures.revision, revision);
  }

  /** Marks a row whose key has changed again at `revision`. */
  #replace(row: number, revision: number): void {
    let mark = (this.marks[row] as number) | marks.past;
    if (revision <= this.#compactedRevision) {
      mark |= marks.compacted;
    } else if (revision === this.#revisions[row]) {
      mark |= marks.repeated;
      this.#figures.repeatingRevision ||= revision;
    }
    this.marks[row] = mark;
  }
}

/** The revision at the start of a revision key. Throws a StorageError. */
export function readRevision(file: BboltFile, key: Buffer): number {
  if (key.length < revisionKey.bytes || key[revisionKey.separatorAt] !== revisionKey.separator) {
    throw file.damaged('it has a revision of an invalid form');
  }
  const revision = readNumber(key, 0);
  if (revision <= numberMax) return revision;
  const found = `it has revision ${key.readBigUInt64BE(0)}, and the limit is ${numberMax}`;
  throw unfitEtcdFile(
    file.path,
    found,
    'Copy the keys with "etcdctl make-mirror", which gives them new revisions',
  );
}

function readNumber(bytes: Buffer, at: number): number {
  return bytes.readUInt32BE(at) * 0x1_0000_0000 + bytes.readUInt32BE(at + 4);
}

type DecodedRow = {
  readonly revision: number;
  readonly sub: number;
  readonly kv: KeyValue;
  readonly isDeletion: boolean;
};

function decodeRow(file: BboltFile, { key, value }: BboltRow): DecodedRow {
  const revision = readRevision(file, key);
  const sub = readNumber(key, revisionKey.positionAt);
  const isDeletion = key[revisionKey.bytes] === revisionKey.deletionMark;
  let kv: KeyValue;
  try {
    kv = KeyValue.decode(value);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    throw file.damaged(`a row of revision ${revision} cannot be decoded (${error.message})`, error);
  }
  const isValidValue = isDeletion
    ? kv.key.length > 0
    : value.length === 0 ||
      (kv.key.length > 0 &&
        kv.modRevision === revision &&
        kv.version > 0 &&
        kv.createRevision > 0 &&
        kv.createRevision <= revision);
  if (
    !isValidValue ||
    revision === 0 ||
    sub > numberMax ||
    key.length !== revisionKey.bytes + Number(isDeletion)
  ) {
    throw file.damaged(`a row of revision ${revision} is invalid`);
  }
  if (isDeletion) kv = KeyValue.create({ key: kv.key, modRevision: revision });
  return { revision, sub, kv, isDeletion };
}
