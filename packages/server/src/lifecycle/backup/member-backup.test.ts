import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { silentLogger } from '@quorate/replica/testing';
import { openMemberBackup } from './member-backup.ts';

const directory = await mkdtemp(join(tmpdir(), 'quorate-member-backup-'));
after(async () => rm(directory, { recursive: true }));
const keyFile = join(directory, 'key');

async function open(path: string, lines: string[] = []) {
  // A file is in the way of this folder, which only the first upload finds.
  const url = pathToFileURL(join(keyFile, 'backup')).href;
  const logger = {
    ...silentLogger,
    info: (fields: object, text: string) => lines.push(`${JSON.stringify(fields)} ${text}`),
  };
  return openMemberBackup({ url, keyFile: path, retentionMs: 60_000, bucket: {} }, logger);
}

test('a wrong key file stops the start, and is not quoted', async () => {
  const refused = async (path: string, message: RegExp) =>
    assert.rejects(open(path), { code: 'unusable-backup', message });
  await refused(keyFile, /key file .*key does not exist/);
  await refused(directory, /is a directory/);
  await writeFile(keyFile, 'correct horse');
  await refused(keyFile, /^(?!.*horse).*password is not accepted/);
  await writeFile(keyFile, randomBytes(20_000).toString('hex'));
  await refused(keyFile, /too large/);
});

test('two keys in one file stop the start of a new backup', async () => {
  await writeFile(keyFile, `${randomBytes(32).toString('hex')}\n${randomBytes(32).toString('hex')}\n`);
  const url = pathToFileURL(join(directory, 'new')).href;
  await assert.rejects(openMemberBackup({ url, keyFile, retentionMs: 60_000, bucket: {} }, silentLogger), {
    code: 'unusable-backup',
    message: /holds several keys/,
  });
});

test('a bucket that cannot be written does not stop the start, and the log has no key', async () => {
  const key = randomBytes(32).toString('hex');
  await writeFile(keyFile, key);
  const lines: string[] = [];
  await open(keyFile, lines);
  const [, keyId = ''] = /encrypted with the key (\w{16}), .*all members must share/.exec(lines.join()) ?? [];
  assert(!key.includes(keyId) && !lines.join().includes(key), lines.join());
});
