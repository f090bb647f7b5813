import assert from 'node:assert/strict';
import { test } from 'node:test';
import { describeFailures } from '../../benchmarks/src/comparison/comparison-report.ts';
import type { RowResult } from '../../benchmarks/src/comparison/comparison-run.ts';
import { rowNames } from '../../benchmarks/src/comparison/comparison-options.ts';
import { missingCommand, runCommand } from './harness/command.ts';

/** Go builds etcd at the first run, which takes a slow machine very long. */
const timeoutMs = 1_800_000;
/** `idle` only waits, and may find no CPU time in one second. */
const rows = rowNames.filter((row) => row !== 'idle');

test('npm run bench compares with etcd', { skip: missingCommand('go', 'golang') }, async () => {
  const options = '--duration=1 --rounds=1 --connections=4 --in-flight=8 --keys=2000 --json';
  const { code, stdout, stderr } = await runCommand(
    process.execPath,
    [
      '--conditions=quorate-source',
      'benchmarks/src/comparison.ts',
      ...options.split(' '),
      `--only=${rows.join()}`,
    ],
    { timeoutMs },
  );
  assert.equal(code, 0, stderr);
  const { systems, rows: results }: { systems: string[]; rows: RowResult[] } = JSON.parse(stdout);
  assert.deepEqual(
    results.map(({ name }) => name),
    rows,
  );
  for (const result of results) assert.equal(describeFailures(result, 0), null, result.name);
  const figures = results.flatMap((result) => result.figures);
  assert.match(systems.join(), /^quorate pipelined,etcd 3\./);
  assert(figures.length > 0);
  for (const figure of figures) {
    assert(figure.values.length === 2 && figure.values.every((value) => value !== 0), JSON.stringify(figure));
  }
});
