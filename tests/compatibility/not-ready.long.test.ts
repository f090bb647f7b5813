import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingCommand, quorateArguments } from '../system/harness/command.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { patience } from './harness/etcdctl.ts';
import { RunningCommand } from './harness/running-command.ts';

const skip = missingCommand('etcdctl', 'etcd-client');

function etcdctl(endpoints: string, ...args: readonly string[]): RunningCommand {
  const flags = [`--endpoints=${endpoints}`, ...patience];
  return new RunningCommand('etcdctl', [...flags, ...args], { ETCDCTL_API: '3' });
}

test("etcdctl skips or awaits a starting member, and Quorate's client is told at once", {
  skip,
}, async () => {
  await using cluster = await TestCluster.prepare({ members: 2, electionTimeoutMs: 3_000, secure: false });
  const member = cluster.member(0);
  member.start();
  await cluster.status(member);
  await using watch = etcdctl(member.endpoint, 'watch', 'color', '--rev=1');
  await using put = etcdctl(member.endpoint, 'put', 'color', 'red');

  // A separate cluster stands for the members that are ready.
  await using other = await TestCluster.start({ members: 1, secure: false });
  for (let count = 0; count < 10; count += 1) {
    await using balanced = etcdctl(`${member.endpoint},${other.member(0).endpoint}`, 'put', 'size', '1');
    await balanced.prints('OK\n');
  }
  const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
  assert.doesNotMatch(metrics, /^grpc_server_started_total.*grpc_method="(Put|Watch)"/m);
  const flags = [`--endpoints=${member.endpoint}`, '--timeout=60m'];
  await using doctor = new RunningCommand(process.execPath, [...quorateArguments, 'doctor', ...flags]);
  await doctor.prints(/no member leads/);
  await using client = cluster.connect({ endpoints: [member.endpoint] });
  await assert.rejects(client.watch('color', { patienceMs: 0 }).batches().next(), { code: 'no-leader' });

  await cluster.startAll();
  await put.prints('OK\n');
  await watch.prints('PUT\ncolor\nred\n');
});
