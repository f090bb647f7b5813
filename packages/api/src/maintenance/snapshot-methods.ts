import { createHash } from 'node:crypto';
import { maintenanceService, type SnapshotResponse } from '@quorate/protocol';
import type { Clock, Timer } from '@quorate/replica';
import { type BackupEncoding, openBackup } from './backup-stream.ts';
import { readAhead, type ScratchDirectory } from './read-ahead.ts';
import { serverStream, type MemberParts, type Method } from '../method.ts';
import { administers, rootWithoutLeader } from '../rules.ts';
import { ApiError } from '../errors/api-error.ts';
import { FairPool } from '../calls/fair-pool.ts';
import { etcdVersion } from '../etcd-version.ts';
import { headerAt, type Member } from '../member.ts';
import type { StreamContext } from '../calls/stream-context.ts';

/**
 * The maximum number of concurrent snapshots, for all clients together. Each snapshot costs time, and keeps the engine
 * from freeing space.
 */
const snapshotsMax = 8;
const tooManySnapshots = `quorate: too many backups at a time: a member sends at most ${snapshotsMax}, up to ${snapshotsMax / 2} to one address, and 1 over one connection`;
/**
 * The longest time in milliseconds that a client may stall the stream, because an open snapshot keeps the engine from
 * freeing space. Each byte that the client reads earns some time back, so the client must read 64 KiB a second on
 * average.
 */
const stallMaxMs = 60_000;
const addedMsPerByte = 1_000 / (64 * 1024);
/**
 * The engine's files grow with every write while a snapshot is open. So the rest of the snapshot is spilled to a file
 * once it has been open for `readAheadAfterMs`, and the store has meanwhile written `readAheadWrittenPart` of its size.
 */
const readAheadAfterMs = 2_000;
const readAheadWrittenPart = 1 / 8;
/** etcd's clients check that a complete stream is a multiple of this size plus a checksum. */
const alignmentBytes = 512;
const paddingLengthBytes = 2;

export type SnapshotOptions = {
  /**
   * Encodes the database file that etcd's clients get, whose size is a multiple of 512 bytes. Default: they get
   * Quorate's format, as Quorate's own clients always do.
   */
  readonly etcdDatabase?: BackupEncoding | undefined;
  /** Where the snapshots of slow clients are spilled. Default: a snapshot is read from the engine until its end. */
  readonly scratch?: ScratchDirectory;
};

/**
 * A call takes a slot of `snapshots` only after it is authorized, so that unauthorized callers cannot block backups.
 */
export type SnapshotParts = MemberParts & SnapshotOptions & { readonly snapshots: FairPool };

export const snapshotPool = (): FairPool => new FairPool({ size: snapshotsMax, connectionParts: 16 });

/**
 * Snapshot: a backup of the member's state as a snapshot file in Quorate's own format (`storage`, FORMAT.md), not as a
 * bbolt file. A trailer for etcd's clients follows: padding to a multiple of 512 bytes, whose last two bytes are its
 * length (little-endian), and the SHA-256 of everything before. With `etcdDatabase`, they get that database and its SHA-256.
 */
export const snapshotMethods: readonly Method<SnapshotParts>[] = [
  serverStream({
    rpc: maintenanceService.methods.snapshot,
    ...administers,
    access: rootWithoutLeader,
    effect: 'discloses',
    learner: 'serves',
    pool: 'streams',
    routes: ['/v3/maintenance/snapshot'],
    handle: async function* ({ member, snapshots, etcdDatabase, scratch }, _request, context) {
      if (!snapshots.take(context.connection))
        throw new ApiError('resource-exhausted', tooManySnapshots, 'none');
      try {
        yield* streamSnapshot(member, context, isOwnClient(context) ? undefined : etcdDatabase, scratch);
      } finally {
        snapshots.giveBack(context.connection);
      }
    },
  }),
];

/** Compares only the first word of the user agent, because a gRPC library may append its own name. */
function isOwnClient(context: StreamContext): boolean {
  return context.metadata('user-agent')?.split(' ')[0] === 'quorate-client';
}

async function* streamSnapshot(
  member: Member,
  context: StreamContext,
  encoding: BackupEncoding | undefined,
  scratch: ScratchDirectory | undefined,
): AsyncGenerator<SnapshotResponse> {
  const estimateBytes = member.store.sizeInUseBytes;
  const backup = openBackup(member, encoding);
  const blobs =
    scratch === undefined
      ? backup.bytes
      : readAhead(backup.bytes, scratch, estimateBytes, watchGrowth(member));
  // An encoding may work for long without sending anything.
  context.signal.addEventListener('abort', backup.close);
  const stallTimer = new StallTimer(member.clock, () => {
    const message = 'quorate: the client takes the snapshot too slowly; 64 KiB a second are needed';
    context.fail(new ApiError('cancelled', message, 'none'));
  });
  const hash = createHash('sha256');
  let sentBytes = 0;
  // etcd sends no header here.
  const header = headerAt(member, backup.revision);
  const response = (blob: Uint8Array, remainingBytes: number): SnapshotResponse => {
    return { header, remainingBytes, blob, version: etcdVersion };
  };
  try {
    for await (const blob of blobs) {
      if (context.signal.aborted) return;
      hash.update(blob);
      sentBytes += blob.length;
      stallTimer.start();
      // The size that is left is an estimate. It must not be 0 before the end.
      yield response(blob, Math.max(1, estimateBytes - sentBytes));
      stallTimer.stop(blob.length);
    }
    if (context.signal.aborted) return;
    if (encoding === undefined) {
      const padding = paddingFor(sentBytes);
      hash.update(padding);
      yield response(padding, 32);
    }
    yield response(hash.digest(), 0);
  } finally {
    stallTimer.stop(0);
    context.signal.removeEventListener('abort', backup.close);
    backup.close();
  }
}

/** Returns a function that tells whether a snapshot opened now should be spilled to a file. See `readAheadAfterMs`. */
function watchGrowth({ clock, store }: Member): () => boolean {
  const fromMs = clock.monotonicMs() + readAheadAfterMs;
  const maxBytes = (store.writtenBytes ?? 0) + store.sizeInUseBytes * readAheadWrittenPart;
  return () => clock.monotonicMs() >= fromMs && (store.writtenBytes ?? 0) > maxBytes;
}

/** The padding has at least two bytes, which hold its length. */
function paddingFor(fileBytes: number): Uint8Array {
  const rest = (fileBytes + paddingLengthBytes) % alignmentBytes;
  const length = paddingLengthBytes + (rest === 0 ? 0 : alignmentBytes - rest);
  const padding = new Uint8Array(length);
  new DataView(padding.buffer).setUint16(length - paddingLengthBytes, length, true);
  return padding;
}

/** Limits the time for which a client may leave the stream waiting. See `stallMaxMs`. */
class StallTimer {
  readonly #clock: Clock;
  readonly #lost: () => void;
  #leftMs = stallMaxMs;
  #stall: { readonly sinceMs: number; readonly timer: Timer } | null = null;

  constructor(clock: Clock, lost: () => void) {
    this.#clock = clock;
    this.#lost = lost;
  }

  start(): void {
    const timer = this.#clock.setTimer(this.#leftMs, this.#lost);
    this.#stall = { sinceMs: this.#clock.monotonicMs(), timer };
  }

  /** Called when the client has taken a message of this size. */
  stop(takenBytes: number): void {
    if (this.#stall === null) return;
    const { sinceMs, timer } = this.#stall;
    timer.cancel();
    this.#stall = null;
    const stalledMs = this.#clock.monotonicMs() - sinceMs;
    const leftMs = Math.max(0, this.#leftMs - stalledMs) + takenBytes * addedMsPerByte;
    this.#leftMs = Math.min(leftMs, stallMaxMs);
  }
}
