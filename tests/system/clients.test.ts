/** `quorate clients` and `client.clients` with real members. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { request } from 'node:http';
import { connect } from 'node:net';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from '@quorate/cli/testing';
import { openMember } from 'quorate';
import { eventually } from './harness/eventually.ts';
import { freePorts } from './harness/free-ports.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs, TestCluster } from './harness/test-cluster.ts';

const patient = { timeoutMs: requestTimeoutMs };

/** Sends one request on a connection of its own, and resolves to the status. */
async function overHttp(endpoint, path, options = {}, body = '') {
  const headers = { 'user-agent': 'script/1' };
  const [response] = await once(
    request(`http://${endpoint}${path}`, { ...options, headers, agent: false }).end(body),
    'response',
  );
  await once(response.resume(), 'end');
  return response.statusCode;
}

async function addUsers(client, ...names) {
  for (const name of names) {
    await client.users.add(name, { password: 'secret' });
    await client.users.grantRole(name, name === 'root' ? 'root' : 'all');
  }
}

test('root sees the users of every front and the failed logins, also without a majority', async () => {
  const [memcachedPort] = await freePorts(1);
  const flagsOf = (index) => (index === 0 ? [`--memcached-url=memcached://127.0.0.1:${memcachedPort}`] : []);
  await using cluster = await TestCluster.start({ secure: false, flagsOf });
  await cluster.client.roles.add('all');
  await cluster.client.roles.grantPermission('all', 'readwrite', { prefix: '' });
  await addUsers(cluster.client, 'root', 'files', 'script', 'cache');
  await cluster.client.authentication.enable();
  const [first, second, third] = cluster.members;
  const command = (name, ...more) =>
    runCommand([
      'clients',
      `--endpoints=${first.endpoint}`,
      `--user=${name}:secret`,
      '--timeout=2m',
      ...more,
    ]);

  await using files = cluster.connect({
    endpoints: [second.endpoint],
    user: { name: 'files', password: 'secret' },
  });
  const events = files.watch({ prefix: 'f/' }, { startRevision: 1 })[Symbol.asyncIterator]();
  await Promise.all(Array.from({ length: 50 }, (_, index) => files.put(`f/${index}`, 'x'.repeat(10_000))));
  await events.next();
  assert.equal(
    await overHttp(first.endpoint, '/kv/a', { method: 'PUT', auth: 'script:secret' }, 'value'),
    204,
  );
  for (const auth of ['script:wrong', 'a-password:x'])
    assert.equal(await overHttp(first.endpoint, '/kv/a', { auth }), 401);
  using cache = {
    socket: connect(memcachedPort, '127.0.0.1'),
    [Symbol.dispose]: () => cache.socket.destroy(),
  };
  for (const line of ['set a 0 0 12\r\ncache secret\r\n', 'set a 0 0 1\r\nx\r\n']) {
    cache.socket.write(line);
    assert.equal(String(await once(cache.socket, 'data')), 'STORED\r\n');
  }

  await eventually('all members answer, and the short connection has closed', async () => {
    const { groups, connections, failures } = JSON.parse((await command('root', '--json')).stdout);
    const seen = ['files', 'script', 'cache'].map((name) => {
      // At a follower, the client opens and closes further connections to look for the leader.
      const own = connections.filter(({ user }) => user === name);
      const { member, protocol, userAgent, isClosed } = own.find((each) => !each.isClosed) ?? own[0];
      const { watches, writtenBytesPerSecond } = groups.find(({ user }) => user === name);
      return [member, protocol, userAgent, isClosed, watches, writtenBytesPerSecond > 0];
    });
    assert.deepEqual(seen, [
      [second.name, 'grpc', 'quorate-client', false, 1, true],
      [first.name, 'http', 'script/1', true, 0, true],
      [first.name, 'memcached', '', false, 0, true],
    ]);
    assert.equal(groups[0].user, 'files');
    assert.deepEqual(
      failures.map(({ reason }) => reason),
      ['its password for the user script is wrong', 'its user does not exist'],
    );
  });
  const metrics = await (await fetch(`http://${first.endpoint}/metrics`)).text();
  assert.match(metrics, /^quorate_client_connect_failures_total\{reason="login"\} 2$/m);
  const denied = await command('files');
  assert.deepEqual([denied.code, denied.stdout], [1, '']);
  assert.match(denied.stderr, /permission denied/);

  await events.return();
  for (const member of [second, third]) await member.kill();
  const { code, stdout } = await command('root');
  assert.equal(code, 0);
  assert.match(stdout, /^USER +FROM +CONNECTIONS +REQUESTS\/S +WRITTEN\/S +WATCHES +REFUSED +CERTIFICATE\n/);
  assert.match(stdout, /^cache +127\.0\.0\.1 +1 /m);
  assert.match(stdout, /^127\.0\.0\.1 +1 +\w+ ago +its user does not exist$/m);
  assert.match(
    stdout,
    new RegExp(`clients of ${second.name} are missing: .*\n.*clients of ${third.name} are missing`),
  );
});

for (const shared of [false, true]) {
  test(`the client of ${shared ? 'a shared directory' : 'an embedded member'} is listed by its process`, async () => {
    await using directory = await TemporaryDirectory.create();
    await using member = await openMember({ name: 'app', dataDir: join(directory.path, 'data'), shared });
    await member.client.put('a', 'b', patient);
    const { groups, connections } = await member.client.clients({ ...patient, withConnections: true });
    const host = `app, process ${process.pid}`;
    assert.deepEqual(
      [groups[0].host, groups[0].connections, groups[0].writtenBytesPerSecond > 0],
      [host, 1, true],
    );
    assert.equal(connections.find((each) => each.host === host).protocol, shared ? 'grpc' : 'embedded');
  });
}
