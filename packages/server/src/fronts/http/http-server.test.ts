import assert from 'node:assert/strict';
import { once } from 'node:events';
import type { Socket } from 'node:net';
import { test } from 'node:test';
import { AlarmRequest_AlarmAction, AlarmType, PutRequest } from '@quorate/protocol';
import { ReplicaError } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { TestFrontend } from '../../testing/test-frontend.ts';
import { until } from '../../testing/until.ts';

async function get(frontend: TestFrontend, path: string, init: RequestInit = {}) {
  const response = await fetch(frontend.url + path, init);
  const type = response.headers.get('content-type') ?? '';
  return { status: response.status, type, body: await response.text(), headers: response.headers };
}

test('gRPC and HTTP/1.1 share one port', async () => {
  await using frontend = await TestFrontend.open();
  await frontend.client.kv.put(PutRequest.create({ key: Buffer.from('a') }));
  assert.equal((await get(frontend, '/version')).status, 200);
  await frontend.client.kv.put(PutRequest.create({ key: Buffer.from('b') }));
});

test("the version has etcd's format", async () => {
  await using frontend = await TestFrontend.open();
  const { status, type, body } = await get(frontend, '/version');
  assert.equal(status, 200);
  assert.equal(type, 'application/json');
  const { etcdserver, ...rest } = JSON.parse(body) as Record<string, string>;
  assert.match(etcdserver ?? '', /^\d+\.\d+\.\d+$/);
  assert.deepEqual(rest, { etcdcluster: etcdserver, storage: etcdserver });
});

test('a member that reaches a majority is healthy', async () => {
  await using frontend = await TestFrontend.open();
  assert.deepEqual(JSON.parse((await get(frontend, '/health')).body), { health: 'true', reason: '' });
  assert.equal((await get(frontend, '/livez')).body, 'ok\n');
  assert.equal((await get(frontend, '/readyz')).body, 'ok\n');
  assert.equal(
    (await get(frontend, '/readyz?verbose')).body,
    '[+]data_corruption ok\n[+]serializable_read ok\n[+]linearizable_read ok\n[+]non_learner ok\n[+]disk ok\n[+]protected_mode ok\nok\n',
  );
  assert.ok(frontend.member.reads.length >= 3, 'health and readiness ask the cluster');
});

test('a member without a leader is alive, but not ready', async () => {
  await using frontend = await TestFrontend.open();
  frontend.member.leader = null;
  frontend.member.failure = new ReplicaError('no-leader', 'nobody leads');
  const { status, body } = await get(frontend, '/health');
  assert.equal(status, 503);
  assert.deepEqual(JSON.parse(body), { health: 'false', reason: 'RAFT NO LEADER' });
  assert.equal((await get(frontend, '/health?serializable=true')).status, 200);
  assert.equal((await get(frontend, '/livez')).status, 200);
  const ready = await get(frontend, '/readyz');
  assert.equal(ready.status, 503);
  assert.equal(
    ready.body,
    '[+]data_corruption ok\n[+]serializable_read ok\n[-]linearizable_read failed: nobody leads\n[+]non_learner ok\n[+]disk ok\n[+]protected_mode ok\n',
  );
  const without = await get(frontend, '/readyz?verbose&exclude=linearizable_read&exclude=non_learner');
  assert.equal(
    without.body,
    '[+]data_corruption ok\n[+]serializable_read ok\n[+]disk ok\n[+]protected_mode ok\nok\n',
  );
});

test('a member whose disk hangs fails every probe, and says why', async () => {
  await using frontend = await TestFrontend.open();
  frontend.member.health.diskHungMs = 2_500;
  for (const path of ['/livez', '/readyz', '/livez/disk', '/health', '/health?serializable=true']) {
    const { status, body } = await get(frontend, path);
    assert.equal(status, 503, path);
    assert.match(body, /the disk hangs: a write to the log has had no answer for 2\.5 s/);
  }
  assert.equal((await get(frontend, '/livez?exclude=disk')).status, 200);
});

test('each check of a probe has its own path', async () => {
  await using frontend = await TestFrontend.open();
  assert.equal(
    (await get(frontend, '/livez/serializable_read?verbose')).body,
    '[+]serializable_read ok\nok\n',
  );
  frontend.member.failure = new ReplicaError('no-leader', 'nobody leads');
  assert.equal((await get(frontend, '/readyz/linearizable_read')).status, 503);
  assert.equal((await get(frontend, '/readyz/data_corruption')).status, 200);
  assert.equal((await get(frontend, '/livez/linearizable_read')).status, 404);
  const raised = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.CORRUPT, memberID: 0xabcn };
  frontend.member.failure = null;
  await frontend.member.propose({ $case: 'alarm', alarm: raised }, { deadlineMs: 1_000 });
  assert.equal(
    (await get(frontend, '/readyz/data_corruption')).body,
    '[-]data_corruption failed: alarm activated: CORRUPT\n',
  );
});

test('a member with an alarm is unhealthy, unless the request excludes the alarm', async () => {
  await using frontend = await TestFrontend.open();
  const raised = { action: AlarmRequest_AlarmAction.ACTIVATE, alarm: AlarmType.NOSPACE, memberID: 0xabcn };
  await frontend.member.propose({ $case: 'alarm', alarm: raised }, { deadlineMs: 1_000 });
  const { status, body } = await get(frontend, '/health');
  assert.equal(status, 503);
  assert.deepEqual(JSON.parse(body), { health: 'false', reason: 'ALARM NOSPACE' });
  assert.equal((await get(frontend, '/health?exclude=NOSPACE')).status, 200);
});

test('a member is unhealthy if a read fails', async () => {
  await using frontend = await TestFrontend.open();
  frontend.member.failure = new ReplicaError('timed-out', 'no answer in time');
  const { body } = await get(frontend, '/health');
  assert.deepEqual(JSON.parse(body), { health: 'false', reason: 'RANGE ERROR:no answer in time' });
});

test('any other path is not found, and the response is JSON', async () => {
  await using frontend = await TestFrontend.open();
  for (const path of ['/', '/metrics-of-another-day', '/../version', '/version/', '//x']) {
    const { status, type, body } = await get(frontend, path);
    if (path === '/../version') continue; // The client itself makes /version of it.
    assert.equal(status, 404, path);
    assert.equal(type, 'application/json');
    assert.equal((JSON.parse(body) as { error: string }).error, 'not found');
  }
});

test('only GET and HEAD are allowed', async () => {
  await using frontend = await TestFrontend.open();
  const { status, headers } = await get(frontend, '/health', { method: 'POST', body: 'x'.repeat(100_000) });
  assert.equal(status, 405);
  assert.equal(headers.get('allow'), 'GET, HEAD');
  assert.equal((await get(frontend, '/health', { method: 'HEAD' })).status, 200);
});

async function received(socket: Socket): Promise<string> {
  const chunks: Buffer[] = [];
  socket.on('data', (chunk: Buffer) => chunks.push(chunk));
  await once(socket, 'close');
  return Buffer.concat(chunks).toString();
}

test('an invalid request target is harmless', async () => {
  await using frontend = await TestFrontend.open();
  for (const target of ['http://[', '*', 'http://a:b:c/', '\\\\x']) {
    const socket = await frontend.connect();
    socket.write(`GET ${target} HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n`);
    assert.match(await received(socket), /^HTTP\/1\.1 4\d\d /, target);
  }
  assert.deepEqual(frontend.logger.lines, []);
});

test('garbage and endless headers close the connection', async () => {
  await using frontend = await TestFrontend.open();
  for (const bytes of [
    Buffer.alloc(1000, 0xff),
    Buffer.from('PRX * HTTP/1.1\r\n\r\n'),
    Buffer.from('\r\n\r\n\r\nx'),
  ]) {
    const socket = await frontend.connect();
    socket.write(bytes);
    assert.match(await received(socket), /^HTTP\/1\.1 400 /);
  }
  const endless = await frontend.connect();
  endless.write(`GET /version HTTP/1.1\r\nX-Long: ${'x'.repeat(20_000)}`);
  assert.match(await received(endless), /^HTTP\/1\.1 431 /);
});

test('requests may arrive byte by byte', async () => {
  await using frontend = await TestFrontend.open();
  const socket = await frontend.connect();
  socket.setNoDelay(true);
  const answer = received(socket);
  for (const character of 'GET /livez HTTP/1.1\r\nHost: x\r\nConnection: close\r\n\r\n') {
    socket.write(character);
    await new Promise((resolve) => setTimeout(resolve, 1));
  }
  assert.match(await answer, /^HTTP\/1\.1 200 OK\r\n[^]*ok\n$/);
});

test('a pipelined read sees the write before it, also if the client has ended its side', async () => {
  await using frontend = await TestFrontend.open();
  const request = (line: string, body = ''): string =>
    `${line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const socket = await frontend.connect();
  socket.end(
    request('PUT /kv/a', 'one') +
      request('GET http://localhost/kv/a') +
      request('POST /v3/kv/put', '{"key":"YQ==","value":"dHdv"}') +
      request('POST /v3/kv/range', '{"key":"YQ==","serializable":true}'),
  );
  assert.match(await received(socket), /^HTTP\/1\.1 204 [^]*\r\n\r\noneHTTP[^]*"value":"dHdv"/);
});

test('a pipelined transaction that only reads stays between the writes around it', async () => {
  await using frontend = await TestFrontend.open();
  const request = (line: string, body: string): string =>
    `${line} HTTP/1.1\r\nHost: localhost\r\nContent-Length: ${body.length}\r\n\r\n${body}`;
  const read = request(
    'POST /v3/kv/txn',
    '{"success":[{"request_range":{"key":"YQ==","serializable":true}}]}',
  );
  const socket = await frontend.connect();
  socket.end(
    request('PUT /kv/a', 'one') + request('PUT /kv/a', 'two') + read + request('PUT /kv/a', 'three'),
  );
  assert.match(await received(socket), /"value":"dHdv"/);
});

test('a connection is closed if it sends nothing, or no complete request, for too long', async () => {
  const clock = new ManualClock();
  await using frontend = await TestFrontend.open(clock);
  const silent = await frontend.connect();
  const slow = await frontend.connect();
  slow.write('GET /version HTTP/1.1\r\n');
  const patient = await frontend.connect();
  patient.write('GET /version HTTP/1.1\r\nHost: x\r\n\r\n');
  await once(patient, 'data');
  const refusal = received(slow);
  await clock.advance(10_000);
  assert.match(await refusal, /^HTTP\/1\.1 408 /);
  await clock.advance(600_000);
  await until('the other two still wait', () => clock.pendingTimers === 2);
  const gone = [silent, patient].map(received);
  await clock.advance(10_000);
  await Promise.all(gone);
  await until('no timer is left', () => clock.pendingTimers === 0);
});

test('a connection serves one request after the other', async () => {
  await using frontend = await TestFrontend.open();
  const socket = await frontend.connect();
  let answers = '';
  socket.on('data', (chunk: Buffer) => {
    answers += chunk.toString();
  });
  for (let number = 1; number <= 3; number += 1) {
    socket.write('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n');
    await until('an answer comes', () => answers.split('HTTP/1.1 200').length === number + 1);
  }
});

test('the cost of a connection does not grow with their number', async () => {
  await using frontend = await TestFrontend.open();
  const warnings: Error[] = [];
  const warned = (warning: Error): number => warnings.push(warning);
  process.on('warning', warned);
  const sockets = await Promise.all(Array.from({ length: 50 }, () => frontend.connect()));
  let answers = 0;
  for (const socket of sockets) {
    socket.on('data', () => {
      answers += 1;
    });
    socket.write('GET /livez HTTP/1.1\r\nHost: x\r\n\r\n');
  }
  await until('all have their answer', () => answers >= 50);
  process.off('warning', warned);
  assert.deepEqual(warnings, [], 'no listener is left on anything shared');
});

test('unhealthy answers and failed checks are counted', async () => {
  await using frontend = await TestFrontend.open();
  const paths = ['health', 'readyz/linearizable_read'];
  for (const path of paths) await fetch(`${frontend.url}/${path}`);
  frontend.member.failure = new ReplicaError('no-leader', 'nobody leads');
  for (const path of [...paths, ...paths]) await fetch(`${frontend.url}/${path}`);
  const { successes, failures, checks } = frontend.statistics.health;
  assert.deepEqual([successes, failures], [1, 2]);
  const check = { probe: 'readyz', name: 'linearizable_read', successes: 1, failures: 2, isHealthy: false };
  assert.deepEqual(checks, [check]);
});
