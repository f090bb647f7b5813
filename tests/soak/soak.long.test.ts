import assert from 'node:assert/strict';
import { test } from 'node:test';
import { patientElectionTimeoutMs } from '../system/harness/test-cluster.ts';
import { SoakRun } from './soak-run.ts';

test('a cluster of three outlives restarts, a crash and the replacement of a member', async () => {
  const deeds: string[] = [];
  await using run = await SoakRun.start(
    {
      durationMs: Number.POSITIVE_INFINITY,
      windowMs: 500,
      windowsPerDisturbance: 1,
      electionTimeoutMs: patientElectionTimeoutMs,
      distance: null,
      pauseFactor: 1,
      sampleEveryMs: 500,
      members: 3,
      engine: 'sqlite',
      compacts: true,
      isSecure: true,
      seed: 1,
    },
    (line) => {
      deeds.push(line);
      if (line.endsWith('replace')) run.stop();
    },
  );
  const checks = await run.run();
  assert.deepEqual(
    checks.flatMap(({ problems }) => problems),
    [],
  );
  assert.equal(deeds.filter((line) => line.includes(' min: ')).length, 4);
  assert(run.elections.explained > 0, 'the move of the leader is counted');
});
