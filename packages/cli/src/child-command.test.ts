import assert from 'node:assert/strict';
import { existsSync } from 'node:fs';
import test from 'node:test';
import { QuorateClient } from '@quorate/client';
import { FakeCluster } from '@quorate/client/testing';
import { runCommand } from './testing/run-command.ts';
import { psTable, systemProcessTable } from './child/process-table.ts';

const table = systemProcessTable();
const skip = table === null;
const environment = { PATH: process.env['PATH'] ?? '' };

const idsIn = (text: string): number[] => [...text.matchAll(/^id (\d+)$/gm)].map(([, id]) => Number(id));
const running = async (ids: readonly number[]): Promise<number[]> =>
  ((await table?.list()) ?? []).map(({ id }) => id).filter((id) => ids.includes(id));

test('an interrupted lock ends all that its command has started', { skip }, async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  const script = `
    work='echo id $$ >&2; exec sleep 600'
    (sh -c "$work" &)
    env -i PATH="$PATH" sh -c "$work" &
    sh -c "trap '' TERM; $work" &
    sh -c 'echo id $$ >&2; kill -STOP $$' &
    sh -c "$work"`;
  const interrupt = new AbortController();
  let printed = '';
  const flags = ['--endpoints', cluster.endpoints.join(), '--ttl', '1h', '--grace', '200ms'];
  const { code, stderr } = await runCommand(['lock', 'job', ...flags, '--', 'sh', '-c', script], {
    environment,
    signal: interrupt.signal,
    onErrorOutput: (text) => {
      printed += text;
      if (idsIn(printed).length === 5) interrupt.abort();
    },
  });
  assert.equal(code, 1);
  assert.match(stderr, /has not ended after SIGTERM: killing process/);
  assert.deepEqual(await running(idsIn(stderr)), []);
  assert.equal(await client.count({ prefix: 'job/' }), 0);
});

test('an interrupted lock is held until its command has cleaned up', { skip }, async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  // The inner shell outlives the command's own process.
  const script = `sh -c 'trap "echo cleaning >&2" TERM; echo id $$ >&2; while :; do sleep 0.05; done'; true`;
  const interrupt = new AbortController();
  const cleaning = Promise.withResolvers<void>();
  let printed = '';
  const flags = ['--endpoints', cluster.endpoints.join(), '--ttl', '1h', '--grace', '1h'];
  const result = runCommand(['lock', 'job', ...flags, '--', 'sh', '-c', script], {
    environment,
    signal: interrupt.signal,
    onErrorOutput: (text) => {
      printed += text;
      if (idsIn(printed).length === 1) interrupt.abort();
      if (printed.includes('cleaning')) cleaning.resolve();
    },
  });
  await cleaning.promise;
  const taking = client.lock('job', { waitMs: 300 });
  await assert.rejects(taking, { code: 'deadline-exceeded' }).finally(() => {
    for (const id of idsIn(printed)) process.kill(id, 'SIGKILL');
  });
  assert.equal((await result).code, 1);
});

test('a service of a command neither keeps the lock nor is stopped', { skip }, async () => {
  await using cluster = await FakeCluster.start(1);
  const flags = ['--endpoints', cluster.endpoints.join(), '--ttl', '1h'];
  const script = 'sleep 600 <&- & echo id $!';
  const { code, stdout } = await runCommand(['lock', 'job', ...flags, '--', 'sh', '-c', script], {
    environment,
  });
  const services = await running(idsIn(stdout));
  for (const id of services) process.kill(id);
  assert.deepEqual([code, services.length], [0, 1]);
});

test('ps lists this process with its parent and its start', { skip: !existsSync('/bin/ps') }, async () => {
  const self = (await psTable.list()).find(({ id }) => id === process.pid);
  assert.equal(self?.parentId, process.ppid);
  assert.ok(Number.isSafeInteger(self.startMs));
});

test('a lock whose key is deleted stops its command', { skip }, async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  const flags = ['--endpoints', cluster.endpoints.join(), '--ttl', '1h'];
  cluster.member(0).tellsWatches = true;
  const started = Promise.withResolvers<void>();
  const script = `sh -c 'echo id $$ >&2; exec sleep 600'; echo went on`;
  const result = runCommand(['lock', 'job', ...flags, '--', 'sh', '-c', script], {
    environment,
    onErrorOutput: () => started.resolve(),
  });
  await started.promise;
  await client.deleteRange({ prefix: 'job/' });
  const { code, stdout, stderr } = await result;
  assert.deepEqual([code, stdout], [1, '']);
  assert.match(stderr, /the lock is lost, so the command is stopped: .*the key was deleted/);
  assert.deepEqual(await running(idsIn(stderr)), []);
});
