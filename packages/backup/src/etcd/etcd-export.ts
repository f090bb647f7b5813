import assert from 'node:assert/strict';
import {
  AuthTable,
  decodeHeader,
  decodeState,
  type Fact,
  type Lease,
  LeaseTable,
  type PositionedRecord,
  SnapshotDecoder,
} from '@quorate/kv';
import { BinaryWriter, isOwnershipLease, KeyValue } from '@quorate/protocol';
import { passedOn } from '@quorate/storage';
import { BboltWriter } from './bbolt-writer.ts';
import { bucketNames, metaKeys, revisionKey } from './etcd-layout.ts';
import { refuseLockout, usersWithLostPassword, writeAuth } from './exported-users.ts';
import { beforeFirstRow, type RowPosition, subOfRecord } from './row-position.ts';

export type ExportOptions = {
  /** etcd starts with authentication off, and with all users and roles. Default false. */
  readonly disableAuth?: boolean;
  /** The page size of the database. Default 4,096. */
  readonly pageBytes?: number;
  /** The present time in milliseconds since 1970, from which the TTLs of keys count. Default: that of their last checkpoints. */
  readonly dateMs?: number;
};

/** What an export has written, and what it has left out. */
export type ExportReport = {
  readonly revision: number;
  readonly compactedRevision: number;
  /** Whether etcd could keep the revision only by a compaction that the source has not had. */
  readonly isNewlyCompacted: boolean;
  readonly leases: number;
  readonly users: number;
  readonly roles: number;
  /** Whether etcd will demand logins. */
  readonly isAuthEnabled: boolean;
  /** The users who need a new password in etcd. */
  readonly lostPasswords: readonly string[];
  readonly leftOut: {
    readonly clientSessions: number;
    readonly hasAlarms: boolean;
    readonly hasQuotas: boolean;
  };
};

/** The most rows of leases, users or roles in one step. */
const stepRows = 512;

/** `head` has the first pages of the database, which depend on all others. */
type ExportResult = { readonly head: Uint8Array; readonly report: ExportReport };

/** Turns the content of one snapshot into etcd's database. The same content and options give the same bytes. */
export class EtcdExport {
  readonly #writer: BboltWriter;
  readonly #disableAuth: boolean;
  readonly #dateMs: number;
  #result: ExportResult | null = null;

  constructor({ disableAuth = false, pageBytes, dateMs = 0 }: ExportOptions = {}) {
    this.#writer = new BboltWriter(pageBytes);
    this.#disableAuth = disableAuth;
    this.#dateMs = dateMs;
  }

  get headBytes(): number {
    return this.#writer.headBytes;
  }

  /** Known when `pages` has ended. */
  get result(): ExportResult {
    assert(this.#result !== null, 'the export is complete');
    return this.#result;
  }

  /**
   * The pages after the head. Each step is short, and may yield no bytes. Rejects with a LockoutError before it converts the
   * records, with a SnapshotError, or with an error of `content`.
   */
  async *pages(content: AsyncIterable<Uint8Array>): AsyncGenerator<Uint8Array, void> {
    this.#result = yield* exportPages(content, this.#writer, this.#disableAuth, this.#dateMs);
  }
}

async function* exportPages(
  content: AsyncIterable<Uint8Array>,
  writer: BboltWriter,
  disableAuth: boolean,
  dateMs: number,
): AsyncGenerator<Uint8Array, ExportResult> {
  const decoder = new SnapshotDecoder();
  const metadata = new Metadata();
  let last = beforeFirstRow;
  let table: AuthTable | null = null;
  for await (const chunk of content) {
    const part = decoder.decode(chunk);
    if (part.kind === 'facts') metadata.add(part.facts);
    else if (part.kind !== 'start') table ??= metadata.authTable(disableAuth);
    if (part.kind === 'records') for (const record of part.records) last = putRecord(writer, record, last);
    passedOn(3 * chunk.length); // Also the rows and the pages.
    yield writer.take();
  }
  decoder.expectEnd();
  writer.endBucket(bucketNames.key);
  table ??= metadata.authTable(disableAuth);
  const report = metadata.report(table, last.revision, disableAuth);
  let rows = 0;
  for (const steps of [
    writeLeases(writer, metadata.leases, dateMs),
    writeAuth(writer, table, report.isAuthEnabled),
  ]) {
    while (steps.next().done !== true) {
      rows += 1;
      if (rows % stepRows === 0 || writer.readyBytes > 64 * 1024) yield writer.take();
    }
  }
  writeMeta(writer, report.compactedRevision);
  const { alarm, cluster, members, removedMembers } = bucketNames;
  for (const name of [alarm, cluster, members, removedMembers]) writer.endBucket(name);
  const head = writer.finish();
  yield writer.take();
  return { head, report };
}

/** The metadata of a snapshot. It only counts the client sessions, which may be large. */
class Metadata {
  readonly leases = new LeaseTable();
  readonly #facts: Fact[] = [];
  #sessions = 0;

  add(facts: readonly Fact[]): void {
    this.leases.restore(facts);
    for (const { name, content } of facts) {
      if (name.startsWith('session/')) this.#sessions += 1;
      // Copy the content, because the chunk's memory may be reused.
      else if (!name.startsWith('lease/')) this.#facts.push({ name, content: new Uint8Array(content) });
    }
  }

  authTable(disableAuth: boolean): AuthTable {
    const table = new AuthTable();
    table.restore(this.#facts);
    if (table.isEnabled && !disableAuth) refuseLockout(table);
    return table;
  }

  report(table: AuthTable, lastRowRevision: number, disableAuth: boolean): ExportReport {
    const { revision, compactedRevision } = decodeState(this.#facts);
    // etcd does not store its revision. It takes the greatest of these three.
    const isNewlyCompacted = revision > Math.max(1, lastRowRevision, compactedRevision);
    const hasAlarms = this.#facts.some(({ name, content }) => name === 'alarms' && content.length > 0);
    const hasQuotas = this.#facts.some(({ name }) => name.startsWith('quota/'));
    return {
      revision,
      compactedRevision: isNewlyCompacted ? revision : compactedRevision,
      isNewlyCompacted,
      leases: this.leases.size,
      users: table.users.size,
      roles: table.roles.size,
      isAuthEnabled: table.isEnabled && !disableAuth,
      lostPasswords: usersWithLostPassword(table),
      leftOut: { clientSessions: this.#sessions, hasAlarms, hasQuotas },
    };
  }
}

function putRecord(writer: BboltWriter, record: PositionedRecord, last: RowPosition): RowPosition {
  const { position, header, value } = record;
  const { key: text, modRevision: revision, createRevision, version, lease } = decodeHeader(header);
  const key = header.subarray(header.length - text.length);
  const isDeletion = version === 0;
  const sub = subOfRecord(last, revision, position);
  const row = isDeletion
    ? KeyValue.create({ key })
    : { key, createRevision, modRevision: revision, version, value, lease };
  writer.put(encodeRevision(revision, sub, isDeletion), KeyValue.encode(row).finish());
  return { position, revision, sub };
}

function encodeRevision(revision: number, sub: number, isDeletion: boolean): Uint8Array {
  const bytes = Buffer.allocUnsafe(revisionKey.bytes + (isDeletion ? 1 : 0));
  bytes.writeBigUInt64BE(BigInt(revision));
  bytes[revisionKey.separatorAt] = revisionKey.separator;
  bytes.writeBigUInt64BE(BigInt(sub), revisionKey.positionAt);
  if (isDeletion) bytes[revisionKey.bytes] = revisionKey.deletionMark;
  return bytes;
}

/** Yields after each row. */
function* writeLeases(writer: BboltWriter, leases: LeaseTable, dateMs: number): Generator<void, void> {
  const ids = new BigUint64Array(leases.size);
  let count = 0;
  for (const { id } of leases.all()) {
    ids[count] = id;
    count += 1;
    yield;
  }
  for (const unsigned of ids.toSorted()) {
    const id = BigInt.asIntN(64, unsigned);
    const key = Buffer.allocUnsafe(8);
    key.writeBigInt64BE(id);
    const lease = leases.get(id);
    assert(lease !== undefined, 'the leases do not change during an export');
    yield writer.put(key, encodeLease(lease, dateMs));
  }
  writer.endBucket(bucketNames.lease);
}

/**
 * `leasepb.Lease`. Only the TTL of keys gets a remaining time, and a granted lease begins its TTL anew. etcd clears that field
 * only if lease checkpoints are on: otherwise every renewal would give the lease no more than what was left.
 */
function encodeLease({ id, ttlSeconds, remainingMs, endDateMs }: Lease, dateMs: number): Uint8Array {
  const idField = 1 << 3;
  const ttlField = 2 << 3;
  const remainingField = 3 << 3;
  const row = new BinaryWriter().uint32(idField).int64(id).uint32(ttlField).int64(ttlSeconds);
  if (endDateMs === undefined || isOwnershipLease(id)) return row.finish();
  // A slow clock gives no more than the last checkpoint has left. To etcd, 0 would mean the whole TTL.
  const remainingSeconds = Math.max(1, Math.ceil(Math.min(remainingMs, endDateMs - dateMs) / 1000));
  return row.uint32(remainingField).int64(remainingSeconds).finish();
}

/** It has no storage version, because an etcd that does not know the version would not start. The restore adds the rest. */
function writeMeta(writer: BboltWriter, compactedRevision: number): void {
  if (compactedRevision > 0) {
    for (const key of [metaKeys.finishedCompaction, metaKeys.scheduledCompaction]) {
      writer.put(Buffer.from(key), encodeRevision(compactedRevision, 0, false));
    }
  }
  writer.endBucket(bucketNames.meta);
}
