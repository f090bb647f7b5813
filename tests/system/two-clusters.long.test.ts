import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { quorate } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { requestTimeoutMs, TestCluster } from './harness/test-cluster.ts';

test('a client refuses a second cluster, and follows one that was restored from its own', async () => {
  await using own = await TestCluster.start({ members: 1, secure: false });
  await using foreign = await TestCluster.start({ members: 1, secure: false });
  await using restored = await TestCluster.prepare({ members: 1, secure: false });
  await using client = new QuorateClient({
    endpoints: [...own.endpoints, ...foreign.endpoints, ...restored.endpoints],
    timeoutMs: requestTimeoutMs,
    connectTimeoutMs: requestTimeoutMs,
    retry: { retriesMax: 2 },
    // So the first endpoint answers first.
    ...{ random: () => 0, preferLeader: false, hedging: false },
  });
  assert.equal(await client.increment('number'), 1);
  const file = join(own.directory, 'backup');
  assert.equal((await quorate(['snapshot', 'save', file, `--endpoints=${own.endpoints[0]}`])).code, 0);
  await own.members[0].kill();
  await assert.rejects(client.get('number'), { code: 'wrong-cluster' });
  await assert.rejects(client.increment('number'), { code: 'wrong-cluster', outcome: 'none' });
  assert.equal(await foreign.client.get('number'), null);

  const [{ name, peerUrl, plan }] = restored.members;
  const target = [
    `--data-dir=${plan.dataDirectory}`,
    `--name=${name}`,
    `--initial-cluster=${name}=${peerUrl}`,
  ];
  assert.equal((await quorate(['snapshot', 'restore', file, '--bump-revision=9', ...target])).code, 0);
  await restored.startAll();
  await eventually('the client has connected', () => client.get('number'));
  assert.equal(await client.increment('number'), 2);
});
