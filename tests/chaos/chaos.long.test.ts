import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseChaosOptions } from './chaos-options.ts';
import { ChaosRun } from './chaos-run.ts';

test('a large store passes every check when threads die during the transfer of a snapshot', async () => {
  const options = parseChaosOptions(['--keys', '80000', '--seed', '3', '--minutes', '0.01']);
  await using run = await ChaosRun.start(options, () => undefined);
  const { checks, figures } = await run.run([{ atMs: 1000, kind: 'kill-threads' }]);
  assert.deepEqual(
    checks.filter(({ problem }) => problem !== null),
    [],
  );
  assert(figures.snapshots > 0, 'a snapshot was fetched');
  assert(figures.killedThreads > 0, 'threads were killed');
});
