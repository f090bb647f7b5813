import assert from 'node:assert/strict';
import { test } from 'node:test';
import { latestRelease, missingRelease } from '../../system/harness/releases.ts';
import { parseChaosOptions } from '../chaos-options.ts';
import { runLockChaos } from './lock-chaos.ts';

test('a lock has one owner at a time when the leader of a cluster of two releases is killed', {
  skip: missingRelease(latestRelease),
}, async () => {
  const options = parseChaosOptions(['--workload=locks', '--old-members=1', '--seed=1', '--minutes=0.01']);
  const kill = { atMs: 500, kind: 'kill', target: 'leader', downMs: 500 } as const;
  const { checks } = await runLockChaos(options, [kill], () => undefined);
  assert.deepEqual(
    checks.filter(({ problem }) => problem !== null),
    [],
  );
});
