import assert from 'node:assert/strict';
import { EventEmitter } from 'node:events';
import { test } from 'node:test';
import { ClientsReport } from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { replicaFailure } from '../errors/error-table.ts';
import { RecordingLogger } from '../testing/recording-logger.ts';
import { mergeFailures, mergeGroups } from './client-groups.ts';
import { ConnectFailures } from './connect-failures.ts';
import { ConnectedClients } from './connected-clients.ts';

const hostOf = (number) => `10.1.${number >> 8}.${number & 255}`;

function member() {
  const clock = new ManualClock();
  const clients = new ConnectedClients({
    name: 'n1',
    clock,
    failures: new ConnectFailures(clock, new RecordingLogger()),
    certificateOf: (socket) => socket.certificate,
    isOldSecret: (issuer) => issuer === 'old',
  });
  const connect = (remoteAddress, certificate) => {
    const socket = Object.assign(new EventEmitter(), { remoteAddress, remotePort: 5_000, certificate });
    clients.connect(socket, 'grpc');
    return socket;
  };
  const send = (connection, user, { requests = 1, failure = null, bytes = 0, agent = 'app' } = {}) => {
    const metadata = (name) => (name === 'user-agent' ? agent : null);
    const caller = { connection, author: user && { user, revision: 1 }, metadata };
    clients.count(caller, clock.monotonicMs(), requests, failure, bytes);
  };
  const report = async (memberId = 0n, after = 0) => {
    const made = clients.report({ memberId, after });
    await clock.advance(0);
    return made;
  };
  const connections = async () => {
    const all = [];
    let next = 0;
    do {
      const page = await report(1n, next);
      all.push(...page.connections);
      ({ next } = page);
    } while (next !== 0);
    return all;
  };
  const rows = async () =>
    (await report()).groups.map((each) => [each.user, each.host, each.connections, each.closedConnections]);
  return { clock, clients, connect, send, report, connections, rows };
}

test('rates cover the last minute, and the client with the most load comes first', async () => {
  const { clock, clients, connect, send, report } = member();
  const [reader, writer] = [connect('10.0.0.5'), connect('::ffff:10.0.0.8')];
  for (let second = 0; second < 180; second += 1) {
    send(reader, 'patroni', { requests: second < 100 ? 9_000 : 50 });
    send(writer, 'files', { requests: 10, bytes: 1_000_000 });
    await clock.advance(1_000);
  }
  const [files, patroni] = (await report()).groups;
  assert.deepEqual([files.user, files.host, patroni.user], ['files', '10.0.0.8', 'patroni']);
  assert.deepEqual([files.requestsPerSecond, files.writtenBytesPerSecond], [10, 1_000_000]);
  assert.equal(patroni.requestsPerSecond, 50);
  assert.deepEqual(clients.busiest(), files);
  await clock.advance(65_000);
  assert.deepEqual(
    (await report()).groups.map((each) => each.requestsPerSecond),
    [0, 0],
  );
  assert.equal(clients.busiest(), undefined);
});

test('a request that is refused before its login is checked counts for the user of its connection', async () => {
  const { clock, clients, connect, send, report } = member();
  const socket = connect('10.0.0.8');
  send(socket, 'files');
  send(socket, undefined, { requests: 7, failure: replicaFailure('overloaded'), bytes: 500 });
  send(socket, undefined, { failure: replicaFailure('no-leader') });
  send(socket, undefined, { failure: replicaFailure('cancelled') });
  const { groups } = await report();
  assert.deepEqual(
    groups.map((each) => [each.user, each.refused, each.writtenBytesPerSecond]),
    [['files', 8, 0]],
  );
  assert.equal(clients.overloaded.read(clock.monotonicMs()), 7);
});

test('each user of a proxy has its own requests, and the connection counts once', async () => {
  const { connect, send, report } = member();
  const proxy = connect('10.0.0.2');
  for (const user of ['ada', 'bob', 'ada', 'ada', 'bob']) send(proxy, user, { requests: 5 });
  const { groups } = await report();
  assert.deepEqual(
    groups.map((each) => [each.user, each.requestsPerSecond, each.connections]),
    [
      ['ada', 3, 0],
      ['bob', 2, 1],
    ],
  );
});

test('a closed connection counts for a minute, unless it has sent no request', async () => {
  const { clock, connect, send, rows, connections } = member();
  const [short, probe] = [connect('10.0.0.1'), connect('10.0.0.2')];
  send(short, 'cron');
  assert.deepEqual(await rows(), [
    ['cron', '10.0.0.1', 1, 0],
    ['', '10.0.0.2', 1, 0],
  ]);
  for (const socket of [short, probe]) socket.emit('close');
  await clock.advance(50_000);
  assert.deepEqual(await rows(), [['cron', '10.0.0.1', 0, 1]]);
  assert.deepEqual(
    (await connections()).map((each) => [each.user, each.isClosed, each.ageMs]),
    [['cron', true, 50_000]],
  );
  await clock.advance(15_000);
  assert.deepEqual([await rows(), await connections()], [[], []]);
});

test('names and user agents are cut and escaped', async () => {
  const { connect, send, connections } = member();
  send(connect('10.0.0.1'), 'a\u001B[2J\nb', { agent: `\u202E${'x'.repeat(16_000)}` });
  const [{ user, userAgent }] = await connections();
  assert.equal(user, String.raw`a\x1b[2J\nb`);
  assert.equal(userAgent, String.raw`\xe2\x80\xae${'x'.repeat(88)}...`);
});

test('a flood from many addresses hides neither a busy client nor an old certificate, and is forgotten', async () => {
  const { clients, connect, send, report, connections } = member();
  const script = connect('10.0.0.8');
  send(script, 'files', { requests: 50 });
  script.emit('close');
  connect('10.0.0.5', { name: 'patroni', issuer: 'old', expiresMs: 1 });
  const first = connect(hostOf(0));
  const forgotten = clients.trafficOf({ connection: first });
  first.emit('close');
  for (let number = 1; number < 5_000; number += 1) {
    const socket = connect(hostOf(number));
    send(socket, undefined);
    socket.emit('close');
  }
  const { groups, isPartial } = await report();
  assert.deepEqual(
    [groups.length, isPartial, groups[0].user, groups.at(-1).user],
    [251, true, 'files', 'patroni'],
  );
  assert.equal(groups.at(-1).certificates[0].isFromOldSecret, true);
  assert.equal((await connections()).length, 501);
  assert.notEqual(clients.trafficOf({ connection: connect(hostOf(0)) }), forgotten);
});

test('the pages list each connection once, and the largest report fits into the answer to a peer', async () => {
  const { clients, connect, send, report, connections } = member();
  const long = '\u4E00'.repeat(103);
  for (let number = 0; number < 1_000; number += 1) {
    const socket = connect(hostOf(number), { name: long, issuer: 'old', expiresMs: 1 });
    send(socket, long, { agent: long });
    clients.failures.add(socket, 'client-certificate', long.repeat(9));
    if (number % 3 === 0) socket.emit('close');
  }
  const hosts = (await connections()).map(({ host }) => host);
  assert.deepEqual(
    hosts,
    Array.from({ length: 1_000 }, (_, number) => hostOf(number)),
  );
  for (const made of [await report(), await report(1n)])
    assert.ok(ClientsReport.encode(made).finish().length < 900 * 1024);
});

test('the reports of several members add up by user and host', async () => {
  const groups = [];
  for (const issuer of ['old', 'new', 'new']) {
    const { connect, send, report } = member();
    send(connect('10.0.0.8', { name: 'files', issuer, expiresMs: 1 }), undefined, { requests: 5, bytes: 50 });
    groups.push(...(await report()).groups);
  }
  const [sum, other] = mergeGroups(groups);
  assert.deepEqual(
    [sum.user, sum.connections, sum.requestsPerSecond, sum.writtenBytesPerSecond, other],
    ['files', 3, 3, 30, undefined],
  );
  assert.deepEqual(
    sum.certificates.map((each) => each.isFromOldSecret),
    [true, false],
  );
  const failure = (reason, times, lastAgoMs) => ({ host: '10.0.0.9', reason, times, lastAgoMs });
  assert.deepEqual(mergeFailures([failure('a', 3, 9), failure('b', 2, 7), failure('b', 2, 5)]), [
    failure('b', 4, 5),
    failure('a', 3, 9),
  ]);
});
