import assert from 'node:assert/strict';
import { mkdtemp, rm, truncate, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { FakeCluster } from '@quorate/client/testing';
import { runCommand } from './testing/run-command.ts';

test('a command refuses a huge file without reading all of it, and names the limit', async (context) => {
  await using cluster = await FakeCluster.start(1);
  const environment = { QUORATE_ENDPOINTS: cluster.endpoints.join() };
  const directory = await mkdtemp(join(tmpdir(), 'quorate-byte-source-'));
  context.after(() => rm(directory, { recursive: true }));
  await writeFile(join(directory, 'huge'), '');
  await truncate(join(directory, 'huge'), 3 * 1024 ** 3);
  for (const [line, message] of [
    ['put a --file huge', /^quorate: huge is larger than 16 MiB\. .*--max-request-bytes/],
    ['txn --file huge', /^quorate: huge is larger than 64 MiB/],
    ['get a --user ada --password-file huge', /^quorate: huge is larger than 64 MiB/],
  ] as const) {
    const { code, stderr } = await runCommand(line.split(' '), { directory, environment });
    assert.match(stderr, message);
    assert.equal(code, 2);
  }
  assert.deepEqual(cluster.calls(), []);
});
