import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import {
  kvService,
  OperationBatch,
  OperationMethod,
  operationsService,
  PutRequest,
  RangeRequest,
  WatchCreateRequest,
  WatchRequest,
  watchService,
} from '@quorate/protocol';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { type CallKind, GreedyClients, grpcMessage, type Sent } from './harness/greedy-clients.ts';
import { TestCluster } from './harness/test-cluster.ts';

const mib = 1024 * 1024;
const capBytes = 512 * mib;
const value = Buffer.alloc(mib, 'v');
const key = Buffer.from('large/0');
const all = { key: Buffer.from('large/'), rangeEnd: Buffer.from('large0') };
const allInJson = { key: all.key.toString('base64'), range_end: all.rangeEnd.toString('base64') };

const put = PutRequest.encode(PutRequest.create({ key: Buffer.from('written'), value })).finish();
const get = RangeRequest.encode(RangeRequest.create({ key })).finish();
const list = RangeRequest.encode(RangeRequest.create(all)).finish();

function watch(range: Partial<WatchCreateRequest>): Uint8Array {
  const createRequest = WatchCreateRequest.create({ ...range, startRevision: 1 });
  return WatchRequest.encode({ requestUnion: { $case: 'createRequest', createRequest } }).finish();
}

type Ports = { readonly client: number; readonly memcached: number };
type Load = (clients: GreedyClients, ports: Ports) => readonly Sent[];

function times<Each>(count: number, make: () => Each): Each[] {
  return Array.from({ length: count }, make);
}

function grpc(path: string, request: Uint8Array, kind: CallKind, calls: number): Load {
  const message = grpcMessage(request);
  return (clients, ports) =>
    times(40, () => clients.grpcConnection(ports.client)).flatMap((connection) =>
      times(calls, () => clients.grpc(connection, path, message, kind)),
    );
}

function operations(method: OperationMethod, request: Uint8Array, count: number, streams: number): Load {
  const each = { method, request, sequence: 0, nonce: 0 };
  const batch = OperationBatch.create({
    operations: times(count, () => each).map((one, id) => ({ ...one, id })),
  });
  return grpc(
    operationsService.methods.execute.path,
    OperationBatch.encode(batch).finish(),
    'unread stream',
    streams,
  );
}

function json(path: string, request: object, connections: number): Load {
  const body = Buffer.from(JSON.stringify(request));
  return (clients, ports) => times(connections, () => clients.json(ports.client, path, body));
}

function memcached(commands: string, connections: number): Load {
  const bytes = Buffer.from(commands);
  return (clients, ports) => times(connections, () => clients.memcached(ports.memcached, bytes));
}

/** A refused `set` deletes its item, so the flood of writes must leave alone the item that a later phase reads. */
function setItem(name: 'item' | 'written'): string {
  return `set ${name} 0 0 ${mib}\r\n${value.toString()}\r\n`;
}

/** The requests of a phase are sent at the same time. Each phase asks for several times the budget. */
const phases: Readonly<Record<string, readonly Load[]>> = {
  'large puts': [
    grpc(kvService.methods.put.path, put, 'unary', 4),
    operations(OperationMethod.PUT, put, 1, 4),
    json('/v3/kv/put', { key: 'anNvbg==', value: value.toString('base64') }, 100),
    memcached(setItem('written'), 160),
  ],
  'unread values': [
    grpc(kvService.methods.range.path, get, 'unary', 12),
    operations(OperationMethod.RANGE, get, 8, 2),
    memcached(`get${' item'.repeat(8)}\r\n`, 100),
  ],
  'unread lists in JSON': [json('/v3/kv/range', allInJson, 40)],
  'unread lists over gRPC': [grpc(kvService.methods.range.path, list, 'unary', 1)],
  'unread watches': [
    grpc(watchService.methods.watch.path, watch(all), 'unread stream', 8),
    json('/v3/watch', { create_request: { ...allInJson, start_revision: 1 } }, 100),
  ],
  'idle watches': [grpc(watchService.methods.watch.path, watch({ key }), 'idle stream', 12)],
};

/**
 * RESOURCE_EXHAUSTED in each protocol, and on a slow machine a timeout. A client that is still sending, or does not read, may
 * only see the end of its connection.
 */
const allowed = /^(ok|closed|status (8|4|14)|HTTP (429|503|504)|SERVER_ERROR .*)$/;

function statusBytes(status: string, name: string): number {
  return 1024 * Number(new RegExp(`${name}:\\s*(\\d+)`).exec(status)?.[1]);
}

/**
 * `ulimit -d` also counts what Node.js reserves and never touches: 512 MiB for code, the stacks of its threads, and 64 MiB
 * for the threads of the engine. The test also asserts that the resident memory never reaches the cap.
 */
function dataLimitKib(): number {
  const script = 'require("node:fs").readFileSync("/proc/self/status", "utf8")';
  const status = execFileSync(process.execPath, ['--print', script], { encoding: 'utf8' });
  return (capBytes + 64 * mib + statusBytes(status, 'VmData') - statusBytes(status, 'RssAnon')) / 1024;
}

const skip = process.platform !== 'linux' && 'it reads /proc';

test('with 512 MiB, overload ends in typed errors, and the member goes on', { skip }, async (context) => {
  const [memcachedPort = 0] = await freePorts(1);
  const flags = [`--memcached-url=memcached://127.0.0.1:${memcachedPort}`];
  await using cluster = await TestCluster.prepare({ members: 1, flags, secure: false });
  const member = cluster.member(0);
  member.command = ['sh', '-c', `ulimit -d ${dataLimitKib()} && exec "$@"`, 'sh', ...member.command];
  await cluster.startAll();
  assert.match(member.output(), /memory budget \d{2,3} MiB/);
  const ports = { client: member.plan.clientPort, memcached: memcachedPort };
  for (let index = 0; index < 8; index += 1) await cluster.client.put(`large/${index}`, value);
  await requestLarge(ports);

  for (const [name, loads] of Object.entries(phases)) {
    using clients = new GreedyClients();
    const sent = loads.flatMap((load) => load(clients, ports));
    await Promise.all(sent.map(async ({ began }) => began));
    const outcomes = Map.groupBy(await Promise.all(sent.map(async (each) => each.outcome())), String);
    assert(member.isRunning, `${name}: ${member.lastOutput()}`);
    const peakBytes = statusBytes(readFileSync(`/proc/${member.pid}/status`, 'utf8'), 'VmHWM');
    const counts = [...outcomes].map(([outcome, { length }]) => `${length} ${outcome}`).join(', ');
    context.diagnostic(`${name}: ${counts}; at most ${Math.round(peakBytes / mib)} MiB so far`);
    for (const outcome of outcomes.keys()) assert.match(outcome, allowed, name);
    assert(peakBytes < capBytes, `${name}: the member has taken ${peakBytes} bytes; ${member.lastOutput()}`);
  }

  await eventually('the member takes large requests again', async () => requestLarge(ports));
  assert.equal(await member.stop(), 0);
});

test('the largest request passes each front with the smallest budget for it', { skip }, async () => {
  const [memcachedPort = 0] = await freePorts(1);
  const limits = ['--max-request-bytes=8MiB', '--memory-budget-bytes=213MiB'];
  const flags = [`--memcached-url=memcached://127.0.0.1:${memcachedPort}`, ...limits];
  await using cluster = await TestCluster.start({ members: 1, flags, secure: false });
  const port = cluster.member(0).plan.clientPort;
  const largest = Buffer.alloc(8 * mib - 4_096, 'v');
  const body = { key: key.toString('base64'), value: largest.toString('base64') };
  using clients = new GreedyClients();
  const client = cluster.connect({ requestMaxBytes: 8 * mib });
  await client.put(key, largest);
  assert.equal((await client.get(key))?.value.length, largest.length);
  await client.close();
  for (const path of ['/v3/kv/put', '/v3/kv/range']) {
    assert.equal(await clients.json(port, path, Buffer.from(JSON.stringify(body))).outcome(), 'ok', path);
  }
  const item = Buffer.from(`set item 0 0 ${largest.length}\r\n${largest.toString()}\r\n`);
  assert.equal(await clients.memcached(memcachedPort, item).outcome(), 'ok');
});

/** Makes a large request in each protocol, which must succeed. */
async function requestLarge(ports: Ports): Promise<void> {
  using clients = new GreedyClients();
  const connection = clients.grpcConnection(ports.client);
  const sent = [
    clients.grpc(connection, kvService.methods.put.path, grpcMessage(put), 'unary'),
    clients.json(ports.client, '/v3/kv/range', Buffer.from(JSON.stringify(allInJson))),
    clients.memcached(ports.memcached, Buffer.from(setItem('item'))),
  ];
  assert.deepEqual(await Promise.all(sent.map(async (each) => each.outcome())), ['ok', 'ok', 'ok']);
}
