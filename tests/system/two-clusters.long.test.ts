import assert from 'node:assert/strict';
import { rename, rm } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { QuorateClient } from '@quorate/client';
import { quorate } from './harness/command.ts';
import { eventually, rejectsWithCode } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { MemberProcess } from './harness/member-process.ts';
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

test('a client of a lone member refuses its empty twin, and status and doctor show both timelines', async () => {
  await using cluster = await TestCluster.start({
    members: 1,
    secure: false,
    flags: ['--replication=nilext'],
  });
  const [member] = cluster.members;
  const { dataDirectory } = member.plan;
  await using client = cluster.connect({ retry: { retriesMax: 2 } });
  await client.put('key', 'real');
  await client.set('fast', 'real');
  const real = await cluster.status(member);

  await member.kill();
  await rename(dataDirectory, `${dataDirectory}-real`);
  await cluster.startAll();
  await using ofTwin = cluster.connect();
  await ofTwin.put('other', 'twin');
  const twin = await cluster.status(member);
  assert.equal(twin.clusterId, real.clusterId);
  await eventually('the client has connected', () => client.status(member.endpoint));
  await assert.rejects(client.put('key', 'lost'), { code: 'wrong-cluster', outcome: 'none' });
  let attempts = 20;
  // The outcome is unknown whenever the refusal of the voter comes later than the client waits for it.
  while (
    (await rejectsWithCode(client.set('fast', 'lost'), 'wrong-cluster', 'unknown-outcome')) !==
    'wrong-cluster'
  )
    assert((attempts -= 1) > 0, 'the write is never refused as one for another history');
  assert.deepEqual([await ofTwin.get('key'), await ofTwin.get('fast')], [null, null]);

  // The real data runs beside the twin, at other ports.
  const [clientPort, peerPort] = await freePorts(2);
  const beside = new MemberProcess({
    ...member.plan,
    clientPort,
    logFile: `${member.plan.logFile}-real`,
    args: [
      ...member.plan.args.filter((flag) => !/^--(data-dir|listen-\w+-urls)=/.test(flag)),
      `--data-dir=${dataDirectory}-real`,
      `--listen-client-urls=http://127.0.0.1:${clientPort}`,
      `--listen-peer-urls=http://127.0.0.1:${peerPort}`,
    ],
  });
  cluster.own(beside);
  beside.start();
  await cluster.onlyThrough(beside, (other) => other.get('key'));
  const ids = [real, twin].map(({ historyId }) => historyId?.toString(16) ?? 'none');
  for (const command of ['status', 'doctor']) {
    const { code, stdout, stderr } = await quorate([
      command,
      `--endpoints=${member.endpoint},${beside.endpoint}`,
      '--timeout=2m',
    ]);
    assert.equal(code, 1, stdout + stderr);
    for (const text of [...ids, 'troubleshooting.md#two-histories'])
      assert((stdout + stderr).includes(text), stdout + stderr);
  }
  const { stdout } = await quorate(['status', '--json', `--endpoints=${member.endpoint}`, '--timeout=2m']);
  assert.equal(BigInt(`0x${JSON.parse(stdout).members[0].historyId}`), twin.historyId);

  await Promise.all([member.kill(), beside.kill()]);
  await rm(dataDirectory, { recursive: true });
  await rename(`${dataDirectory}-real`, dataDirectory);
  await cluster.startAll();
  assert.equal((await eventually('the client works again', () => client.get('key')))?.text(), 'real');
});

test('a client follows a second restore of one snapshot, and its watch ends', async () => {
  await using cluster = await TestCluster.start({ members: 1, secure: false });
  const [member] = cluster.members;
  const { client } = cluster;
  const file = join(cluster.directory, 'backup');
  await client.put('a', '0');
  assert.equal((await quorate(['snapshot', 'save', file, `--endpoints=${member.endpoint}`])).code, 0);
  const restore = async (bumpRevision: number): Promise<bigint> => {
    const { name, peerUrl, plan } = member;
    await member.kill();
    await rm(plan.dataDirectory, { recursive: true });
    const target = [
      `--data-dir=${plan.dataDirectory}`,
      `--name=${name}`,
      `--initial-cluster=${name}=${peerUrl}`,
    ];
    const bump = `--bump-revision=${bumpRevision}`;
    assert.equal((await quorate(['snapshot', 'restore', file, bump, ...target])).code, 0);
    await cluster.startAll();
    assert.equal(await client.increment('number'), 1);
    return (await cluster.status(member)).clusterId;
  };
  // These bumps lead above the clock's revision at any date, so they alone decide the cluster id.
  const first = await restore(1e14);
  for (const [bumpRevision, hasSameId, code] of [
    [1e14, true, 'cluster-restored'],
    [2e14, false, 'compacted'],
  ] as const) {
    const events = client.watch('number', { startRevision: (await client.put('a', '1')).revision + 1 });
    const ended = assert.rejects(events.batches().next(), { code });
    assert.equal((await restore(bumpRevision)) === first, hasSameId);
    await ended;
  }
});
