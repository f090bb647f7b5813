import assert from 'node:assert/strict';
import { mkdir, mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseConfiguration } from '../../configuration/parse-configuration.ts';
import { createLogger } from '../../observability/logging/create-logger.ts';
import { startServer } from '../../server.ts';
import { discardMemberData } from './discard-member-data.ts';

for (const engine of ['sqlite', 'lmdb']) {
  test(`discarding deletes all that a member with ${engine} has written, and nothing else`, async (context) => {
    const dataDir = await mkdtemp(join(tmpdir(), 'quorate-discard-'));
    context.after(async () => rm(dataDir, { recursive: true }));
    const urls = ['client', 'peer'].map((side) => `--listen-${side}-urls=http://127.0.0.1:0`);
    const flags = [
      ...urls,
      `--data-dir=${dataDir}`,
      `--engine=${engine}`,
      '--replication=nilext',
      '--initial-advertise-peer-urls=http://127.0.0.1:1',
    ];
    const { configuration } = parseConfiguration({ flags, environment: {}, readFile: () => assert.fail() });
    const logger = createLogger(configuration, { write: () => true });
    const server = await startServer(configuration, { logger, version: 'test' });
    await server.ready;
    const whileRunning = await readdir(join(dataDir, 'state'));
    await server.close();
    // A crash would have left these.
    for (const name of whileRunning) await writeFile(join(dataDir, 'state', name), '');
    const parts = ['log', 'snapshot', 'state', 'durability'].map((part) => join(dataDir, part));
    for (const part of parts) {
      await mkdir(join(part, 'lost+found'));
      await writeFile(join(part, 'audit.log'), 'foreign');
    }
    await discardMemberData(dataDir);
    for (const part of parts) assert.deepEqual((await readdir(part)).sort(), ['audit.log', 'lost+found']);
    await (await startServer(configuration, { logger, version: 'test' })).close();
  });
}
