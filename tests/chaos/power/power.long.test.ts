import assert from 'node:assert/strict';
import { appendFileSync, existsSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { seededRandom } from '@quorate/raft/testing';
import { TemporaryDirectory } from '../../system/harness/temporary-directory.ts';
import { parseChaosOptions } from '../chaos-options.ts';
import { runPowerLosses } from './power-losses.ts';
import { missingVolatileDisks, VolatileDisk } from './volatile-disk.ts';

const skip = await missingVolatileDisks();
const isShort = process.env['QUORATE_TEST_SHORT'] !== undefined;

test('a disk keeps what was flushed, and loses the rest or a part of it', { skip }, async () => {
  await using directory = await TemporaryDirectory.create();
  const path = join(directory.path, 'disk');
  await using disk = await VolatileDisk.create(path);
  const content = Buffer.alloc(256 * 1024, 1);
  writeFileSync(join(path, 'flushed'), content, { flush: true });
  // The kernel may flush the pages of one large write together.
  for (let page = 0; page < 64; page += 1) appendFileSync(join(path, 'torn'), content.subarray(0, 4096));
  disk.flushSomePages(seededRandom(1, 'pages'));
  writeFileSync(join(path, 'lost'), content);
  await disk.losePower();
  assert.deepEqual(readFileSync(join(path, 'flushed')), content);
  assert.deepEqual(new Set(readFileSync(join(path, 'torn'))), new Set([0, 1]));
  assert(!existsSync(join(path, 'lost')));
});

const clusters = [
  ['sqlite', 'nilext'],
  ['segments', 'pipelined'],
  ['lmdb', 'pipelined'],
  ['memory', 'vanilla'],
];
for (const [engine, replication] of isShort ? clusters.slice(0, 2) : clusters) {
  test(`acknowledged writes survive power losses: ${engine}, ${replication}`, { skip }, async (context) => {
    const flags = [`--engine=${engine}`, `--replication=${replication}`, `--losses=${isShort ? 3 : 8}`];
    const options = parseChaosOptions(['--faults=power-loss', '--seed=1', ...flags]);
    const { acknowledged, problem } = await runPowerLosses(options, (line) => context.diagnostic(line));
    assert.equal(problem, null);
    assert(acknowledged > 0);
  });
}
