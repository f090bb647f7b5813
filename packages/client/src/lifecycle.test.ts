import assert from 'node:assert/strict';
import { execFile } from 'node:child_process';
import test from 'node:test';
import { promisify } from 'node:util';
import type { Connection, UnaryResult } from './transport/connection.ts';
import { operation } from './keys/operation.ts';
import { QuorateClient } from './quorate-client.ts';
import { QuorateError } from './quorate-error.ts';
import { FakeCluster } from './testing/fake-cluster.ts';

const run = promisify(execFile);

test('the constructor does not connect', async () => {
  const client = new QuorateClient({ endpoints: '127.0.0.1:1' });
  assert.deepEqual(client.endpoints, ['127.0.0.1:1']);
  await client.close();
});

test('the constructor says how to give endpoints', () => {
  for (const options of [undefined, null, {}, { endpoints: 2379 }, { endpoints: [undefined] }])
    assert.throws(() => new QuorateClient(options as never), {
      code: 'invalid-argument',
      hint: /endpoints: /,
    });
});

test('close ends queued calls and calls in flight, and resolves when they have settled', async () => {
  await using cluster = await FakeCluster.start(1);
  const client = new QuorateClient({ endpoints: cluster.endpoints, callsMax: 2 });
  cluster.member(0).always = { kind: 'hang' };
  const settled: string[] = [];
  const calls = [client.get('a'), client.put('b', '1'), client.get('waits')].map((call) =>
    call.then(
      () => assert.fail('it must fail'),
      (error: unknown) => {
        assert.ok(error instanceof QuorateError);
        settled.push(`${error.code} ${error.outcome}`);
      },
    ),
  );
  while (cluster.calls().length < 2) await new Promise(setImmediate);
  await client.close();
  assert.deepEqual(settled.toSorted(), ['client-closed none', 'client-closed none', 'client-closed unknown']);
  await Promise.all(calls);
  await assert.rejects(client.get('a'), { code: 'client-closed' });
  await client.close();
});

test('close resolves after a call has settled, however many methods pass its result on', async () => {
  await using cluster = await FakeCluster.start(1);
  await using client = new QuorateClient({ endpoints: cluster.endpoints });
  for (const closed of [client.namespace('inner/'), client]) {
    const nested = async (depth: number): Promise<unknown> =>
      await (depth === 0 ? closed.get('a') : nested(depth - 1));
    let isSettled = false;
    const call = Promise.allSettled([nested(100)]).then(() => (isSettled = true));
    await closed.close();
    assert.equal(isSettled, true);
    await call;
  }
});

test('close ends a pause between attempts', async () => {
  const client = new QuorateClient({
    endpoints: '127.0.0.1:1',
    retry: { baseMs: 60_000, maxMs: 60_000 },
    timeoutMs: 120_000,
  });
  const call = assert.rejects(client.get('a'), { code: 'client-closed' });
  // The connection is refused at once. The pause after that takes at least half a minute.
  for (let turn = 0; turn < 50; turn += 1) await new Promise(setImmediate);
  await client.close();
  await call;
});

test('a process ends by itself, whether or not it has closed its client', async () => {
  await using cluster = await FakeCluster.start(3);
  // Each of the three clients alone could keep the process running.
  const use = (end: string): string => `{
    const client = new QuorateClient({ endpoints: ${JSON.stringify([...cluster.endpoints, '127.0.0.1:1'])} });
    await client.put('a', '1');
    console.log((await client.get('a')).text());
    ${end}
  }`;
  const uses = ['await client.close();', '', 'await using again = client;'].map(use);
  const script = ["import { QuorateClient } from '@quorate/client';", ...uses].join('\n');
  const args = ['--conditions=quorate-source', '--input-type=module', '--eval', script];
  const { stdout } = await run(process.execPath, args, { cwd: import.meta.dirname, timeout: 300_000 });
  assert.equal(stdout, '1\n1\n1\n');
});

test('a watch without a loop does not keep a process alive', async () => {
  await using cluster = await FakeCluster.start(1);
  cluster.member(0).tellsWatches = true;
  const script = `import { QuorateClient } from '@quorate/client';
    new QuorateClient({ endpoints: '127.0.0.1:1', timeoutMs: 50 }).watch('a');
    const client = new QuorateClient({ endpoints: ${JSON.stringify(cluster.endpoints)}, timeoutMs: 300_000 });
    client.watch('a');
    await client.watch('b').ready;
    const read = client.watch('c');
    await read.ready;
    await client.put('c', '1');
    for await (const event of read) {
      console.log(event.text());
      break;
    }`;
  const args = ['--conditions=quorate-source', '--input-type=module', '--eval', script];
  const { stdout } = await run(process.execPath, args, { cwd: import.meta.dirname, timeout: 300_000 });
  assert.equal(stdout, '1\n');
});

test('a call frees its slot however it ends', async () => {
  const fault = new Error('a fault of the connection');
  const refusal = { grpcCode: 3, details: 'nested too deep', isStated: true };
  let deep = operation.get('a');
  for (let depth = 0; depth < 300; depth += 1) deep = operation.transaction({ success: [deep] });
  const ends: (() => Promise<UnaryResult>)[] = [
    () => Promise.reject(fault),
    () => {
      throw fault;
    },
    () => Promise.resolve({ ok: true, body: Uint8Array.of(0xff) }),
    () => Promise.resolve({ ok: false, failure: { ...refusal, statedOutcome: 'none', neverSent: false } }),
    () => Promise.resolve({ ok: true, body: new Uint8Array() }),
  ];
  const connection: Connection = {
    isReady: true,
    connect: () => Promise.resolve('ready'),
    forgetFailure: () => undefined,
    unary: () => ends.shift()?.() ?? assert.fail('an attempt was repeated'),
    openStream: () => assert.fail('a stream was opened'),
    close: () => undefined,
  };
  await using client = new QuorateClient({
    ...{ endpoints: '127.0.0.1:1', callsMax: 1, queuedCallsMax: 0 },
    connect: () => connection,
  });
  await assert.rejects(client.get('rejected'), fault);
  await assert.rejects(client.get('thrown'), fault);
  await assert.rejects(client.get('malformed'), { code: 'server-error' });
  await assert.rejects(client.transaction().then(deep).commit(), { code: 'invalid-argument' });
  assert.equal(await client.get('answered'), null);
});
