/** Runs `quorate/opentelemetry` with OpenTelemetry's own packages. Their setup is global, so this file has a process of its own. */
import assert from 'node:assert/strict';
import { AsyncLocalStorage } from 'node:async_hooks';
import { subscribe, tracingChannel } from 'node:diagnostics_channel';
import { once } from 'node:events';
import { beforeEach, test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { inspect } from 'node:util';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { context, SpanStatusCode, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import { FakeCluster } from '@quorate/client/testing';
import { OperationMethod } from '@quorate/protocol';
import { networkConnector, parseEndpoint, type UnaryResult } from '@quorate/client';
import { openMember, operation, QuorateClient } from 'quorate';
import { traceQuorate } from 'quorate/opentelemetry';
import { withTestCluster } from 'quorate/testing';
import { z } from 'zod';
import { freePorts } from './harness/free-ports.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

const exporter = new InMemorySpanExporter();
context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
trace.setGlobalTracerProvider(
  new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }),
);
traceQuorate();

const tracer = trace.getTracer('test');
const parents = new Map<string | undefined, string>([[undefined, 'none']]);
const activeName = (): string | undefined => parents.get(trace.getActiveSpan()?.spanContext().spanId);

/** Runs code in a span of this name. */
function within<Result>(name: string, code: () => Result): Result {
  const span = tracer.startSpan(name);
  parents.set(span.spanContext().spanId, name);
  return context.with(trace.setSpan(context.active(), span), code);
}

/** The spans that have ended since the last time, as `parent > method` and their events. */
function takeSpans(): string[] {
  const spans = exporter.getFinishedSpans().map(({ name, parentSpanContext, events }) => {
    const method = name.replace('quorate ', '');
    return [parents.get(parentSpanContext?.spanId), '>', method, ...events.map((each) => each.name)].join(
      ' ',
    );
  });
  exporter.reset();
  return spans;
}

let open = 0;
const published: string[] = [];
const record = (message: unknown): void => void published.push(inspect(message, { depth: null }));
tracingChannel('quorate:call').subscribe({
  start: () => void (open += 1),
  end: record,
  asyncStart: record,
  asyncEnd: () => void (open -= 1),
  error: record,
});
for (const name of ['retry', 'hedge', 'endpoint', 'background']) subscribe(`quorate:${name}`, record);

beforeEach(() => {
  exporter.reset();
  published.length = open = 0;
});

test('each public call is one span below that of its caller', () =>
  withTestCluster({ members: 1, seed: 1 }, async ({ client }) => {
    const numbers = client.values('numbers/', z.number());
    const done: string[] = [];
    const call = async <Result>(method: string, make: () => Promise<Result>): Promise<Result> =>
      within(`for ${method}`, async () => {
        const result = await make();
        assert.equal(activeName(), `for ${method}`);
        done.push(`for ${method} > ${method}`);
        return result;
      });
    await call('put', () => client.put('a', '1'));
    await call('put', () => client.put('b', '1', { ttlSeconds: 3_600 }));
    await call('set', () => client.set('c', '1'));
    await call('get', () => client.get('a'));
    await call('increment', () => client.increment('a'));
    await call('expire', () => client.expire('a', 3_600));
    await call('putIfMissing', () => client.putIfMissing('d', '1'));
    await call('getMany', () => client.getMany(['a', 'b']));
    await call('transaction.commit', () => client.transaction().then(operation.get('a')).commit());
    await call('range', () => Array.fromAsync(client.range({ prefix: '' }, { pageSize: 1 })));
    await call('range', async () => {
      for await (const entry of client.range({ prefix: '' })) if (entry.text() !== '') break;
    });
    await call('versions', () => Array.fromAsync(client.versions('a')));
    await call('values.put', () => numbers.put('n', 1));
    await call('values.update', () => numbers.update('n', (n = 0) => n + 1));
    await call('values.list', () => Array.fromAsync(numbers.list()));
    await (await call('values.liveMap', () => numbers.liveMap())).close();
    const lease = await call('grantLease', () => client.grantLease({ ttlSeconds: 3_600 }));
    await call('lease.revoke', () => lease.revoke());
    const lock = await call('lock', () => client.lock('l'));
    await call('lock.release', () => lock.release());
    const leadership = await call('campaign', () => client.campaign('e', 'me'));
    for await (const leader of client.observe('e')) if (leader.entry.text() === 'me') break;
    await call('leadership.resign', () => leadership.resign());
    await call('jobs.list', () => client.jobs.list());
    await call('members', () => client.members());
    await call('roles.add', () => client.roles.add('reader'));
    assert.deepEqual(takeSpans(), done);
    assert.equal(open, 0);
  }));

test('the calls of a function that the client runs are spans of their own', () =>
  withTestCluster({ members: 1, seed: 1 }, async ({ client }) => {
    const validate = async (value: unknown) => client.count({ prefix: 'x' }).then(() => ({ value }));
    const checked = { '~standard': { version: 1, vendor: 'test', validate } } as const;
    await within('request', async () => {
      let afterLoss: Promise<unknown> | undefined;
      await client.lock('l', async ({ signal }) => {
        signal.addEventListener('abort', () => void (afterLoss = client.ttl('a')));
        await client.values('numbers/', checked).update('n', async () => client.increment('a'));
      });
      await afterLoss;
    });
    const methods = ['count', 'increment', 'lock', 'ttl', 'values.update'];
    assert.deepEqual(
      takeSpans().sort(),
      methods.map((method) => `request > ${method}`),
    );
  }));

test('puts that wait for the session or for each other keep their own parents and retries through a failover', () =>
  withTestCluster({ members: 3, seed: 1 }, async (cluster) => {
    const { client } = cluster;
    const names = ['a', 'b', 'c', 'd', 'e', 'f'];
    const putAll = async (): Promise<unknown> =>
      Promise.all(names.map((name, index) => within(name, () => client.put(`key ${index % 3}`, name))));
    // They wait for the client session.
    await putAll();
    assert.deepEqual(
      takeSpans()
        .map((span) => span.replace(' endpoint', ''))
        .sort(),
      names.map((name) => `${name} > put`),
    );
    await cluster.advance(2_000);
    await putAll();
    exporter.reset();
    assert(cluster.leader !== null);
    const putting = putAll();
    cluster.kill(cluster.leader);
    await putting;
    const spans = takeSpans().sort();
    assert.equal(spans.length, names.length);
    for (const [index, span] of spans.entries())
      assert.match(span, new RegExp(`^${names[index]} > put.* retry`));
  }));

test('each put of a batch has its own retries and hedges', async () => {
  await using directory = await TemporaryDirectory.create();
  const address = `127.0.0.1:${(await freePorts(1))[0]}`;
  await using member = await openMember({ dataDir: directory.path, listenClientUrls: [`http://${address}`] });
  await member.ready;
  const options = {
    endpoints: [address, '127.0.0.1:1'],
    preferLeader: false,
    random: () => 0,
    timeoutMs: 600_000,
  };
  // Both endpoints lead to the member. The first batch gets no answer, and its copy is refused together with it.
  const overNetwork = networkConnector(options);
  const refused = Promise.withResolvers<UnaryResult>();
  const failure = {
    grpcCode: 14,
    details: 'it stops',
    isStated: true,
    statedOutcome: 'none',
    neverSent: false,
  } as const;
  let batches = 0;
  await using client = new QuorateClient({
    ...options,
    connect: (_endpoint, credentials) => {
      const connection = overNetwork(parseEndpoint(address), credentials);
      const unary = connection.unary.bind(connection);
      connection.unary = (attempt) => {
        if (attempt.operation !== OperationMethod.PUT_MANY) return unary(attempt);
        if ((batches += 1) === 2) refused.resolve({ ok: false, failure });
        return refused.promise;
      };
      return connection;
    },
  });
  await client.put('a', '1');
  exporter.reset();
  const names = ['a', 'b', 'c'];
  await Promise.all(names.map((name) => within(name, () => client.put(name, '2'))));
  assert.deepEqual(
    takeSpans()
      .map((span) => span.replaceAll(' endpoint', '').split(' ', 5).join(' '))
      .sort(),
    names.map((name) => `${name} > put hedge retry`),
  );
});

test('a hedge, a retry and a change of endpoint are events of the call that has them', async () => {
  await using cluster = await FakeCluster.start(2);
  const { endpoints } = cluster;
  const options = { endpoints, preferLeader: false, random: () => 0, timeoutMs: 600_000 };
  await using steady = new QuorateClient({ ...options, hedging: false });
  await steady.get('a');
  cluster.member(0).faults.push({ kind: 'disconnect', when: 'before' });
  await Promise.all([
    within('unlucky', () => steady.get('a')),
    within('other', () => steady.health(endpoints[1])),
  ]);
  const events = exporter
    .getFinishedSpans()
    .flatMap((span) => span.events.map(({ attributes }) => attributes));
  assert.deepEqual(takeSpans().sort(), ['none > get', 'other > health', 'unlucky > get retry endpoint']);
  assert.deepEqual([events[0]?.['endpoint'], events[0]?.['code']], [endpoints[0], 'unavailable']);
  assert.deepEqual(events[1], { from: endpoints[0], to: endpoints[1] });

  await using hedging = new QuorateClient(options);
  cluster.member(0).always = { kind: 'hang' };
  await within('late', () => hedging.get('a'));
  const { attributes } = exporter.getFinishedSpans()[0] ?? assert.fail();
  assert.equal([attributes['server.address'], attributes['server.port']].join(':'), endpoints[1]);
  assert.deepEqual(takeSpans(), ['late > get hedge']);
});

test('a run of a job has no span, and still sees the storages of the program', () =>
  withTestCluster({ members: 1, seed: 1 }, async (cluster) => {
    const { client } = cluster;
    const tenant = new AsyncLocalStorage<string>();
    const seen: unknown[] = [];
    const work = async (): Promise<void> => {
      await client.put('a', '1');
      seen.push([activeName(), tenant.getStore()]);
    };
    const job = await within('request', () =>
      tenant.run('acme', () => client.schedule('j', '* * * * * *', work)),
    );
    await cluster.until(() => seen.length === 2);
    await job.close();
    assert.deepEqual(seen, [
      ['none', 'acme'],
      ['none', 'acme'],
    ]);
    assert.deepEqual(takeSpans(), ['request > schedule', 'none > put', 'none > put']);
  }));

test('the renewals of a lease and the reads of a live value are neither spans nor in one', () =>
  withTestCluster({ members: 1, seed: 1 }, async (cluster) => {
    const { client } = cluster;
    const seen = new Set<unknown>();
    const noted = z.number().refine(() => seen.add(activeName()));
    const lease = await within('request', () => client.grantLease({ ttlSeconds: 5 }));
    const live = await within('request', () => client.values('numbers/', noted).live('n'));
    lease.lost.addEventListener('abort', () => seen.add(activeName()));
    const lost = once(lease.lost, 'abort');
    await client.put('numbers/n', '1');
    await cluster.advance(20_000);
    await client.revokeLease(lease.id);
    await lost;
    await live.close();
    assert.deepEqual([live.current, ...seen], [1, 'none']);
    const calls = ['request > grantLease', 'request > values.live', 'none > put', 'none > revokeLease'];
    assert.deepEqual(takeSpans(), calls);
  }));

test('connections, leases, watches and jobs do not keep alive the span in which they began', async () => {
  await using directory = await TemporaryDirectory.create();
  const endpoints = `127.0.0.1:${(await freePorts(1))[0]}`;
  await using member = await openMember({
    dataDir: directory.path,
    listenClientUrls: [`http://${endpoints}`],
  });
  await member.ready;
  await using client = new QuorateClient({ endpoints, timeoutMs: 600_000 });
  const { span, job, live } = await within('request', async () => {
    await client.grantLease({ ttlSeconds: 3_600 });
    return {
      span: new WeakRef(trace.getActiveSpan() ?? assert.fail()),
      job: await client.schedule('j', '0 3 1 1 *', () => undefined),
      live: await client.live('a'),
    };
  });
  setFlagsFromString('--expose-gc');
  const collect = runInNewContext('gc') as () => void;
  for (let round = 0; round < 20 && span.deref() !== undefined; round += 1) {
    await client.get('a');
    await nextIteration();
    collect();
  }
  const isAlive = span.deref() !== undefined;
  await Promise.all([job.close(), live.close()]);
  assert.equal(isAlive, false);
});

test('a failed call ends its span with the code, and no message has a value or a password', () =>
  withTestCluster({ members: 1, seed: 1 }, async ({ client }) => {
    const quoting = z.string().refine(() => false, { error: ({ input }) => `not ${String(input)}` });
    await client.put('texts/a', '"secret"');
    await client.get('texts/a');
    await client.users.add('ada', { password: 'secret' });
    exporter.reset();
    await assert.rejects(client.values('texts/', quoting).get('a'), /secret/);
    const own = new RangeError('secret');
    await assert.rejects(
      client.values('texts/').update('a', () => Promise.reject(own)),
      (error) => error === own,
    );
    await assert.rejects(Array.fromAsync(client.range({ prefix: '' }, { revision: 1_000 })));
    assert.throws(() => client.range({ prefix: '' }, { order: 'secret' } as never));
    assert.deepEqual(
      exporter.getFinishedSpans().map(({ status, attributes }) => [status.code, attributes['error.type']]),
      ['invalid-value', 'RangeError', 'future-revision', 'invalid-argument'].map((type) => [
        SpanStatusCode.ERROR,
        type,
      ]),
    );
    assert.match(published.join(), /users\.add/);
    assert.doesNotMatch(published.join(), /secret|Uint8Array|Buffer/);
  }));

test('the span of a transaction has the number of its runs', () =>
  withTestCluster({ members: 1, seed: 1 }, async (cluster) => {
    const { client } = cluster;
    const other = cluster.startProcess('other').client;
    await client.transact(async (tx) => {
      if ((await tx.get('a')) === null) await other.put('a', '1');
      tx.put('a', '2');
    });
    await assert.rejects(client.values('').update('a', () => undefined));
    assert.deepEqual(
      exporter
        .getFinishedSpans()
        .map(({ name, attributes }) => [name, attributes['quorate.transaction.runs']]),
      [
        ['quorate put', undefined],
        ['quorate transact', 2],
        ['quorate values.update', 1],
      ],
    );
  }));

test('spans have the server, also in a batch, the code of a failure and the label of a transaction', async () => {
  await using directory = await TemporaryDirectory.create();
  const [port] = await freePorts(1);
  const endpoints = `http://127.0.0.1:${port}`;
  await using member = await openMember({ dataDir: directory.path, listenClientUrls: [endpoints] });
  await member.ready;
  await using client = new QuorateClient({ endpoints, timeoutMs: 600_000 });
  exporter.reset();
  await client.transact((tx) => tx.put('a', '1'), { label: 'checkout' });
  await assert.rejects(client.put('a', '2', { ifRevision: 0 }));
  await Promise.all(['a', 'b', 'c'].flatMap((key) => [client.put(key, '1'), client.get(key)]));
  await member.client.put('a', '1');
  const names = ['server.address', 'server.port', 'db.response.status_code', 'quorate.transaction.label'];
  assert.deepEqual(
    exporter.getFinishedSpans().map(({ attributes }) => names.flatMap((name) => attributes[name] ?? [])),
    [
      ['127.0.0.1', port, 'checkout'],
      ['127.0.0.1', port, 'conflict'],
      ...Array.from({ length: 6 }, () => ['127.0.0.1', port]),
      [],
    ],
  );
});

test('tracing that was started twice makes one span, and none after its stop', (t) =>
  withTestCluster({ members: 1, seed: 1 }, async ({ client }) => {
    t.after(() => void traceQuorate());
    const stop = traceQuorate();
    await client.get('a');
    stop();
    await client.get('a');
    assert.deepEqual(takeSpans(), ['none > get']);
  }));
