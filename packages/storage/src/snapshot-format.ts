import { createHash, type Hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import type { LogIndex, SnapshotDescription, Term } from '@quorate/raft';
import { decodeConfiguration, encodeConfiguration } from './configuration-codec.ts';

/** The header of a snapshot file (FORMAT.md, "Snapshot file"). */
export type SnapshotHeader = {
  /** The cluster that the snapshot belongs to. */
  readonly clusterId: bigint;
  /** The last entry in the snapshot, and the configuration at that entry. */
  readonly description: SnapshotDescription;
};

/** The footer of a snapshot file. */
export type SnapshotFooter = {
  readonly blocks: number;
  /** The number of bytes in all blocks. */
  readonly contentBytes: number;
  /** SHA-256 of everything before the footer, in hexadecimal. */
  readonly digest: string;
};

export const snapshotFormatVersion = 1;

export const snapshotMagic = 'quorates';

/** The magic, the version, and the length of the rest of the header without its CRC. */
export const headerPrefixBytes = 16;

/** The CRC and the length at the start of each block and of the footer. */
export const blockPrefixBytes = 8;

/** The footer starts like a block of length 0. */
export const footerBytes = blockPrefixBytes + 8 + 8 + 32;

/** The largest block. It has room for every record of the state machine, because an entry of the log is smaller. */
export const blockContentMaxBytes = 32 * 1024 * 1024;

/** The largest header. It has room for every configuration. */
export const headerMaxBytes = 16 * 1024 * 1024;

/** Encodes a snapshot file. Concatenate the results of `header`, each `block` and `footer` to get the file. */
export class SnapshotEncoder {
  readonly #header: SnapshotHeader;
  readonly #hash: Hash = createHash('sha256');
  /** The header's CRC seeds the footer's CRC. `#crc` is the CRC of the last part, and seeds that of the next block. */
  #headerCrc = 0;
  #crc = 0;
  #blocks = 0;
  #contentBytes = 0;

  constructor(header: SnapshotHeader) {
    this.#header = header;
  }

  /** Call this first, and once. */
  header(): Uint8Array {
    const bytes = encodeHeader(this.#header);
    this.#headerCrc = headerCrc(bytes);
    this.#crc = this.#headerCrc;
    this.#hash.update(bytes);
    return bytes;
  }

  /** Encodes a block of 1 to `blockContentMaxBytes` bytes. */
  block(content: Uint8Array): Uint8Array {
    if (content.length === 0 || content.length > blockContentMaxBytes) {
      throw new RangeError(`a block of a snapshot cannot have ${content.length} bytes`);
    }
    const bytes = new Uint8Array(blockPrefixBytes + content.length);
    const view = new DataView(bytes.buffer);
    view.setUint32(4, content.length, true);
    bytes.set(content, blockPrefixBytes);
    this.#crc = crc32(bytes.subarray(4), this.#crc);
    view.setUint32(0, this.#crc, true);
    this.#hash.update(bytes);
    this.#blocks += 1;
    this.#contentBytes += content.length;
    return bytes;
  }

  /** The SHA-256 of everything so far, in hexadecimal. Call this before `footer`. */
  digest(): string {
    return this.#hash.copy().digest('hex');
  }

  /** Call this last, and once. */
  footer(): Uint8Array {
    const bytes = new Uint8Array(footerBytes);
    const view = new DataView(bytes.buffer);
    view.setBigUint64(8, BigInt(this.#blocks), true);
    view.setBigUint64(16, BigInt(this.#contentBytes), true);
    bytes.set(this.#hash.digest(), 24);
    view.setUint32(0, crc32(bytes.subarray(4), this.#headerCrc), true);
    return bytes;
  }
}

function encodeHeader({ clusterId, description }: SnapshotHeader): Uint8Array {
  const configuration = encodeConfiguration(description.configuration);
  const length = 24 + configuration.length;
  const bytes = new Uint8Array(headerPrefixBytes + length + 4);
  const view = new DataView(bytes.buffer);
  new TextEncoder().encodeInto(snapshotMagic, bytes);
  view.setUint32(8, snapshotFormatVersion, true);
  view.setUint32(12, length, true);
  view.setBigUint64(16, clusterId, true);
  view.setBigUint64(24, BigInt(description.index), true);
  view.setBigUint64(32, BigInt(description.term), true);
  bytes.set(configuration, 40);
  view.setUint32(bytes.length - 4, crc32(bytes.subarray(0, -4)), true);
  return bytes;
}

/** The CRC at the end of a header. */
export function headerCrc(bytes: Uint8Array): number {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength).getUint32(bytes.length - 4, true);
}

/** Decodes a header whose CRC is right. Throws a RangeError. */
export function decodeHeader(bytes: Uint8Array): SnapshotHeader {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  return {
    clusterId: view.getBigUint64(16, true),
    description: {
      index: readNumber(view, 24) as LogIndex,
      term: readNumber(view, 32) as Term,
      configuration: decodeConfiguration(bytes.subarray(40, -4)),
    },
  };
}

/** Decodes a footer after a header with the CRC `seed`. Returns null if the CRC is wrong. Throws a RangeError. */
export function decodeFooter(bytes: Uint8Array, seed: number): SnapshotFooter | null {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
  if (view.getUint32(4, true) !== 0 || view.getUint32(0, true) !== crc32(bytes.subarray(4), seed))
    return null;
  return {
    blocks: readNumber(view, 8),
    contentBytes: readNumber(view, 16),
    digest: Buffer.from(bytes.subarray(24)).toString('hex'),
  };
}

function readNumber(view: DataView, at: number): number {
  const value = view.getBigUint64(at, true);
  if (value > BigInt(Number.MAX_SAFE_INTEGER)) throw new RangeError('a number exceeds 2^53 - 1');
  return Number(value);
}
