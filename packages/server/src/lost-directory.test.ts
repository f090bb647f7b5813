import assert from 'node:assert/strict';
import { mkdtemp, readdir, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { RecordingLogger } from '@quorate/api/testing';
import { PutRequest } from '@quorate/protocol';
import { parseConfiguration } from './configuration/parse-configuration.ts';
import { startServer } from './server.ts';
import { TestClient } from './testing/test-client.ts';

async function newDirectory() {
  const path = await mkdtemp(join(tmpdir(), 'quorate-lost-'));
  return { path, [Symbol.asyncDispose]: async () => rm(path, { recursive: true }) };
}

async function start(dataDir: string) {
  const flags = [
    `--data-dir=${dataDir}`,
    '--listen-client-urls=http://127.0.0.1:0',
    '--listen-peer-urls=http://127.0.0.1:0',
    '--initial-cluster=default=http://127.0.0.1:2380',
  ];
  const readFile = (): Buffer => assert.fail('no configuration file is named');
  const { configuration } = parseConfiguration({ flags, environment: {}, readFile });
  const server = await startServer(configuration, { logger: new RecordingLogger(), version: '0.0.0-test' });
  const client = new TestClient(server.clientUrls[0] ?? '');
  return {
    server,
    put: async (bytes: number) =>
      client.kv.put(PutRequest.create({ key: Buffer.from('key'), value: Buffer.alloc(bytes) })),
    [Symbol.asyncDispose]: async () => {
      client.close();
      await server.close();
    },
  };
}

test('a member whose directory is deleted stops by itself, and makes no new one', {
  skip: process.platform === 'win32',
}, async () => {
  await using parent = await newDirectory();
  await using member = await start(join(parent.path, 'data'));
  await member.put(1);
  await rm(join(parent.path, 'data'), { recursive: true, maxRetries: 3 });
  assert.match((await member.server.failed).message, /was deleted, moved, replaced or unmounted/);
  await assert.rejects(async () => {
    for (;;) await member.put(1);
  });
  await member.server.close();
  assert.deepEqual(await readdir(parent.path), []);
});

test('a member stays in its relative directory when the process changes its own', async () => {
  const before = process.cwd();
  await using first = await newDirectory();
  await using second = await newDirectory();
  try {
    process.chdir(first.path);
    await using member = await start('data');
    process.chdir(second.path);
    // These need a second segment.
    for (let count = 0; count < 3; count += 1) await member.put(600_000);
  } finally {
    process.chdir(before);
  }
  assert.deepEqual(await readdir(second.path), []);
});
