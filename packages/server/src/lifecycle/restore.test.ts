import assert from 'node:assert/strict';
import { mkdtempDisposable, readFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { openSource } from '@quorate/backup/internal/source';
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

test('a restore finds the founders in DNS, as a start does', async () => {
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
