import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingCommand, quorateArguments } from '../system/harness/command.ts';
import { eventually } from '../system/harness/eventually.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { patience } from './harness/etcdctl.ts';
import { RunningCommand } from './harness/running-command.ts';

const skip = missingCommand('etcdctl', 'etcd-client');

test("etcdctl waits for a starting member, and Quorate's client is told at once", { skip }, async () => {
  await using cluster = await TestCluster.prepare({ members: 2, electionTimeoutMs: 3_000, secure: false });
  const member = cluster.member(0);
  member.start();
  await cluster.status(member);
  const etcdctl = (...args: readonly string[]): RunningCommand =>
    new RunningCommand('etcdctl', [`--endpoints=${member.endpoint}`, ...patience, ...args], {
      ETCDCTL_API: '3',
    });
  await using watch = etcdctl('watch', 'color', '--rev=1');
  await using put = etcdctl('put', 'color', 'red');
  await eventually('both have reached the member', async () => {
    const metrics = await (await fetch(`${member.clientUrl}/metrics`)).text();
    for (const method of ['Watch', 'Put']) {
      assert.match(metrics, new RegExp(`^grpc_server_started_total.*grpc_method="${method}".* [1-9]`, 'm'));
    }
  });
  await using status = etcdctl('endpoint', 'status');
  await status.prints(/no leader/);
  const flags = [`--endpoints=${member.endpoint}`, '--timeout=60m'];
  await using doctor = new RunningCommand(process.execPath, [...quorateArguments, 'doctor', ...flags]);
  await doctor.prints(/no member leads/);
  await using client = cluster.connect({ endpoints: [member.endpoint] });
  await assert.rejects(client.watch('color', { patienceMs: 0 }).batches().next(), { code: 'no-leader' });

  await cluster.startAll();
  await put.prints('OK\n');
  await watch.prints('PUT\ncolor\nred\n');
});
