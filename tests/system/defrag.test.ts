/** `quorate defrag` and `client.defragment`, with members in this process. */
import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import { EngineError, Store } from '@quorate/kv';
import { openMember, QuorateClient } from 'quorate';
import { runCommand } from '@quorate/cli/testing';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const listenClientUrls = ['http://127.0.0.1:0'];
const timeoutMs = 120_000;

async function quorate(endpoints: string, ...words: string[]) {
  const timeout = words.some((word) => word.startsWith('--timeout')) ? [] : ['--timeout=2m'];
  return runCommand(['defrag', ...words, ...timeout], { environment: { QUORATE_ENDPOINTS: endpoints } });
}

/** Leaves a tenth of 3 MB, scattered over the file. */
async function fragment(client: QuorateClient): Promise<void> {
  const keys = Array.from({ length: 3000 }, (_, index) => `${index % 10}/${index}`);
  await client.putMany(
    keys.map((key) => [key, 'v'.repeat(1000)]),
    { chunked: true, timeoutMs },
  );
  await client.compact((await client.deleteRange({ from: '1' }, { timeoutMs })).revision, { timeoutMs });
}

test('a cluster is defragmented one member at a time', async (context) => {
  await using directory = await TemporaryDirectory.create();
  await using stack = new AsyncDisposableStack();
  const ports = await freePorts(4);
  const members = Object.fromEntries(['a', 'b', 'c'].map((name, at) => [name, `127.0.0.1:${ports[at]}`]));
  const open = async (name: string, engine: string, more = {}) => {
    const settings = { engine, 'election-timeout': 10_000 };
    const dataDir = join(directory.path, name);
    return stack.use(await openMember({ dataDir, name, members, listenClientUrls, settings, ...more }));
  };
  const [a, b, c] = await Promise.all([open('a', 'sqlite'), open('b', 'segments'), open('c', 'lmdb')]);
  await Promise.all([a.ready, b.ready, c.ready]);
  await fragment(a.client);
  const endpoint = a.clientUrls[0];
  for (const { client } of [b, c]) await client.get('any', { timeoutMs });
  await a.client.addMember([`http://127.0.0.1:${ports[3]}`], { learner: true, timeoutMs });
  const d = await open('d', 'sqlite', { members: { ...members, d: `127.0.0.1:${ports[3]}` }, joins: true });
  await eventually('all members have told their URLs', async () =>
    assert((await a.client.members()).every(({ clientUrls }) => clientUrls.length > 0)),
  );

  await context.test('the command shrinks each engine, keeps the data, and skips a learner', async () => {
    const { code, stdout, stderr } = await quorate(endpoint, '--json');
    assert.deepEqual([code, stderr], [0, '']);
    const results = JSON.parse(stdout).members;
    assert.deepEqual(
      results.map(({ name, skipped }) => skipped ?? name),
      ['a', 'b', 'c', 'it is a learner'],
    );
    for (const { name, beforeBytes, afterBytes } of results.slice(0, 3))
      assert(afterBytes < 1_000_000 && afterBytes < beforeBytes, `${name}: ${beforeBytes} to ${afterBytes}`);
    for (const { client } of [a, b, c])
      assert.equal(await client.count({ prefix: '' }, { serializable: true }), 300);
  });

  await context.test('the command takes one member by its name', async () => {
    assert.match((await quorate(endpoint, 'b')).stdout, /^b: defragmenting .*B\nb: done, .*B remain\n$/);
    for (const [name, code, message] of [
      ['d', 1, /d: .*learner.*Promote the learner/],
      ['x', 1, /there is no member x\. The members are a, b, c, d\./],
      ['', 2, /the member is empty/],
    ]) {
      const result = await quorate(endpoint, name);
      assert.equal(result.code, code, result.stderr);
      assert.match(result.stderr, message);
    }
  });

  await context.test('the client takes each voter once, and the leader last', async (subtest) => {
    const urls = [a, b, c, d].map((each) => each.clientUrls[0]);
    const endpoints = [...urls, endpoint.replace('127.0.0.1', 'localhost')];
    await using client = new QuorateClient({ endpoints, timeoutMs });
    let running = 0;
    const defragment = subtest.mock.method(Store.prototype, 'defragment', async () => {
      assert.equal((running += 1), 1);
      await a.client.get('any');
      running -= 1;
    });
    const done = await client.namespace('n/').defragment();
    assert.deepEqual([done.length, defragment.mock.callCount()], [3, 3]);
    assert.equal(done[2].memberId, (await client.status(endpoint)).leader);
    assert.match(JSON.stringify(done), /"memberId":"\d+"/);
    await assert.rejects(client.defragment('127.0.0.1:1'), { code: 'invalid-argument' });
  });

  await context.test('a full disk fails its member, and the others get their turn', async (subtest) => {
    const { mock } = subtest.mock.method(Store.prototype, 'defragment');
    mock.mockImplementationOnce(async () =>
      Promise.reject(new EngineError('disk-full', 'full', { path: '' })),
    );
    const { code, stdout, stderr } = await quorate(endpoint);
    assert.equal(code, 1);
    assert.match(stderr, /^quorate: a: .*no room for a copy.*needs free disk space[^\n]*\n$/);
    assert.match(stdout, /b: done.*c: done/s);
  });

  await context.test('the command stops while a member may still be copying', async (subtest) => {
    const copy = Promise.withResolvers<void>();
    subtest.after(() => copy.resolve());
    const { mock } = subtest.mock.method(Store.prototype, 'defragment', async () => copy.promise);
    const defragment = Reflect.get(QuorateClient.prototype, 'defragment');
    // A cancellation leaves the outcome unknown, as a timeout does, and needs no clock.
    subtest.mock.method(QuorateClient.prototype, 'defragment', async function (each) {
      const ending = new AbortController();
      const called = defragment.call(this, each, { signal: ending.signal });
      await eventually('the member copies', () => assert.equal(mock.callCount(), 1));
      ending.abort();
      return called;
    });
    const { code, stdout } = await quorate(endpoint, '--json');
    assert.deepEqual([code, mock.callCount()], [5, 1]);
    assert.match(JSON.parse(stdout).members[1].skipped, /has not finished/);
  });

  await context.test('a member that is down fails, and the others get their turn', async () => {
    await b.close();
    const { code, stdout, stderr } = await quorate(endpoint, '--json');
    assert.equal(code, 4, stderr);
    const [first, second, third] = JSON.parse(stdout).members;
    assert.deepEqual(
      [first.afterBytes > 0, typeof second.error, third.afterBytes > 0],
      [true, 'string', true],
    );
  });
});

test('an embedded member is defragmented by its own client, and by its directory', async () => {
  await using directory = await TemporaryDirectory.create();
  const dataDir = join(directory.path, 'data');
  for (const shared of [false, true]) {
    await using member = await openMember({ dataDir, shared });
    await fragment(member.client);
    const [{ beforeBytes, afterBytes }] = await member.client.defragment();
    assert(afterBytes < beforeBytes);
    if (shared) assert.match((await quorate('', `--data-dir=${dataDir}`)).stdout, /default: done/);
  }
});

test('a given endpoint reaches a member whose client URL leads nowhere, and only root may defragment', async () => {
  await using directory = await TemporaryDirectory.create();
  const [port, unused] = await freePorts(2);
  await using member = await openMember({
    dataDir: directory.path,
    user: { name: 'root', password: 'secret' },
    listenClientUrls: [`http://127.0.0.1:${port}`],
    settings: { 'advertise-client-urls': `http://127.0.0.1:${unused}` },
  });
  const { users, roles, authentication } = member.client;
  await users.add('root', { password: 'secret' });
  await users.add('app', { password: 'secret' });
  await roles.add('root');
  await users.grantRole('root', 'root');
  await authentication.enable();
  assert.match((await quorate(`127.0.0.1:${port}`, '--user=root:secret')).stdout, /default: done/);
  const refused = await quorate(`127.0.0.1:${port}`, '--user=app:secret');
  assert.equal(refused.code, 1);
  assert.match(refused.stderr, /Only a user with the role root may defragment/);
});
