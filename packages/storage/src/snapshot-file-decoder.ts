import assert from 'node:assert/strict';
import { createHash, type Hash } from 'node:crypto';
import { crc32 } from 'node:zlib';
import {
  blockContentMaxBytes,
  blockPrefixBytes,
  decodeFooter,
  decodeHeader,
  footerBytes,
  headerMaxBytes,
  headerPrefixBytes,
  headerCrc,
  snapshotFormatVersion,
  snapshotMagic,
  type SnapshotFooter,
  type SnapshotHeader,
} from './snapshot-format.ts';
import { StorageError } from './storage-error.ts';

/**
 * Decodes and checks a snapshot file that arrives in pieces of any size. It returns content only after checking its
 * CRC. At the end it checks the digest of the whole file.
 */
export class SnapshotFileDecoder {
  /** The name of the file in errors. */
  readonly #name: string;
  readonly #hash: Hash = createHash('sha256');
  #header: SnapshotHeader | null = null;
  #footer: SnapshotFooter | null = null;
  #headerCrc = 0;
  #crc = 0;
  #blocks = 0;
  #contentBytes = 0;
  #verifiedBytes = 0;
  /** Bytes of an incomplete part, after the verified ones. */
  #rest: Uint8Array = new Uint8Array(0);

  constructor(name: string) {
    this.#name = name;
  }

  /** The header; null until it is complete. */
  get header(): SnapshotHeader | null {
    return this.#header;
  }

  /** The footer; null until the whole file has arrived and its digest is right. */
  get footer(): SnapshotFooter | null {
    return this.#footer;
  }

  /** The number of bytes in complete and valid parts of the file. */
  get verifiedBytes(): number {
    return this.#verifiedBytes;
  }

  /**
   * Decodes the next bytes, and returns the content of the blocks that they complete, if possible as views of `bytes`.
   * Throws a StorageError `damaged` or `newer-format`. After `dropRest` the bytes from `verifiedBytes` on may be given
   * again.
   */
  push(bytes: Uint8Array): readonly Uint8Array[] {
    const contents: Uint8Array[] = [];
    for (let at = 0; at < bytes.length; ) {
      const isBegun = this.#rest.length > 0;
      // Copy only a part that began in earlier bytes. Decode all others in place.
      const end = isBegun ? at + this.#lengthOf(this.#rest) - this.#rest.length : bytes.length;
      const input = isBegun ? Buffer.concat([this.#rest, bytes.subarray(at, end)]) : bytes.subarray(at);
      const length = this.#take(input, contents);
      this.#verifiedBytes += length;
      at = isBegun || length === 0 ? Math.min(end, bytes.length) : at + length;
      // Copy the rest, because the caller may reuse its buffer.
      this.#rest = length === 0 ? new Uint8Array(input) : new Uint8Array(0);
    }
    return contents;
  }

  /** Forgets the bytes after the verified ones. */
  dropRest(): void {
    this.#rest = new Uint8Array(0);
  }

  /** Call this after the last bytes. Throws a StorageError `damaged` if some are missing. */
  expectEnd(): void {
    if (this.#footer === null)
      throw this.#damaged(this.#verifiedBytes + this.#rest.length, 'it ends too early');
  }

  /**
   * The length of the header, block or footer at the start of `bytes`. If `bytes` is too short to tell, returns the
   * length of the prefix that is needed.
   */
  #lengthOf(bytes: Uint8Array): number {
    if (this.#header === null) return this.#headerLengthOf(bytes);
    if (bytes.length < blockPrefixBytes) return blockPrefixBytes;
    const contentLength = viewOf(bytes).getUint32(4, true);
    if (contentLength > blockContentMaxBytes) throw this.#mismatch('a block');
    return contentLength === 0 ? footerBytes : blockPrefixBytes + contentLength;
  }

  #headerLengthOf(bytes: Uint8Array): number {
    if (bytes.length < headerPrefixBytes) return headerPrefixBytes;
    const view = viewOf(bytes);
    if (Buffer.from(bytes.subarray(0, 8)).toString('latin1') !== snapshotMagic) {
      throw this.#damaged(0, 'it does not start like a snapshot');
    }
    // Check the version before the CRC, because a newer format may have another header.
    const version = view.getUint32(8, true);
    if (version > snapshotFormatVersion && version < 0x1_0000) throw this.#newerFormat(version);
    const length = headerPrefixBytes + view.getUint32(12, true) + 4;
    if (version !== snapshotFormatVersion || length > headerMaxBytes) throw this.#mismatch('the header');
    return length;
  }

  /** Decodes the part at the start of `bytes`. Returns its length, or 0 if it is not complete. */
  #take(bytes: Uint8Array, contents: Uint8Array[]): number {
    if (this.#footer !== null) throw this.#damaged(this.#verifiedBytes, 'there are bytes behind its end');
    const length = this.#lengthOf(bytes);
    if (bytes.length < length) return 0;
    const whole = bytes.subarray(0, length);
    if (this.#header === null) this.#takeHeader(whole);
    else if (viewOf(whole).getUint32(4, true) === 0) this.#takeFooter(whole);
    else contents.push(this.#takeBlock(whole));
    return length;
  }

  #takeHeader(header: Uint8Array): void {
    this.#headerCrc = headerCrc(header);
    if (crc32(header.subarray(0, -4)) !== this.#headerCrc) throw this.#mismatch('the header');
    this.#header = this.#checked(() => decodeHeader(header));
    this.#crc = this.#headerCrc;
    this.#hash.update(header);
  }

  /** Checks a block and returns its content. */
  #takeBlock(block: Uint8Array): Uint8Array {
    const crc = crc32(block.subarray(4), this.#crc);
    if (crc !== viewOf(block).getUint32(0, true)) throw this.#mismatch('a block');
    const content = block.subarray(blockPrefixBytes);
    this.#crc = crc;
    this.#blocks += 1;
    this.#contentBytes += content.length;
    this.#hash.update(block);
    return content;
  }

  #takeFooter(bytes: Uint8Array): void {
    const footer = this.#checked(() => decodeFooter(bytes, this.#headerCrc));
    if (footer === null) throw this.#mismatch('the footer');
    if (footer.blocks !== this.#blocks || footer.contentBytes !== this.#contentBytes) {
      throw this.#damaged(this.#verifiedBytes, 'it does not hold as much as its footer says');
    }
    if (footer.digest !== this.#hash.copy().digest('hex')) {
      throw this.#damaged(this.#verifiedBytes, 'its content does not match the digest in its footer');
    }
    this.#footer = footer;
  }

  #checked<Result>(decode: () => Result): Result {
    try {
      return decode();
    } catch (error) {
      assert(error instanceof RangeError, 'decoding fails with a RangeError');
      throw this.#damaged(this.#verifiedBytes, error.message);
    }
  }

  #mismatch(part: string): StorageError {
    return this.#damaged(this.#verifiedBytes, `${part} does not match its CRC`);
  }

  #damaged(offset: number, found: string): StorageError {
    return damagedSnapshot(this.#name, offset, found);
  }

  #newerFormat(version: number): StorageError {
    return new StorageError(
      'newer-format',
      `${this.#name} has snapshot format ${version}, and this version of Quorate reads up to ${snapshotFormatVersion}: use the version that wrote it, or a newer one`,
      { file: this.#name },
    );
  }
}

function viewOf(bytes: Uint8Array): DataView {
  return new DataView(bytes.buffer, bytes.byteOffset, bytes.byteLength);
}

/** Creates the error for a damaged snapshot, which another member or another backup can replace. */
export function damagedSnapshot(file: string, offset: number, found: string): StorageError {
  return new StorageError(
    'damaged',
    `damaged snapshot: ${file} at offset ${offset}: ${found}. Nothing was taken from it. Use another snapshot, or let the member fetch one from the others`,
    { file, offset, reason: found },
  );
}
