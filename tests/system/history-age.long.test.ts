import assert from 'node:assert/strict';
import { test } from 'node:test';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { TestCluster } from './harness/test-cluster.ts';

const patient = { timeoutMs: 120_000 };

test('with default settings, history ages and times stay known across restarts', async () => {
  await using cluster = await TestCluster.start({ members: 1, secure: false });
  const { client } = cluster;
  const member = cluster.member(0);
  const [node, ...command] = member.command;
  const restart = async (hoursAhead: number) => {
    assert.equal(await member.stop(), 0);
    const clock = `const { now } = Date; Date.now = () => now() + ${hoursAhead * 3_600_000};`;
    member.command = [node, `--import=data:text/javascript,${encodeURIComponent(clock)}`, ...command];
    member.start();
    await eventually('the member serves', () => client.put('started', 'yes'));
  };
  const { revision } = await client.put('config/color', 'blue', patient);
  await restart(0);
  const time = new Date().toISOString();
  await restart(0);
  await client.delete('config/color', patient);
  await restart(0);
  const undo = await quorate(['undo', '--prefix=config/', `--to=${time}`, '--yes'], {
    environment: cluster.environment(),
  });
  assert.equal(undo.code, 0, undo.stderr);
  assert.equal((await client.get('config/color', patient))?.text(), 'blue');

  const entries = Array.from({ length: 100 }, (_, number) => [`hits/${number}`, '1'] as const);
  for (let round = 0; round < 270; round += 1) {
    await Promise.all(Array.from({ length: 10 }, () => client.putMany(entries, patient)));
  }
  await restart(23);
  assert.equal((await client.get('config/color', { revision, ...patient }))?.text(), 'blue');
  await restart(25);
  await eventually('the oldest history is compacted', () =>
    assert.rejects(client.get('config/color', { revision }), { code: 'compacted' }),
  );
  const { stdout } = await quorate(['doctor', '--timeout=2m'], { environment: cluster.environment() });
  assert.match(
    stdout,
    /keeps the last 24 hours, and at least 250,?000 replaced versions; has 250,?\d{3} changes, and now reaches back about 2[56] hours/,
  );
});
