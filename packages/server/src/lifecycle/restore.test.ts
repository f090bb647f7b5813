import assert from 'node:assert/strict';
import { mkdir, mkdtempDisposable, readdir, readFile, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { openSource } from '@quorate/backup/source';
import { diskWith, realSnapshot } from '@quorate/backup/testing';
import { parseConfiguration } from '../configuration/parse-configuration.ts';
import { SystemClock } from '../platform/system-clock.ts';
import { discoverMembers } from './discovery/discover-members.ts';
import type { Dns } from './discovery/dns.ts';
import { restore } from './restore.ts';

const dns: Dns = {
  services: async (name) =>
    name.includes('-ssl') ? [] : [1, 2, 3].map((port) => ({ host: '127.0.0.1', port })),
  addresses: async (host) => [host],
  cancel: () => undefined,
};

test('a restore finds the initial members in DNS, as a start does', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const flags = [
    `--data-dir=${directory.path}`,
    '--discovery-srv=example.test',
    '--listen-peer-urls=http://127.0.0.1:2',
  ];
  const { configuration } = parseConfiguration({ flags, environment: {}, readFile: () => assert.fail() });
  const { fileSystem } = await diskWith({ '/db': realSnapshot('3.7') });
  const observer = { progress: () => undefined, warn: () => undefined };
  await using source = await openSource({ fileSystem, path: '/db' }, observer);
  await restore(source, configuration, { ...observer, bumpRevision: 0, dns });
  const { memberId } = await discoverMembers(configuration, {
    dns,
    clock: new SystemClock(),
    signal: undefined,
  });
  assert.match(
    await readFile(join(directory.path, 'identity.json'), 'utf8'),
    new RegExp(memberId.toString(16)),
  );
});

test('a restore removes what a killed one has left, and nothing else', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const flags = [`--data-dir=${directory.path}`];
  const { configuration } = parseConfiguration({ flags, environment: {}, readFile: () => assert.fail() });
  const { fileSystem } = await diskWith({ '/db': realSnapshot('3.7') });
  const observer = { progress: () => undefined, warn: () => undefined };
  const restoreAfter = async (...files: string[]) => {
    for (const file of files) {
      await mkdir(dirname(join(directory.path, file)), { recursive: true });
      await writeFile(join(directory.path, file), '');
    }
    await using source = await openSource({ fileSystem, path: '/db' }, observer);
    await restore(source, configuration, { ...observer, bumpRevision: 0 });
  };
  const leftovers = ['snapshot/0000000000000001-0000000000000001.tmp', 'quorate-scratch-aQWzKg/state.sqlite'];

  await assert.rejects(
    restoreAfter(...leftovers, 'quorate-scratch-notes/mine'),
    /there is quorate-scratch-notes/,
  );
  await rm(join(directory.path, 'quorate-scratch-notes'), { recursive: true });
  await restoreAfter(...leftovers);
  assert.deepEqual((await readdir(directory.path)).sort(), [
    'identity.json',
    'lock',
    'log',
    'snapshot',
    'state',
  ]);

  await assert.rejects(restoreAfter(...leftovers), { code: 'not-empty' });
  assert.ok((await readdir(directory.path)).includes('quorate-scratch-aQWzKg'));
});

test('a restore that fails removes the directory that it has created, however its path is spelt', async () => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const { fileSystem } = await diskWith({ '/db': realSnapshot('3.7') });
  const observer = { progress: () => undefined, warn: () => undefined };
  await using source = await openSource({ fileSystem, path: '/db' }, observer);
  Object.assign(source, { content: () => assert.fail('unreadable') });
  for (const end of ['/././', '/x/..']) {
    const flags = [`--data-dir=${directory.path}/data${end}`];
    const { configuration } = parseConfiguration({ flags, environment: {}, readFile: () => assert.fail() });
    await assert.rejects(restore(source, configuration, { ...observer, bumpRevision: 0 }), /unreadable/);
    assert.deepEqual(await readdir(directory.path), []);
  }
});
