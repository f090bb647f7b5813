import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { runCommand } from '../testing/run-command.ts';

/** Runs `quorate bench`, which must refuse these options before it starts anything. */
async function refusal(...args: readonly string[]): Promise<string> {
  const { code, stdout, stderr } = await runCommand(['bench', ...args]);
  assert.equal(code, 2, stderr);
  assert.equal(stdout, '');
  return stderr;
}

describe('quorate bench refuses', () => {
  test('words that it does not know, and lists those that it does', async () => {
    assert.match(await refusal('puts'), /no workload "puts"\. Use put, get, .*ycsb-f/);
    assert.match(await refusal('--compare', 'raft'), /--compare has no "raft"\. Use .*pipelined/);
    assert.match(await refusal('--replication', 'raft'), /--replication has no "raft"/);
    assert.match(await refusal('--engine', 'rocks'), /--engine has no "rocks"\. Use sqlite/);
    assert.match(await refusal('--fault', 'flood'), /--fault has no "flood"\. Use kill, stop/);
  });

  test('numbers out of range', async () => {
    assert.match(await refusal('--members', '3,11'), /--members must be at most 9/);
    assert.match(await refusal('--clients', '0'), /--clients must be a whole number of at least 1/);
    assert.match(await refusal('--round-trip', 'far'), /--round-trip takes times up to 10s, not "far"/);
    assert.match(await refusal('mixed', '--writes', '120%'), /--writes must be a share from 0 to 1/);
  });

  test('options that contradict each other', async () => {
    assert.match(await refusal('--rate', '100', '--clients', '3'), /cannot be combined/);
    assert.match(await refusal('put', '--writes', '10%'), /only with the workloads mixed and recent/);
    const running = ['--endpoints', '127.0.0.1:1'];
    assert.match(await refusal(...running, '--fault', 'kill'), /--fault works only with a local cluster/);
    assert.match(await refusal(...running, '--round-trip', '1ms'), /--round-trip works only with a local/);
  });

  test('a report in a directory that does not exist', async () => {
    const { code, stderr } = await runCommand(['bench', '--html', 'nowhere/report.html']);
    assert.equal(code, 1);
    assert.match(stderr, /there is no directory nowhere/);
  });
});
