import assert from 'node:assert/strict';
import { after, before, beforeEach, describe, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Reservation, SlowRequests } from '@quorate/api';
import { RecordingLogger, testClients } from '@quorate/api/testing';
import { StoreError } from '@quorate/kv';
import { ReplicaError } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import {
  auth as authMessages,
  AuthUserAddRequest,
  PutRequest,
  QuotaChange,
  RangeRequest,
} from '@quorate/protocol';
import type { TestClient } from '../../testing/test-client.ts';
import type { RawClient } from './testing/raw-client.ts';
import { TestCache } from './testing/test-cache.ts';

describe('a client of memcached', () => {
  let cache: TestCache;
  let client: RawClient;

  before(async () => {
    cache = await TestCache.open();
  });

  beforeEach(async () => {
    client = await cache.connect();
    await client.ask('flush_all\r\n');
  });

  after(() => cache[Symbol.asyncDispose]());

  test('its commands run in order, also those that arrive together', async () => {
    const commands = [
      'set a 0 0 1\r\n1',
      'get a',
      'incr a 1',
      'append a 0 0 1\r\n0',
      'get a b',
      'delete a',
      'get a',
    ];
    const replies = await client.ask(commands.map((command) => `${command}\r\n`).join(''));
    const found = (value: string): string => `VALUE a 0 ${value.length}\r\n${value}\r\nEND\r\n`;
    assert.equal(replies, `STORED\r\n${found('1')}2\r\nSTORED\r\n${found('20')}DELETED\r\nEND\r\n`);
  });

  test('a binary request or a TLS handshake is closed at its first byte, and no line in it runs', async () => {
    await client.ask('set motd 0 0 1\r\n1\r\n');
    for (const bytes of ['\x80', '\x80\x01\0\0\r\ndelete motd\r\n', '\x16\x03\x01']) {
      const foreign = await cache.connect();
      foreign.send(bytes);
      assert.equal(await foreign.until('\n'), '(closed)');
    }
    const [binary, secure] = cache.frontend.connected.failures.list();
    assert.match(`${binary.times} ${binary.reason}`, /^2 .*binary protocol.*sess_binary_protocol/);
    assert.match(`${secure.times} ${secure.reason}`, /^1 .*TLS handshake/);
    assert.equal(cache.frontend.logger.count(binary.reason), 1);
    assert.equal(await client.ask('get motd\r\n'), 'VALUE motd 0 1\r\n1\r\nEND\r\n');
  });

  test('data may begin with the first byte of a binary request', async () => {
    client.send('mn\r\nset a 0 0 1\r\n');
    await client.until('MN\r\n');
    assert.equal(await client.ask('\x80\r\n'), 'STORED\r\n');
  });

  test('commands that use different items run at the same time, and share one read of the log', async () => {
    const { member } = cache.frontend;
    await client.ask('set a 0 0 1\r\n1\r\n');
    const reads = member.reads.length;
    assert.match(await client.ask('get a b c d\r\nget e\r\nset f 0 0 1\r\n1\r\nmg a\r\n'), /^VALUE a/);
    assert.equal(member.reads.length - reads, 1);
  });

  test('its items are ordinary keys, which other clients can read and write', async () => {
    const { kv } = cache.frontend.client;
    await client.ask('set greeting 0 0 5\r\nhello\r\n');
    const key = Buffer.from('memcached/greeting');
    const [found] = (await kv.range(RangeRequest.create({ key }))).kvs;
    assert.equal(Buffer.from(found?.value ?? []).toString(), 'hello');
    await kv.put(PutRequest.create({ key, value: Buffer.from('hi') }));
    assert.match(await client.ask('get greeting\r\n'), /\r\nhi\r\n/);
  });

  test('items vanish after their time, which a client can change', async () => {
    await client.ask('set short 0 1 1\r\nx\r\nset touched 0 0 1\r\nx\r\nset long 0 9000 1\r\nx\r\n');
    assert.equal(await client.ask('touch touched 1\r\n'), 'TOUCHED\r\n');
    let found = '';
    do found = await client.ask('get short touched long\r\n');
    while (/short|touched/.test(found));
    assert.match(found, /^VALUE long /);
    const ttl = Number(/t(\d+)/.exec(await client.ask('mg long t\r\n'))?.[1]);
    // It ends up to 0.1% late, and leases count whole seconds.
    assert.ok(ttl <= 9_010 && ttl > 0, `${ttl} seconds are left`);
    assert.equal(await client.ask('mg long t T0\r\nmg long t\r\n'), 'HD t-1\r\nHD t-1\r\n');
  });

  test('increments of many clients all count', async () => {
    await client.ask('set counter 0 0 1\r\n0\r\n');
    const clients = await Promise.all(Array.from({ length: 8 }, async () => cache.connect()));
    const replies = await Promise.all(clients.map(async (each) => each.ask('incr counter 1\r\n'.repeat(25))));
    const numbers = replies.flatMap((text) => text.trim().split('\r\n').map(Number));
    assert.deepEqual(
      numbers.toSorted((one, other) => one - other),
      Array.from({ length: 200 }, (_, n) => n + 1),
    );
  });

  test('one client at a time is told to store an item anew', async () => {
    assert.equal(await client.ask('mg page N6000 v\r\nmg page N6000 v\r\n'), 'VA 0 W\r\n\r\nVA 0 Z\r\n\r\n');
    await client.ask('ms page 3\r\nold\r\nmd page I\r\n');
    assert.equal(await client.ask('mg page v\r\nmg page v\r\n'), 'VA 3 X W\r\nold\r\nVA 3 Z X\r\nold\r\n');
    assert.equal(await client.ask('ms page 3 T6000\r\nnew\r\nmg page v R30\r\n'), 'HD\r\nVA 3\r\nnew\r\n');
    assert.equal(await client.ask('mg page R9000\r\nmg page R9000\r\n'), 'HD W\r\nHD Z\r\n');
  });

  test('a value that is too large is skipped, and the old one is gone', async () => {
    await client.ask('set big 0 0 3\r\nold\r\n');
    const size = 2 * 1024 * 1024;
    const replies = await client.ask(`set big 0 0 ${size}\r\n${'x'.repeat(size)}\r\nget big\r\n`);
    assert.equal(replies, 'SERVER_ERROR object too large for cache\r\nEND\r\n');
    const large = 'y'.repeat(1024 * 1024);
    assert.equal(
      await client.ask(`set big 0 0 ${large.length}\r\n${large}\r\nget big\r\n`),
      `STORED\r\nVALUE big 0 ${large.length}\r\n${large}\r\nEND\r\n`,
    );
  });

  test('a client that closes its side gets the replies to its last commands', async () => {
    client.send('set last 0 0 1 noreply\r\nx\r\nget last\r\n');
    assert.equal(await client.finish(), 'VALUE last 0 1\r\nx\r\nEND\r\n');
  });

  test('garbage is refused, and a line without end closes the connection', async () => {
    assert.equal(await client.ask('\0\x01\r\nget\r\n'), 'ERROR\r\nERROR\r\n');
    client.send('x'.repeat(3_000));
    assert.equal(await client.until('\0'), 'CLIENT_ERROR line too long\r\n(closed)');
    const page = await cache.connect();
    page.send('POST / HTTP/1.1\r\nset a 0 0 1\r\nx\r\n');
    assert.equal(await page.until('\0'), '(closed)');
  });

  test('a request for many items does not keep others waiting', async () => {
    const other = await cache.connect();
    const state = { isDone: false };
    const many = client.ask(`get${' missing'.repeat(10_000)}\r\n`).finally(() => {
      state.isDone = true;
    });
    let answers = 0;
    for (; !state.isDone; answers += 1) await other.ask('');
    assert.equal(await many, 'END\r\n');
    // It would be two or three if all items were read at once.
    assert.ok(answers > 8, `${answers} answers meanwhile`);
  });

  test('it learns whether a failed command may have taken effect', async () => {
    const { member } = cache.frontend;
    member.failure = new ReplicaError('no-leader', 'there is none');
    assert.equal(await client.ask('get a\r\n'), 'SERVER_ERROR etcdserver: no leader\r\n');
    member.failure = new ReplicaError('unknown-outcome', 'the leader is gone');
    assert.match(
      await client.ask('set a 0 0 1\r\nx\r\n'),
      /^SERVER_ERROR .*; the command may have taken effect\r\n$/,
    );
    member.failure = null;
  });

  test('a command that fails after its write says that it may have taken effect', async (context) => {
    const { member } = cache.frontend;
    const refusal = 'SERVER_ERROR etcdserver: no leader';
    const noLeader = async (): Promise<never> =>
      Promise.reject(new ReplicaError('no-leader', 'there is none'));
    await client.ask('set a 0 3600 1\r\n1\r\n');
    context.mock.method(member.leases, 'lifeOf', noLeader);
    assert.equal(await client.ask('mg a t\r\n'), `${refusal}\r\n`);
    for (const command of ['ma a t', 'mg a T7200 t'])
      assert.equal(await client.ask(`${command}\r\n`), `${refusal}; the command may have taken effect\r\n`);
    assert.equal(await client.ask('get a\r\n'), 'VALUE a 0 1\r\n2\r\nEND\r\n');

    // One item more than a step deletes.
    await client.ask(Array.from({ length: 1_000 }, (_, key) => `set ${key} 0 0 0 noreply\r\n\r\n`).join(''));
    const propose = context.mock.method(member, 'propose');
    propose.mock.mockImplementationOnce(noLeader, 0);
    propose.mock.mockImplementationOnce(noLeader, 2);
    assert.equal(await client.ask('flush_all\r\n'), `${refusal}\r\n`);
    assert.equal(await client.ask('flush_all\r\n'), `${refusal}; the command may have taken effect\r\n`);
    assert.match(await client.ask('stats\r\n'), /STAT curr_items 1\r\n/);
  });

  test('monitoring finds the usual numbers', async () => {
    await client.ask('stats reset\r\nset a 0 0 1\r\nx\r\nget a b\r\n');
    const stats = await client.ask('stats\r\n');
    for (const line of ['cmd_set 1', 'get_hits 1', 'get_misses 1', 'curr_items 1', 'evictions 0']) {
      assert.ok(stats.includes(`STAT ${line}\r\n`), `${line} in ${stats}`);
    }
    assert.match(await client.ask('version\r\n'), /^VERSION \d+\.\d+\.\d+/);
  });
});

/** Lets `ada` use the items that begin with `team:`, and turns authentication on. */
async function enableUsers({ auth }: TestClient): Promise<void> {
  await auth.userAdd(AuthUserAddRequest.create({ name: 'root', password: 'root' }));
  await auth.roleAdd({ name: 'root' });
  await auth.userGrantRole({ user: 'root', role: 'root' });
  await auth.userAdd(AuthUserAddRequest.create({ name: 'ada', password: 'two words' }));
  await auth.userAdd(AuthUserAddRequest.create({ name: 'eve', password: 'eve' }));
  await auth.roleAdd({ name: 'team' });
  const perm = {
    permType: authMessages.Permission_Type.READWRITE,
    key: Buffer.from('memcached/team:'),
    rangeEnd: Buffer.from('memcached/team;'),
  };
  await auth.roleGrantPermission({ name: 'team', perm });
  await auth.userGrantRole({ user: 'ada', role: 'team' });
  await auth.authEnable({});
}

test('when users must log in, a client is told nothing before, and may do what its roles permit', async () => {
  await using cache = await TestCache.open();
  const client = await cache.connect();
  await client.ask('set secret 0 0 1\r\nx\r\n');
  await enableUsers(cache.frontend.client);

  const outsider = await cache.connect();
  outsider.send(`get${' key'.repeat(1_000)}`);
  assert.equal(await outsider.until('\0'), 'CLIENT_ERROR line too long\r\n(closed)');
  client.send('get secret\r\nversion\r\nstats\r\nset any 0 0 9\r\nada wrong\r\n');
  assert.equal(
    await client.until('failure\r\n'),
    `${'CLIENT_ERROR unauthenticated\r\n'.repeat(3)}CLIENT_ERROR authentication `,
  );
  client.send('set any 0 0 13\r\nada two words\r\n');
  assert.equal(await client.until('STORED\r\n'), '');
  const team = await client.ask('set team:a 0 60 1\r\nx\r\nincr team:a 1\r\ndelete team:a\r\n');
  assert.equal(team, 'STORED\r\nCLIENT_ERROR cannot increment or decrement non-numeric value\r\nDELETED\r\n');
  assert.equal(
    await client.ask('get secret\r\nflush_all\r\n'),
    'CLIENT_ERROR permission denied\r\n'.repeat(2),
  );
  const size = 2 * 1024 * 1024;
  const tooLarge = `set secret 0 0 ${size} noreply\r\n${'x'.repeat(size)}\r\n`;
  assert.equal(await client.ask(tooLarge), '', 'it may not delete the old value either');
});

test('clients with certificates use the permissions of their own users', async () => {
  await using cache = await TestCache.open();
  const { client: api, member } = cache.frontend;
  await enableUsers(api);
  const connect = async (name: string): Promise<RawClient> => {
    cache.certifiedName = name;
    return cache.connect();
  };
  const [first, second, other] = [await connect('ada'), await connect('ada'), await connect('ada')];
  const eve = await connect('eve');
  await first.ask('set team:counter 0 0 1\r\n0\r\n');

  // The second increment waits for the first one, and eve's comes from the same host meanwhile.
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;
  const proposals = member.proposals.length;
  first.send('incr team:counter 1\r\n');
  while (member.proposals.length === proposals) await other.ask('');
  second.send('incr team:counter 1\r\n');
  eve.send('incr team:counter 1\r\n');
  await other.ask('');
  gate.resolve();
  assert.equal(await eve.until('\r\n'), 'CLIENT_ERROR permission denied');
  assert.deepEqual([await first.until('\r\n'), await second.until('\r\n')], ['1', '2']);
});

test('items that end together share a lease, whoever else is refused meanwhile', async () => {
  await using cache = await TestCache.open(new ManualClock());
  const { client: api, member } = cache.frontend;
  await enableUsers(api);
  cache.certifiedName = 'ada';
  const ada = await cache.connect();
  cache.certifiedName = 'eve';
  const eve = await cache.connect();
  await ada.ask('set team:a 0 9000 1\r\nx\r\n');
  assert.equal(await eve.ask('set team:a 0 9000 1\r\nx\r\n'), 'CLIENT_ERROR permission denied\r\n');
  await ada.ask('set team:b 0 9000 1\r\nx\r\n');
  const leases = Array.from(member.store.leases(), ({ keys }) => keys.size).filter((keys) => keys > 0);
  assert.deepEqual(leases, [2]);
});

test('a command has ten seconds to arrive, and may then take longer', async () => {
  const clock = new ManualClock();
  await using cache = await TestCache.open(clock);
  const { member } = cache.frontend;
  const client = await cache.connect();
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;

  await client.ask('');
  client.send('mn\r\nset a 0 0 5\r\nhe');
  await client.until('MN\r\n');
  await clock.advance(5_000);
  client.send('llo\r\n');
  while (member.proposals.length === 0) await setImmediate();
  await clock.advance(6_000);
  gate.resolve();
  assert.equal(await client.until('\r\n'), 'STORED');

  client.send('mn\r\nset a 0 0 5\r\nhe');
  await client.until('MN\r\n');
  await clock.advance(11_000);
  assert.equal(await client.until('\r\n'), '(closed)');
});

test('a client that goes on after the end of its connection holds it for ten seconds only', async () => {
  const clock = new ManualClock();
  await using cache = await TestCache.open(clock);
  const [client, other] = [await cache.connect(), await cache.connect()];
  client.send('quit\r\n');
  assert.equal(await client.until('\0'), '(closed)');
  client.send('get a\r\n');
  assert.match(await other.ask('stats\r\n'), /curr_connections 2\r/);
  await clock.advance(11_000);
  await other.ask(''); // Meanwhile the server learns that the socket has closed.
  assert.match(await other.ask('stats\r\n'), /curr_connections 1\r/);
});

test('pipelined changes of large items take turns, and are refused together if the cluster fails', async () => {
  await using cache = await TestCache.open(new ManualClock());
  const { member, clients } = cache.frontend;
  const [client, other] = [await cache.connect(), await cache.connect()];
  const commands = ['append 0 0 0 1\r\nx', 'prepend 1 0 0 1\r\nx', 'ms 2 1 MA\r\nx', 'md 3 I'];
  commands.push(...Array.from({ length: 8 }, (_, index) => `replace ${index + 4} 0 0 1\r\nx`));
  for (const key of commands.keys()) {
    await member.propose(
      {
        $case: 'put',
        put: PutRequest.create({ key: Buffer.from(`memcached/${key}`), value: new Uint8Array(2 ** 20) }),
      },
      { deadlineMs: Infinity },
    );
  }
  const gate = Promise.withResolvers<void>();
  member.gate = gate.promise;
  const proposals = member.proposals.length;
  const replies = client.ask(`${commands.join('\r\n')}\r\n`);
  while (member.proposals.length < proposals + 8) await other.ask('');
  await other.ask('');
  assert.equal(member.proposals.length, proposals + 8);
  assert.equal(clients.api.memory.taken, 8 * 2 * 2 ** 20);

  member.failure = new ReplicaError('timed-out', 'there is no majority');
  gate.resolve();
  assert.equal((await replies).match(/^SERVER_ERROR/gm)?.length, commands.length);
  assert.equal(member.proposals.length, proposals + 8, 'no change waits for a timeout of its own');
  assert.equal(clients.api.memory.taken, 0);
});

test('a get that waits long for its read index is logged as a slow range', async () => {
  const clock = new ManualClock();
  const logger = new RecordingLogger();
  await using cache = await TestCache.open(
    clock,
    new SlowRequests({ member: { clock }, logger, thresholdMs: 100, clients: testClients(clock) }),
  );
  const { member } = cache.frontend;
  const client = await cache.connect();
  const { promise, resolve } = Promise.withResolvers<void>();
  member.gate = promise;
  const reply = client.ask('get a\r\n');
  while (member.reads.length === 0) await setImmediate();
  await clock.advance(300);
  resolve();
  assert.equal(await reply, 'END\r\n');
  assert.equal(logger.count('slow request: KV/Range took 300 ms'), 1);
});

describe('a store that finds no room', () => {
  const outOfMemory = /^SERVER_ERROR out of memory storing object.*\r\n/;
  const old = 'VALUE k 0 3\r\nold\r\nEND\r\n';

  async function openWithQuota(): Promise<TestCache> {
    const cache = await TestCache.open();
    const quotaChange = QuotaChange.create({ prefix: Buffer.from('memcached/'), maxBytes: 20 });
    await cache.frontend.member.propose({ $case: 'quotaChange', quotaChange }, { deadlineMs: Infinity });
    return cache;
  }

  test('deletes the old item if it is unconditional, before the next command for that item runs', async () => {
    await using cache = await openWithQuota();
    const client = await cache.connect();
    for (const line of [
      'set k 0 0 16',
      'set k 0 6000 16',
      'ms k 16',
      'ms k 16 q T6000',
      'set k 0 0 16 noreply',
    ]) {
      const refused = `${line}\r\n${'x'.repeat(16)}\r\n`;
      const replies = await client.ask(`set k 0 0 3 noreply\r\nold\r\n${refused}get k\r\n`);
      assert.equal(outOfMemory.test(replies), !line.endsWith('noreply'), line);
      assert.equal(replies.replace(outOfMemory, ''), 'END\r\n', line);
      const later = await client.ask(`${refused}set k 0 0 3 noreply\r\nnew\r\nget k\r\n`);
      assert.equal(later.replace(outOfMemory, ''), 'VALUE k 0 3\r\nnew\r\nEND\r\n', line);
    }
  });

  test('keeps the old item if it is conditional', async () => {
    await using cache = await openWithQuota();
    const client = await cache.connect();
    const cas = /c(\d+)/.exec(await client.ask('ms k 3 c\r\nold\r\n'))?.[1];
    for (const line of ['replace k 0 0 16', 'append k 0 0 16', `cas k 0 0 16 ${cas}`, `ms k 16 C${cas}`]) {
      const replies = await client.ask(`${line}\r\n${'x'.repeat(16)}\r\nget k\r\n`);
      assert.match(replies, outOfMemory, line);
      assert.equal(replies.replace(outOfMemory, ''), old, line);
    }
  });

  test('deletes the old item if the member has no memory to receive the new one', async (context) => {
    await using cache = await TestCache.open();
    const client = await cache.connect();
    await client.ask('set k 0 0 3\r\nold\r\n');
    context.mock.method(Reservation.prototype, 'tryResize', (bytes: number) => bytes < 2 ** 16);
    client.send(`set k 0 0 ${2 ** 20}\r\n${'x'.repeat(2 ** 16 + 1)}`);
    assert.match(await client.until('\r\n'), /^SERVER_ERROR .*too many requests/);
    assert.equal(await (await cache.connect()).ask('get k\r\n'), 'END\r\n');
  });

  test('deletes the old item at every limit, but not in an outage', async (context) => {
    await using cache = await TestCache.open();
    const client = await cache.connect();
    const propose = context.mock.method(cache.frontend.member, 'propose');
    for (const [error, left] of [
      [new StoreError('no-space'), 'END\r\n'],
      [new ReplicaError('request-too-large', ''), 'END\r\n'],
      [new ReplicaError('too-many-leases', ''), 'END\r\n'],
      [new ReplicaError('overloaded', 'no compaction made room for the write in time'), 'END\r\n'],
      [new ReplicaError('no-leader', ''), old],
      [new ReplicaError('unknown-outcome', ''), old],
    ] as const) {
      await client.ask('set k 0 0 3\r\nold\r\n');
      propose.mock.mockImplementationOnce(async () => Promise.reject(error));
      assert.match(await client.ask('set k 0 0 3\r\nnew\r\n'), /^SERVER_ERROR/);
      assert.equal(await client.ask('get k\r\n'), left, error.code);
    }
  });
});
