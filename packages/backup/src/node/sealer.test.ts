import assert from 'node:assert/strict';
import { createHash, randomBytes } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { test } from 'node:test';
import { crc32 } from 'node:zlib';
import { parseBackupKey } from './backup-key.ts';
import { createSealer } from './sealer.ts';

const key = createHash('sha256').update('one').digest();
const otherKey = createHash('sha256').update('two').digest();
const frameBytes = 256 * 1024;

const seal = (given: Buffer | null, content: Buffer): Promise<Buffer> =>
  buffer(createSealer(given).seal('a/b', content));
const open = (given: Buffer | null, sealed: Buffer, name = 'a/b'): Promise<Buffer> =>
  buffer(createSealer(given).open(name, Readable.from([sealed.subarray(0, 7), sealed.subarray(7)])));

for (const given of [null, key]) {
  const kind = given === null ? 'a plain' : 'an encrypted';

  test(`${kind} object opens as it was sealed`, async () => {
    for (const length of [0, 1, frameBytes, frameBytes + 1]) {
      const content = randomBytes(length);
      assert.ok(content.equals(await open(given, await seal(given, content))));
    }
    assert.ok((await seal(given, Buffer.alloc(100_000, 'text'))).length < 1_000);
  });

  test(`the header of ${kind} object says so to a reader with any key, unless it is damaged`, async () => {
    const sealed = await seal(given, Buffer.from('content'));
    assert.equal(createSealer(given).hasKey, given !== null);
    for (const sealer of [createSealer(null), createSealer(otherKey)]) {
      const isEncrypted = async (bytes: Buffer) => sealer.isEncrypted('a/b', Readable.from([bytes]));
      assert.equal(await isEncrypted(sealed.subarray(0, 60)), given !== null);
      await assert.rejects(isEncrypted(sealed.subarray(0, 59)), { code: 'damaged' });
      const flipped = Buffer.from(sealed);
      flipped[12] ^= 1;
      await assert.rejects(isEncrypted(flipped), { code: 'damaged' });
    }
  });

  test(`${kind} object that is cut, altered, extended or renamed is damaged`, async () => {
    const sealed = await seal(given, Buffer.from('content'));
    for (let at = 0; at < sealed.length; at++) {
      await assert.rejects(open(given, sealed.subarray(0, at)), /a\/b is damaged: it is cut off/);
      const altered = Buffer.from(sealed);
      altered[at] ^= 0x80;
      await assert.rejects(open(given, altered), { code: 'damaged' });
    }
    await assert.rejects(open(given, Buffer.concat([sealed, Buffer.of(0)])), /bytes after its end/);
    await assert.rejects(open(given, sealed, 'a/c'), /altered or renamed/);
  });

  test(`${kind} object that has lost a whole frame is damaged`, async () => {
    const sealed = await seal(given, Buffer.alloc(frameBytes + 1));
    const second = 60 + 4 + sealed.readUInt32LE(60) + 16;
    await assert.rejects(open(given, sealed.subarray(0, second)), /cut off/);
    const withoutFirst = Buffer.concat([sealed.subarray(0, 60), sealed.subarray(second)]);
    await assert.rejects(open(given, withoutFirst), /altered/);
  });
}

test('a wrong, missing or needless key and a newer format are told from damage', async () => {
  const content = randomBytes(64);
  const [plain, encrypted] = [await seal(null, content), await seal(key, content)];
  assert.ok(plain.includes(content) && !encrypted.includes(content));
  assert.notDeepEqual((await seal(key, content)).subarray(60), encrypted.subarray(60));
  await assert.rejects(open(otherKey, encrypted), { code: 'key', message: /key \w{16}, not with \w{16}/ });
  await assert.rejects(open(null, encrypted), { code: 'key', message: /give the key file/ });
  await assert.rejects(open(key, plain), { code: 'key', message: /is not encrypted/ });
  plain.writeUInt32LE(2, 8);
  plain.writeUInt32LE(crc32(plain.subarray(0, 56)), 56);
  await assert.rejects(open(null, plain), { code: 'newer-format' });
});

test('a key is the same however its file was saved', () => {
  const [hex, base64] = [key.toString('hex'), key.toString('base64')];
  const utf16 = Buffer.from(`\ufeff${hex}\r\n`, 'utf16le');
  for (const content of [
    key,
    hex,
    `\ufeff ${hex.toUpperCase()} \r\n\r\n`,
    `# production\n${hex.slice(0, 60)}\n${hex.slice(60)}\n`,
    `${base64}\n`,
    key.toString('base64url'),
    utf16,
    Buffer.from(utf16).swap16(),
  ]) {
    assert.deepEqual(parseBackupKey(Buffer.from(content), 'k'), { bytes: key, path: 'k', isJoined: false });
  }
});

test('a comment of a key file may have any bytes, and a raw key is never decoded', () => {
  for (const comment of ['# Gr\xf6\xdfe', ' # a\0b']) {
    const content = Buffer.from(`${comment}\n${key.toString('hex')}\n${comment}`, 'latin1');
    assert.deepEqual(parseBackupKey(content, 'k').bytes, key);
  }
  for (const start of ['\xff\xfe', '\xfe\xff', '\xef\xbb\xbf', '\0', '#', '\r\n']) {
    const raw = Buffer.concat([Buffer.from(start, 'latin1'), key], 32);
    assert.deepEqual(parseBackupKey(raw, 'k').bytes, raw);
  }
});

test('lines are joined, and count as several keys only if more than one is a whole key', () => {
  const long = createHash('shake256', { outputLength: 96 }).update('one').digest();
  for (const [length, encoding, width, isJoined] of [
    [64, 'base64', 64, false],
    [64, 'base64', 76, false],
    [96, 'hex', 60, false],
    [64, 'hex', 64, true],
    [96, 'base64', 64, true],
    [72, 'hex', 64, true],
  ] as const) {
    const bytes = long.subarray(0, length);
    const text = bytes.toString(encoding).replaceAll(new RegExp(`.{${width}}`, 'g'), '$&\n');
    assert.deepEqual(parseBackupKey(Buffer.from(text), 'k'), { bytes, path: 'k', isJoined });
  }
});

test('a weak key is refused', () => {
  for (const [content, message] of [
    ['\n', /is empty/],
    ['correct horse battery staple and some more words', /password is not accepted/],
    ['correcthorsebatterystapleandsomemorewordsofit', /password is not accepted/],
    [key.toString('hex', 0, 16), /16 bytes, and needs 32/],
    [Buffer.from('\ufeffThe Quick Brown', 'utf16le'), /password is not accepted/],
    [Buffer.from(key.toString('hex'), 'utf16le'), /UTF-16 without a byte order mark/],
    [`${key.toString('base64')}\n${otherKey.toString('base64')}\n`, /holds several keys; keep one/],
    ['0'.repeat(64), /not random/],
    ['0123456789abcdef'.repeat(4), /not random/],
    [Buffer.from(Array.from({ length: 32 }, (_, at) => 200 + at)).toString('hex'), /not random/],
    [Buffer.from('The quick brown fox jumps over the lazy dog').toString('base64'), /not random/],
  ] as const) {
    assert.throws(() => parseBackupKey(Buffer.from(content), 'k'), { code: 'key', message });
  }
});
