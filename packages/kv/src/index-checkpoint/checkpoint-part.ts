import { crc32 } from 'node:zlib';
import type { IndexLoader } from '../index/index-loader.ts';
import { type KeyHistory, versionBytes } from '../index/key-history.ts';
import { type Key, toKey } from '../key-range.ts';
import type { LeaseTable } from '../leases/lease-table.ts';

const crcBytes = 4;
/** The length of the key, the number of versions, and the lease. */
const entryBytes = 4 + 4 + 8;

/** A part with its checksum, which is chained over all earlier parts. */
export type CheckpointPart = { readonly bytes: Uint8Array; readonly crc: number };

/** Writes the entries of a part (DESIGN.md has the layout). An entry has some versions of a key, oldest first. */
export class PartWriter {
  /** What the part has so far. */
  entries = 0;
  versions = 0;
  keyBytes = 0;
  /** The revision of its last version. */
  lastRevision = 0;
  readonly #endPosition: number;
  readonly #versionsMax: number;
  #bytes: Buffer;
  #view: DataView;
  #length = crcBytes;

  /** The part takes at most `versionsMax` versions, and only those with records before `endPosition`. */
  constructor(endPosition: number, versionsMax: number) {
    this.#endPosition = endPosition;
    this.#versionsMax = versionsMax;
    this.#bytes = Buffer.allocUnsafeSlow(2 * versionsMax * versionBytes);
    this.#view = new DataView(this.#bytes.buffer);
  }

  get isFull(): boolean {
    return this.versions === this.#versionsMax;
  }

  /** Adds the versions of a key after a revision, as far as there is room. `lease` is that of the key, or 0. */
  add(key: Key, lease: bigint, history: KeyHistory, revision: number): void {
    const room = this.#versionsMax - this.versions;
    const at = this.#length;
    this.#reserve(at + entryBytes + room * versionBytes + key.length);
    const view = this.#view;
    const count = history.copyVersions(revision, this.#endPosition, room, view, at + entryBytes);
    if (count === 0) return;
    view.setUint32(at, key.length, true);
    view.setUint32(at + 4, count, true);
    view.setBigInt64(at + 8, lease, true);
    const keyAt = at + entryBytes + count * versionBytes;
    this.#length = keyAt + this.#bytes.write(key, keyAt, 'latin1');
    this.lastRevision = view.getFloat64(keyAt - versionBytes, true);
    this.entries += 1;
    this.versions += count;
    this.keyBytes += key.length;
  }

  /** `previousCrc` is that of the part before, or 0. */
  finish(previousCrc: number): CheckpointPart {
    const bytes = this.#bytes.subarray(0, this.#length);
    const crc = crc32(bytes.subarray(crcBytes), previousCrc);
    this.#view.setUint32(0, crc, true);
    return { bytes, crc };
  }

  #reserve(length: number): void {
    if (length <= this.#bytes.length) return;
    const larger = Buffer.allocUnsafeSlow(2 * length);
    this.#bytes.copy(larger, 0, 0, this.#length);
    this.#bytes = larger;
    this.#view = new DataView(larger.buffer);
  }
}

/** Returns the checksum of a part, or null if the part is damaged or does not follow `previousCrc`. */
export function checkPart(part: Uint8Array, previousCrc: number): number | null {
  if (part.length < crcBytes) return null;
  const crc = crc32(part.subarray(crcBytes), previousCrc);
  return new DataView(part.buffer, part.byteOffset).getUint32(0, true) === crc ? crc : null;
}

/** Gives the entries of a part that `checkPart` has accepted to `loader`, and attaches the keys to their leases. */
export function decodePart(part: Uint8Array, loader: IndexLoader, leases: LeaseTable): void {
  const view = new DataView(part.buffer, part.byteOffset, part.length);
  const bytes = Buffer.from(part.buffer, part.byteOffset, part.length);
  loader.reserve(part.length);
  for (let start = crcBytes; start < part.length; ) {
    const keyAt = start + entryBytes + view.getUint32(start + 4, true) * versionBytes;
    const end = keyAt + view.getUint32(start, true);
    // Only the first entry of a part can continue the history of a key.
    if (start === crcBytes && loader.isLastKey(bytes.subarray(keyAt, end))) loader.continueKey();
    else loader.addKey(view, keyAt, end);
    loader.addVersions(view, start + entryBytes, keyAt);
    // Most keys have no lease, and need neither a string nor a bigint.
    const hasLease = (view.getInt32(start + 8) | view.getInt32(start + 12)) !== 0;
    if (hasLease) leases.attach(toKey(bytes, keyAt, end), view.getBigInt64(start + 8, true));
    start = end;
  }
}
