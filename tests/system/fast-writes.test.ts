import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlarmRequest, AlarmRequest_AlarmAction, AlarmType } from '@quorate/protocol';
import { eventually } from './harness/eventually.ts';
import { rawGrpcCall } from './harness/raw-grpc.ts';
import { Registers } from './harness/registers.ts';
import { TestCluster } from './harness/test-cluster.ts';

test('writes that are durable after one round trip survive the deaths of leaders, and everybody sees them', async () => {
  await using cluster = await TestCluster.start({ flags: ['--replication=nilext'] });
  const registers = new Registers(cluster.client, 4);
  for (let killing = 0; killing < 3; killing += 1) {
    const leader = await cluster.leader();
    await registers.progress();
    await leader.kill();
    await registers.progress();
    leader.start();
  }
  await registers.finish();
});

test('a write that all voters refuse had no effect, and the client learns why', async () => {
  await using cluster = await TestCluster.start({ flags: ['--replication=nilext'] });
  const { client } = cluster;
  // The client learns after the first write that it can ask all voters.
  for (let write = 0; write < 50; write += 1) await client.set('key', String(write));
  // There is no member 1, so that the leader clears its alarm before long.
  const { ACTIVATE } = AlarmRequest_AlarmAction;
  const raising = AlarmRequest.create({ action: ACTIVATE, memberID: 1n, alarm: AlarmType.NOSPACE });
  // Of a voter that does not answer in time, the client cannot know what it has done.
  let attempt = 0;
  await eventually('all voters answer in time', async () => {
    const alarm = AlarmRequest.encode(raising).finish();
    assert.equal((await rawGrpcCall(cluster, '/etcdserverpb.Maintenance/Alarm', alarm)).status, '0');
    await cluster.agreedContent();
    // An earlier attempt may have taken effect, and a full store accepts a write that does not grow it. So use a new key.
    attempt += 1;
    await assert.rejects(client.set(`key-${attempt}`, 'one too many'), {
      code: 'database-full',
      outcome: 'none',
    });
  });
  for (const alarm of await client.alarms()) await client.clearAlarm(alarm);
  await client.set('key', 'there is space');
  assert.equal((await client.get('key'))?.text(), 'there is space');
});
