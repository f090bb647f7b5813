import { createCipheriv, createDecipheriv, createHash, hkdfSync, randomBytes } from 'node:crypto';
import { promisify } from 'node:util';
import { brotliCompress, brotliDecompress, constants, crc32 } from 'node:zlib';
import { isBytes } from '@quorate/protocol/realms';
import { BackupError, damagedObject } from '../format/backup-error.ts';
import type { ObjectContent } from '../format/bucket.ts';
import type { Sealer } from '../format/sealer.ts';

const magic = 'quorateb';
const formatVersion = 1;
const headerBytes = 60;
const tagBytes = 16;
/** The most content of a frame. Its encryption blocks the event loop for less than a millisecond. */
const frameBytes = 256 * 1024;
/** Brotli adds a few bytes to what it cannot compress. */
const payloadMaxBytes = frameBytes + 1024;
const lastFlag = 0x8000_0000;

/** Makes and checks the frames of one object. `prefix` is the frame's first field. */
type FrameGuard = {
  protect(number: number, prefix: Buffer, payload: Buffer): readonly Buffer[];
  /** Returns null if the frame is not what was written. */
  check(number: number, prefix: Buffer, payload: Buffer, tag: Buffer): Buffer | null;
};

/** The envelope of the backup's FORMAT.md. `key` is from `parseBackupKey`. Compression runs on other threads. */
export function createSealer(key: Uint8Array | null): Sealer {
  return {
    hasKey: key !== null,
    seal: (name, content) => seal(key, name, content),
    open: (name, bytes) => open(key, name, bytes),
    isEncrypted,
  };
}

async function isEncrypted(name: string, sealed: ObjectContent): Promise<boolean> {
  const input = new ByteQueue(sealed);
  try {
    return (await readHeader(input, name)).readUInt32LE(12) !== 0;
  } finally {
    await input.close();
  }
}

async function* seal(key: Uint8Array | null, name: string, content: ObjectContent): AsyncGenerator<Buffer> {
  const header = Buffer.alloc(headerBytes);
  header.write(magic, 'latin1');
  header.writeUInt32LE(formatVersion, 8);
  if (key !== null) {
    header.writeUInt32LE(1, 12);
    keyIdOf(key).copy(header, 16);
    randomBytes(32).copy(header, 24);
  }
  header.writeUInt32LE(crc32(header.subarray(0, -4)), headerBytes - 4);
  const guard = guardOf(key, header, name);
  const input = new ByteQueue(content);
  try {
    for (let number = 0, isLast = false; !isLast; number++) {
      const plain = await input.take(frameBytes);
      isLast = plain.length < frameBytes;
      const params = { [constants.BROTLI_PARAM_QUALITY]: 1, [constants.BROTLI_PARAM_LGWIN]: 18 };
      const chunkSize = plain.length + 1024;
      const payload = await promisify(brotliCompress)(plain, { params, chunkSize });
      const prefix = Buffer.alloc(4);
      prefix.writeUInt32LE(payload.length + (isLast ? lastFlag : 0));
      const frame = [prefix, ...guard.protect(number, prefix, payload)];
      yield Buffer.concat(number === 0 ? [header, ...frame] : frame);
    }
  } finally {
    await input.close();
  }
}

async function* open(key: Uint8Array | null, name: string, sealed: ObjectContent): AsyncGenerator<Buffer> {
  const input = new ByteQueue(sealed);
  const take = async (length: number): Promise<Buffer> => takeWhole(input, length, name);
  try {
    const header = await readHeader(input, name);
    checkKey(key, header, name);
    const guard = guardOf(key, header, name);
    for (let number = 0, isLast = false; !isLast; number++) {
      const cause = number === 0 ? 'altered or renamed' : 'altered';
      const altered = `the part at offset ${input.takenBytes} fails its check, so it was ${cause}`;
      const prefix = await take(4);
      isLast = prefix.readUInt32LE() >= lastFlag;
      const length = prefix.readUInt32LE() % lastFlag;
      if (length > payloadMaxBytes) throw damagedObject(name, altered);
      const payload = guard.check(number, prefix, await take(length), await take(tagBytes));
      if (payload === null) throw damagedObject(name, altered);
      if (isLast && (await input.take(1)).length > 0) throw damagedObject(name, 'it has bytes after its end');
      yield await decompress(payload, name);
    }
  } finally {
    await input.close();
  }
}

async function decompress(payload: Buffer, name: string): Promise<Buffer> {
  try {
    return await promisify(brotliDecompress)(payload, { maxOutputLength: frameBytes, chunkSize: 64 * 1024 });
  } catch (error) {
    throw damagedObject(name, `it cannot be decompressed (${String(error)})`);
  }
}

async function takeWhole(input: ByteQueue, length: number, name: string): Promise<Buffer> {
  const bytes = await input.take(length);
  if (bytes.length < length) throw damagedObject(name, `it is cut off after ${input.takenBytes} bytes`);
  return bytes;
}

async function readHeader(input: ByteQueue, name: string): Promise<Buffer> {
  const header = await takeWhole(input, headerBytes, name);
  if (header.toString('latin1', 0, 8) !== magic) throw damagedObject(name, 'it does not start like a backup');
  if (crc32(header.subarray(0, -4)) !== header.readUInt32LE(headerBytes - 4)) {
    throw damagedObject(name, 'its header does not match its CRC');
  }
  const version = header.readUInt32LE(8);
  if (version > formatVersion) {
    throw new BackupError(
      'newer-format',
      `the object ${name} has backup format ${version}, and this release reads up to ${formatVersion}: use the release that wrote it, or a newer one`,
    );
  }
  return header;
}

function checkKey(key: Uint8Array | null, header: Buffer, name: string): void {
  const refuse = (problem: string): BackupError => new BackupError('key', `the object ${name} ${problem}`);
  const id = header.toString('hex', 16, 24);
  if (header.readUInt32LE(12) === 0) {
    if (key === null) return;
    throw refuse(
      'is not encrypted, so the key cannot show who wrote it. If the cluster had no key then, leave out the key file',
    );
  }
  if (key === null) throw refuse(`is encrypted with the key ${id}: give the key file that the cluster had`);
  const given = keyIdOf(key).toString('hex');
  if (given !== id) {
    throw refuse(
      `is encrypted with the key ${id}, not with ${given}: give the key file that the cluster had`,
    );
  }
}

/** Tells keys apart, and does not reveal them. */
export function keyIdOf(key: Uint8Array): Buffer {
  return Buffer.from(hkdfSync('sha256', key, '', 'quorate backup key id', 8));
}

function guardOf(key: Uint8Array | null, header: Buffer, name: string): FrameGuard {
  const context = Buffer.concat([header, Buffer.from(name)]);
  const nonceOf = (number: number): Buffer => {
    const nonce = Buffer.alloc(12);
    nonce.writeUInt32LE(number);
    return nonce;
  };
  if (key === null) {
    const tagOf = (number: number, prefix: Buffer, payload: Buffer): Buffer => {
      const hash = createHash('sha256').update(context).update(nonceOf(number)).update(prefix);
      return hash.update(payload).digest().subarray(0, tagBytes);
    };
    return {
      protect: (number, prefix, payload) => [payload, tagOf(number, prefix, payload)],
      check: (number, prefix, payload, tag) => (tagOf(number, prefix, payload).equals(tag) ? payload : null),
    };
  }
  // The header has a random salt, so no two objects share a key, and the frame's number is a safe nonce.
  const objectKey = Buffer.from(hkdfSync('sha256', key, context, 'quorate backup object', 32));
  return {
    protect(number, prefix, payload) {
      const cipher = createCipheriv('aes-256-gcm', objectKey, nonceOf(number)).setAAD(prefix);
      return [cipher.update(payload), cipher.final(), cipher.getAuthTag()];
    },
    check(number, prefix, payload, tag) {
      const cipher = createDecipheriv('aes-256-gcm', objectKey, nonceOf(number));
      const plain = cipher.setAAD(prefix).setAuthTag(tag).update(payload);
      try {
        cipher.final();
        return plain;
      } catch {
        return null;
      }
    },
  };
}

/** Cuts a stream into pieces of the lengths that are asked for. */
class ByteQueue {
  takenBytes = 0;
  readonly #source: AsyncIterator<Uint8Array> | Iterator<Uint8Array>;
  #rest: Uint8Array = new Uint8Array(0);

  constructor(content: ObjectContent) {
    this.#source = isBytes(content) ? [content].values() : content[Symbol.asyncIterator]();
  }

  /** Returns fewer bytes only at the end. */
  async take(length: number): Promise<Buffer> {
    const bytes = Buffer.allocUnsafe(length);
    let filled = 0;
    while (filled < length) {
      if (this.#rest.length === 0) {
        const next = await this.#source.next();
        if (next.done === true) break;
        this.#rest = next.value;
      }
      const piece = this.#rest.subarray(0, length - filled);
      bytes.set(piece, filled);
      filled += piece.length;
      this.#rest = this.#rest.subarray(piece.length);
    }
    this.takenBytes += filled;
    return bytes.subarray(0, filled);
  }

  async close(): Promise<void> {
    await this.#source.return?.();
  }
}
