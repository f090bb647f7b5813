import assert from 'node:assert/strict';
import { test } from 'node:test';
import { operation, QuorateClient } from '@quorate/client';
import { missingCommand } from '../system/harness/command.ts';
import { eventually, rejectsWithCode } from '../system/harness/eventually.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { requestTimeoutMs as timeoutMs, TestCluster } from '../system/harness/test-cluster.ts';
import { RunningCommand } from './harness/running-command.ts';

test("behind etcd's gRPC proxy leases are renewed, and Quorate's own operations are refused", {
  skip: missingCommand('etcd', 'etcd-server'),
}, async () => {
  await using cluster = await TestCluster.start({ members: 1, secure: false });
  const endpoints = `127.0.0.1:${(await freePorts(1))[0]}`;
  await using proxy = new RunningCommand('etcd', [
    'grpc-proxy',
    'start',
    `--endpoints=${cluster.endpoints[0]}`,
    `--listen-addr=${endpoints}`,
    `--advertise-client-url=${endpoints}`,
    `--data-dir=${cluster.directory}/proxy`,
  ]);
  await eventually('the proxy serves', () => assert.match(proxy.output, /started gRPC proxy/));
  await using client = new QuorateClient({ endpoints, timeoutMs });

  const tooLargeToShare = [operation.increment('count'), operation.put('large', 'x'.repeat(600_000))];
  await rejectsWithCode(client.increment('count'), 'unimplemented');
  await rejectsWithCode(client.put('brief', '', { ttlSeconds: 60 }), 'unimplemented');
  await rejectsWithCode(
    client
      .transaction()
      .then(...tooLargeToShare)
      .commit(),
    'unimplemented',
  );
  await cluster.client
    .transaction()
    .then(...tooLargeToShare)
    .commit();
  assert.equal(await cluster.client.increment('count'), 2);

  // The proxy would drop the count of a range, and has no turns.
  await client.putMany(['r/a', 'r/b'].map((key) => [key, '']));
  const listed = await client.transact(async (tx) => {
    const { length } = await Array.fromAsync(tx.range({ prefix: 'r/' }));
    await cluster.client.delete('r/a');
    tx.put('listed', String(length));
    return length;
  });
  assert.equal(listed, 1);

  const { id } = await client.createLease({ ttlSeconds: 3_600 });
  // The proxy forgets a stream a moment after its end, and does not answer a renewal that comes sooner.
  const renew = async (): Promise<number> =>
    eventually('the proxy answers', async () => client.renewLease(id, { timeoutMs: 5_000 }));
  for (let count = 0; count < 3; count += 1) assert.equal(await renew(), 3_600);
  await client.revokeLease(id);
  assert.equal(await renew(), 0);
  assert.doesNotMatch(proxy.output, /panic/);
});
