import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdtempDisposable } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { QuorateClient } from '@quorate/client';
import { FakeMember, type FakeWatch, toPut, warningsOf } from '@quorate/client/testing';
import { openMember } from 'quorate';
import { openTestCluster } from 'quorate/testing';
import { QuoratePubSub } from './pubsub.ts';
import { startMember } from './testing/test-member.ts';

const client = await startMember();

/** Records what its listener gets, as `channel:message`. */
class Inbox {
  readonly got: string[] = [];
  #changed = Promise.withResolvers<void>();

  readonly listener = (message: string, channel: string): void => {
    this.got.push(`${channel}:${message}`);
    this.#changed.resolve();
    this.#changed = Promise.withResolvers();
  };

  async until(entry: string): Promise<string[]> {
    while (!this.got.includes(entry)) await this.#changed.promise;
    return this.got;
  }
}

function open(context: TestContext, own = client): QuoratePubSub {
  const pubsub = new QuoratePubSub({ client: own });
  context.after(() => pubsub.close());
  return pubsub;
}

async function subscribe(pubsub: QuoratePubSub, channels: string | string[]): Promise<Inbox> {
  const inbox = new Inbox();
  await pubsub.subscribe(channels, inbox.listener);
  return inbox;
}

test('publish ignores the index and the array that map passes', async (context) => {
  const pubsub = open(context);
  const inbox = await subscribe(pubsub, 'mapped');
  await Promise.all(['x', 'y'].map(pubsub.publish.bind(pubsub, 'mapped')));
  assert.deepEqual(await inbox.until('mapped:y'), ['mapped:x', 'mapped:y']);
});

/** Resolves when all earlier messages have been delivered. */
async function drain(pubsub: QuoratePubSub): Promise<void> {
  const inbox = await subscribe(pubsub, 'end');
  await pubsub.publish('end', '');
  await inbox.until('end:');
  await pubsub.unsubscribe('end');
}

test('all subscribers see one order, which keeps that of each publisher across channels', async (context) => {
  const [one, other] = [open(context), open(context)];
  const [near, far] = [await subscribe(one, ['a', 'b']), await subscribe(open(context), ['a', 'b'])];
  const sent = (name: string): string[] =>
    Array.from({ length: 100 }, (_, count) => `${'ab'[count % 2]}:${name}${count}`);
  const calls: Promise<void>[] = [];
  for (const [index, entry] of sent('x').entries()) {
    calls.push(one.publish(entry[0], entry.slice(2)), other.publish(entry[0], `y${index}`));
    if (index % 10 === 0) await setImmediate();
  }
  await Promise.all(calls);
  await one.publish('a', 'ü \n"');
  assert.deepEqual(await far.until('a:ü \n"'), await near.until('a:ü \n"'));
  for (const name of ['x', 'y']) {
    assert.deepEqual(
      far.got.filter((entry) => entry[2] === name),
      sent(name),
    );
  }
  const { items } = await client.rangePage({ prefix: 'pubsub/' });
  assert.deepEqual(
    items.map((entry) => [entry.keyText(), entry.lease !== 0n]),
    [['pubsub/messages', true]],
  );
});

test('a pattern knows only the star, and does not backtrack', async (context) => {
  const pubsub = open(context);
  const long = 'a'.repeat(10_000);
  const channels = ['', 'a', 'aa', 'a.b', 'a\nb', 'a?', '[a]', long];
  const expected = {
    '*': channels,
    'a*a': ['aa', long],
    'a**b': ['a.b', 'a\nb'],
    '*.*': ['a.b'],
    'a?': ['a?'],
    '[a]*': ['[a]'],
    [`${'*a'.repeat(100)}*b*`]: [],
  };
  const got: Record<string, string[]> = {};
  for (const pattern of Object.keys(expected)) {
    got[pattern] = [];
    await pubsub.pSubscribe(pattern, (message, channel) => message === 'hi' && got[pattern].push(channel));
  }
  await Promise.all(channels.map((channel) => pubsub.publish(channel, 'hi')));
  await drain(pubsub);
  assert.deepEqual(got, expected);
});

test('a listener counts once for a channel, and unsubscribe takes the arguments of node-redis', async (context) => {
  const pubsub = open(context);
  const [one, other] = [await subscribe(pubsub, ['a', 'b', 'a']), await subscribe(pubsub, ['a', 'b', 'c'])];
  await pubsub.subscribe('a', one.listener);
  await pubsub.pSubscribe(['c*'], one.listener);
  const round = async (): Promise<string[]> => {
    await Promise.all(['a', 'b', 'c'].map((channel) => pubsub.publish(channel, '')));
    await drain(pubsub);
    return [one, other].map(({ got }) => got.splice(0).join(''));
  };
  assert.deepEqual(await round(), ['a:b:c:', 'a:b:c:']);
  await pubsub.unsubscribe(['a', 'unknown'], one.listener);
  assert.deepEqual(await round(), ['b:c:', 'a:b:c:']);
  await pubsub.unsubscribe('b');
  assert.deepEqual(await round(), ['c:', 'a:c:']);
  await pubsub.unsubscribe();
  assert.deepEqual(await round(), ['c:', '']);
  await pubsub.pUnsubscribe();
  await Promise.all([pubsub.subscribe('a', one.listener), pubsub.unsubscribe('a')]);
  assert.deepEqual(await round(), ['', '']);
});

test('a listener gets no message that was published before it subscribed', async (context) => {
  const pubsub = open(context);
  const early = await subscribe(pubsub, 'a');
  const published = pubsub.publish('a', 'old');
  const late = await subscribe(pubsub, 'a');
  await Promise.all([published, pubsub.publish('a', 'new')]);
  assert.deepEqual([await late.until('a:new'), await early.until('a:new')], [['a:new'], ['a:old', 'a:new']]);
});

test('a listener that throws or a foreign value stops no delivery', async (context) => {
  const uncaught: string[] = [];
  process.setUncaughtExceptionCaptureCallback((error) => uncaught.push(error.message));
  context.after(() => process.setUncaughtExceptionCaptureCallback(null));
  const pubsub = open(context);
  await pubsub.subscribe('a', (message) => assert.fail(message));
  const inbox = await subscribe(pubsub, 'a');
  const warnings = await warningsOf(async () => {
    await pubsub.publish('a', '1');
    for (const value of ['text', '{}']) await client.put('pubsub/messages', value);
    await pubsub.publish('a', '2');
    assert.deepEqual(await inbox.until('a:2'), ['a:1', 'a:2']);
  });
  assert.deepEqual(uncaught, ['1', '2']);
  assert.equal(warnings.filter((text) => text.startsWith('QuoratePubSub: another program')).length, 2);
});

test('wrong arguments and too many bytes are refused', async (context) => {
  const pubsub = open(context);
  const { listener } = new Inbox();
  for (const value of [Buffer.of(1), {}, 1, null, undefined] as never[]) {
    await assert.rejects(pubsub.publish('a', value), /a message must be a string/);
    await assert.rejects(pubsub.publish(value, 'a'), /a channel must be a string/);
    await assert.rejects(pubsub.pSubscribe(['a', value], listener), /a pattern must be a string/);
    await assert.rejects(pubsub.subscribe('a', value), /listener must be a function/);
  }
  const subscribeLoosely = pubsub.subscribe.bind(pubsub) as (...values: unknown[]) => Promise<void>;
  await assert.rejects(subscribeLoosely('a', listener, true), /no bufferMode/);
  await assert.rejects(pubsub.publish('a', 'x'.repeat(16 * 1024 * 1024)), { code: 'client-overloaded' });
  assert.throws(() => new QuoratePubSub({} as never), /`client` is missing/);
});

test('close writes what was published, may be repeated, and refuses later calls', async (context) => {
  const inbox = await subscribe(open(context), 'a');
  const pubsub = open(context);
  const closed = { code: 'client-closed' };
  const calls = [pubsub.publish('a', 'last'), assert.rejects(subscribe(pubsub, 'a'), closed)];
  await Promise.all([pubsub.close(), pubsub.close()]);
  assert.match((await client.get('pubsub/messages'))?.text() ?? '', /last/);
  await Promise.all([...calls, inbox.until('a:last'), pubsub.unsubscribe('a')]);
  await assert.rejects(pubsub.publish('a', ''), closed);
  await assert.rejects(pubsub.pSubscribe('*', inbox.listener), closed);
});

test('subscribing needs permission for the prefix', async (context) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-pubsub-'));
  const user = { name: 'ada', password: 'secret' };
  await using member = await openMember({ dataDir: directory.path, engine: 'memory', user });
  const patient = { timeoutMs: 600_000 };
  await member.client.roles.add('root', patient);
  for (const name of ['root', 'ada']) await member.client.users.add(name, { password: 'secret', ...patient });
  await member.client.users.grantRole('root', 'root', patient);
  await member.client.authentication.enable(patient);
  await assert.rejects(subscribe(open(context, member.client), 'a'), { code: 'permission-denied' });
});

test('no message is missed or repeated while each host of a shared store closes', async (context) => {
  await using directory = await mkdtempDisposable(join(tmpdir(), 'quorate-pubsub-'));
  const options = { dataDir: directory.path, shared: true };
  await using first = await openMember(options);
  await using second = await openMember(options);
  await using publishing = await openMember(options);
  await using subscribing = await openMember(options);
  const inbox = await subscribe(open(context, subscribing.client), 'a');
  const publisher = open(context, publishing.client);
  const sent: string[] = [];
  for (const host of [first, second]) {
    const closing = host.close();
    for (let count = 0; count < 20; count += 1)
      await publisher.publish('a', String(sent.push(`a:${sent.length + 1}`)));
    await closing;
  }
  assert.deepEqual(await inbox.until('a:40'), sent);
});

test('in an outage subscribe rejects and changes nothing, and a loss by compaction is a warning', async (context) => {
  await using cluster = await openTestCluster({ members: 1 });
  const worker = cluster.startProcess('worker');
  const [publisher, pubsub] = [open(context, cluster.client), open(context, worker.client)];
  const inbox = await subscribe(pubsub, 'a');
  await drain(pubsub);
  cluster.partition(worker);
  await assert.rejects(pubsub.subscribe(['a', 'b'], inbox.listener), { isOutage: true });
  // The connection breaks meanwhile, so that it cannot deliver anything late.
  await cluster.advance(120_000);
  await publisher.publish('a', 'lost');
  await cluster.client.put('other', '1');
  await cluster.client.compact((await cluster.client.put('other', '2')).revision);
  await publisher.publish('b', 'not subscribed');
  await publisher.publish('a', 'kept');
  const warnings = await warningsOf(async () => {
    cluster.heal();
    assert.deepEqual(await inbox.until('a:kept'), ['a:kept']);
  });
  assert.match(warnings.join(), /^QuoratePubSub: this process has missed messages: .*compacted/);
});

test('a failed watch resumes without a write, follows a restore, and ends with close', async (context) => {
  const member = await FakeMember.start();
  context.after(() => member.stop());
  await using remote = new QuorateClient({ endpoints: member.endpoint });
  const stream = async (index: number): Promise<FakeWatch> => {
    while (!member.watches[index]?.requests.length) await setImmediate();
    return member.watches[index];
  };
  const tell = (watch: FakeWatch, message: string, revision: number): void => {
    const event = toPut(`pubsub/messages@${revision}`);
    const kv = { ...event.kv!, value: Buffer.from(JSON.stringify(['a', message])) };
    watch.respond(revision, { events: [{ ...event, kv }] });
  };
  const pubsub = open(context, remote);
  const early = await subscribe(pubsub, 'a');
  const first = await stream(0);
  const start = first.created.startRevision;
  // The watch lags behind this write, and behind the second subscription.
  await remote.put('other', '');
  const late = await subscribe(pubsub, 'a');
  tell(first, 'old', start);
  tell(first, 'one', 50);
  await late.until('a:one');
  const warnings = await warningsOf(async () => {
    first.fail(12, 'unknown service');
    const second = await stream(1);
    assert.equal(second.created.startRevision, 51);
    tell(second, 'two', 51);
    await late.until('a:two');
    second.fail(14, 'gone');
    const third = await stream(2);
    third.clusterId = 0xc2n;
    third.respond(1, { created: true });
    await once(process, 'warning');
    const fourth = await stream(3);
    assert.equal(fourth.created.startRevision, start + 1);
    tell(fourth, 'three', start + 1);
    assert.deepEqual(await late.until('a:three'), ['a:one', 'a:two', 'a:three']);
  });
  assert.deepEqual(early.got, ['a:old', ...late.got]);
  assert.match(
    warnings.join('\n'),
    /messages are delayed: .*\n.*has missed messages: the cluster was restored/,
  );
  assert.equal(member.calls.filter((call) => call === 'Put').length, 1);
  await pubsub.close();
  const last = await stream(3);
  while (!last.isGone && last.requests.at(-1)?.requestUnion?.$case !== 'cancelRequest') await setImmediate();
});
