import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseConfiguration } from './configuration/parse-configuration.ts';
import { startServer } from './server.ts';

test('a start rejects with its own error, although its cleanup fails too', async (context) => {
  const [failure, warnings] = [new Error('the start has failed'), []];
  let isServing = false;
  const serve = (accept) => {
    if (accept === null) throw new Error('the cleanup has failed');
    isServing = true;
  };
  const ignore = () => undefined;
  const info = () => {
    if (!isServing) return;
    isServing = false;
    throw failure;
  };
  const warn = (_fields, message) => warnings.push(message);
  const logger = { trace: ignore, debug: ignore, info, warn, error: ignore, child: () => logger };
  const directoryHost = {
    lock: { release: async () => undefined },
    clockStepMs: () => 0,
    concerns: () => [],
    serve,
  };
  const dataDir = await mkdtemp(join(tmpdir(), 'quorate-server-'));
  context.after(async () => rm(dataDir, { recursive: true }));
  await writeFile(join(dataDir, 'lock'), '');
  const flags = [`--data-dir=${dataDir}`, '--listen-client-urls=http://127.0.0.1:0'];
  const { configuration } = parseConfiguration({ flags, environment: {}, readFile: assert.fail });
  const starting = startServer(
    { ...configuration, listenPeerUrls: [] },
    { logger, version: '1.0.0', directoryHost },
  );
  await assert.rejects(starting, (error) => error === failure);
  assert.match(warnings.join(), /could not close everything: Error: the cleanup has failed/);
});
