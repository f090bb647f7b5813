import assert from 'node:assert/strict';
import { once } from 'node:events';
import { mkdir, mkdtemp, readdir, rename, rm, symlink, unlink, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { freePorts } from '@quorate/bench';
import { type QuorateClient, QuorateError } from '@quorate/client';
import { DataDirectory } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import type { EmbeddedMember } from './embedded-member.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { openMember, restoreMember } from './open-member.ts';

/** So long that requests succeed on a busy machine. */
const patient = { timeoutMs: 120_000 };

/** Opens members in one directory, and closes them after the test. */
async function setUp(context: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-embedded-'));
  const [a, b, c, elsewhere] = (await freePorts(4)).map((port) => `127.0.0.1:${port}`);
  assert.ok(a !== undefined && b !== undefined && c !== undefined && elsewhere !== undefined);
  const opened: EmbeddedMember[] = [];
  context.after(async () => {
    await Promise.all(opened.map(async (member) => member.close()));
    await rm(directory, { recursive: true });
  });
  const open = async (name: string, options: Partial<OpenMemberOptions> = {}): Promise<EmbeddedMember> => {
    const member = await openMember({ dataDir: join(directory, name), name, engine: 'memory', ...options });
    opened.push(member);
    return member;
  };
  return { directory, members: { a, b, c }, elsewhere, open };
}

/** Retries a read until its error has these words: a member needs a moment to notice what is wrong. */
async function failureOf(client: QuorateClient, words: RegExp): Promise<QuorateError> {
  for (const deadlineMs = Date.now() + patient.timeoutMs; ; await sleep(10)) {
    const error = await client.get('key', { timeoutMs: 200 }).catch((thrown: unknown) => thrown);
    if (error instanceof QuorateError && words.test(error.message)) return error;
    assert.ok(Date.now() < deadlineMs, error instanceof Error ? error.message : 'the read succeeds');
  }
}

test('names the members that it cannot reach, and is ready when a majority runs', async (context) => {
  const { members, open } = await setUp(context);
  const a = await open('a', { members });
  let isReady = false;
  void a.ready.then(() => (isReady = true));
  const error = await failureOf(a.client, /ECONNREFUSED.*ECONNREFUSED/);
  assert.equal(error.isOutage, true);
  assert.match(error.message, /^member a cannot reach a majority of its cluster: /);
  for (const name of ['b', 'c'] as const) assert.ok(error.message.includes(`${name} at ${members[name]} (`));
  assert.match(error.hint ?? '', /member\.ready/);
  const watch = a.client.watch('key', { patienceMs: 0 });
  await assert.rejects(watch.batches().next(), { code: 'no-leader', message: /cannot reach a majority/ });
  const renewal = a.client.renewLease(1n, { timeoutMs: 200 });
  await assert.rejects(renewal, { isOutage: true, message: /cannot reach a majority/ });
  // The second write waits for the client session that the first one opens.
  const first = a.client.put('first', 'value', patient);
  await assert.rejects(a.client.put('second', 'value', { timeoutMs: 200 }), /cannot reach a majority/);
  assert.equal(isReady, false);

  await open('b', { members });
  await a.ready;
  await first;
});

test('is not ready if it is closed first, whether or not the program asks', async (context) => {
  const { members, open } = await setUp(context);
  await (await open('a', { members })).close();
  const member = await open('a', { members });
  const message = /^member a was closed before it was ready: it cannot reach a majority/;
  const refusal = assert.rejects(member.ready, { name: 'ServerError', code: 'start-cancelled', message });
  await member.close();
  await refusal;
});

test('without members, the ids of the leases of locks ascend, so that waiters sort in the order of arrival', async (context) => {
  const { client } = await (await setUp(context)).open('a', {});
  for (let n = 0; n < 10; n += 1) await client.lock(`locks/${n}`, { ttlSeconds: 3_600 });
  const leases = (await Array.fromAsync(client.range({ prefix: 'locks/' }))).map(({ lease }) => lease);
  assert.equal(leases.length, 10);
  assert.deepEqual(
    leases,
    leases.toSorted((one, other) => (one < other ? -1 : 1)),
  );
});

for (const isAlone of [true, false]) {
  const title = isAlone
    ? 'without members, downtime ends locks, leaderships, registrations and runs, but no lease that the program grants'
    : 'with members, downtime ends no lock, leadership, registration or run';
  test(title, async (context) => {
    const { members, open } = await setUp(context);
    const options = isAlone ? {} : { members: { a: members.a } };
    const first = await open('a', options);
    const { client } = first;
    const hour = { ttlSeconds: 3_600 };
    // Without `ready`, the first lock comes before the new store has raised its cluster version.
    await client.lock('owned/lock', hour);
    await client.namespace('owned/').tryLock('tried', hour);
    await client.campaign('owned/campaign', 'a', hour);
    await (await client.register('owned/service', 'a', hour)).ready;
    const [leading, running] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    const work = (begun: () => void, signal: AbortSignal) => (begun(), once(signal, 'abort'));
    await client.lead('owned/lead', ({ signal }) => work(leading.resolve, signal), hour);
    await client.schedule('job', '* * * * * *', ({ signal }) => work(running.resolve, signal), hour);
    await Promise.all([leading.promise, running.promise]);
    const lease = await client.grantLease(hour);
    await client.lock('owned/given', { lease });
    const leases = await client.leases();
    assert.equal(leases.length, 7);
    for (const id of leases) assert.equal((await client.leaseStatus(id))?.forKeys, undefined);
    await first.close();

    const { now } = Date;
    context.mock.method(Date, 'now', () => now() + 2 * 3_600_000);
    const second = await open('a', options);
    await second.ready;
    const taken = await second.client.tryLock('owned/lock', hour);
    assert.equal(taken !== null, isAlone);
    await taken?.release();
    assert.deepEqual(new Set(await second.client.leases()), new Set(isAlone ? [lease.id] : leases));
  });
}

test('says that it is not where the others call it', async (context) => {
  const { members, elsewhere, open } = await setUp(context);
  await (await open('a', { members })).close();
  const moved = await open('a', { members: { ...members, a: elsewhere } });
  const { hint } = await failureOf(moved.client, /changing members does not update a stored address/);
  assert.match(hint ?? '', /client\.updateMember\(0x\w+n, /);
  await moved.close();
  await failureOf((await open('a')).client, /without the option members it does not listen/);
});

test('says why it has stopped, and keeps the data of a member that has served', async (context) => {
  const { directory, members: three, open } = await setUp(context);
  const members = { a: three.a, b: three.b };
  const [a, b] = await Promise.all([open('a', { members }), open('b', { members })]);
  await Promise.all([a.ready, b.ready]);
  const { memberId } = await b.client.status('this-process:1', patient);
  await a.client.removeMember(memberId, patient);
  const advice =
    /was removed from the cluster; .* call client\.addMember\(\['http:.*joins: true and an empty dataDir/;
  assert.match((await b.failed).message, advice);
  assert.match((await failureOf(b.client, /^member b has stopped: /)).message, advice);
  await b.ready;
  await b.close();

  await a.client.addMember([`http://${members.b}`], patient);
  const again = open('b', { members, joins: true }).then(async ({ ready }) => ready);
  await assert.rejects(again, { code: 'removed' });
  assert.ok((await readdir(join(directory, 'b'))).includes('identity.json'));
});

test('after it has stopped, calls fail without waiting, and its data can still be read', async (context) => {
  const { members: three, open } = await setUp(context);
  const members = { a: three.a, b: three.b };
  const [a, b] = await Promise.all([open('a', { members }), open('b', { members })]);
  const { client } = b;
  await client.put('key', 'value', patient);
  const watching = client.watch('other').batches().next();
  await a.client.removeMember((await client.status('this-process:1', patient)).memberId, patient);
  await b.failed;
  // A call that waits for its time limit is cancelled first.
  const options = { timeoutMs: 3_600_000, signal: AbortSignal.timeout(patient.timeoutMs) };
  const stopped = {
    code: 'unavailable',
    outcome: 'none',
    hasMemberStopped: true,
    message: /^member b has stopped: .*removed/,
  };
  const calls = [
    client.get('key', options),
    ...['x', 'x', 'y'].map(async (key) => client.put(key, '', options)),
    client.namespace('app/').delete('key', options),
    client.transact((tx) => tx.increment('count'), options),
    client.renewLease(1n, options),
    client.lock('lock', { signal: options.signal }),
  ];
  await Promise.all(calls.map(async (call) => assert.rejects(call, stopped)));
  // A loop of retries must let the program's timers run.
  const timer = AbortSignal.timeout(1);
  for (let tries = 0; tries < 100 && !timer.aborted; tries += 1)
    await assert.rejects(client.members(options), stopped);
  assert.ok(timer.aborted);
  assert.equal((await client.get('key', { ...patient, serializable: true }))?.text(), 'value');
  await b.close();
  assert.equal((await watching).done, true);
});

test('joins deletes the directory of another cluster only if no leader has written to it', async (context) => {
  const { directory, members: three, open } = await setUp(context);
  const members = { a: three.a, b: three.b };
  const alone = await open('b', { engine: 'sqlite' });
  await alone.ready;
  await alone.client.put('key', 'value', patient);
  await alone.close();
  // As after a crash between the write and the mark.
  const [fileSystem, path] = [new NodeFileSystem(), join(directory, 'b')];
  const identity = await DataDirectory.identityOf(fileSystem, path);
  assert.ok(identity !== null);
  const files = await DataDirectory.open({ fileSystem, path, identity, random: { integer: () => 0 } });
  await files.changeIdentity({ ...identity, unpublished: true });
  await files.close();
  const a = await open('a', { members: { a: members.a } });
  await a.client.addMember([`http://${members.b}`], patient);
  await assert.rejects(open('b', { members, joins: true, engine: 'sqlite' }));
  const again = await open('b', { engine: 'sqlite' });
  assert.equal((await again.client.get('key', patient))?.text(), 'value');

  const dataDir = join(directory, 'founded-by-mistake');
  await (await open('b', { dataDir, members: { b: three.b, c: three.c } })).close();
  await (await open('b', { dataDir, members, joins: true })).ready;
});

test('new members beside a running one say how to grow, and join when they are added', async (context) => {
  const { members, open } = await setUp(context);
  const a = await open('a', { members: { a: members.a } });
  await a.client.put('key', 'value', patient);
  for (const name of ['b', 'c'] as const) {
    const message = /To grow that cluster, let a running member call client\.addMember/;
    await assert.rejects(open(name, { members }), { code: 'not-added', message });
    await a.client.addMember([`http://${members[name]}`], patient);
    const added = await open(name, { members });
    assert.equal((await added.client.get('key', patient))?.text(), 'value');
  }
});

test('goes on without a symbolic link above its directory, and stops without the directory', async (context) => {
  const { directory, open } = await setUp(context);
  const [real, link] = [join(directory, 'real'), join(directory, 'link')];
  await mkdir(real);
  await symlink(real, link, 'junction');
  const member = await open('a', { dataDir: join(link, 'data') });
  await member.ready;
  await unlink(link);
  await member.client.put('key', 'value', patient);
  await rename(join(real, 'data'), join(real, 'moved'));
  assert.match((await member.failed).message, /real.data was deleted, moved/);
});

test('a member that is alone keeps its address when it is opened without one', async (context) => {
  const { members, open } = await setUp(context);
  const first = await open('a', { members: { a: members.a }, engine: 'sqlite' });
  await first.ready;
  await first.close();
  const second = await open('a', { engine: 'sqlite', joins: '' as never });
  assert.deepEqual((await second.client.members(patient))[0]?.peerUrls, [`http://${members.a}`]);
});

test('ends loops over watches and leaders without an error when it is closed', async (context) => {
  const { open } = await setUp(context);
  const member = await open('a');
  const { client } = member;
  await client.campaign('election', 'a', { ttlSeconds: 3_600 });
  await client.put('key', 'value', patient);
  const events = client.watch('key', { startRevision: 1 })[Symbol.asyncIterator]();
  const leaders = client.observe('election');
  await Promise.all([events.next(), leaders.next()]);
  const waiting = Promise.all([events.next(), leaders.next()]);
  const lock = assert.rejects(client.lock('election'), { code: 'client-closed' });
  await member.close();
  assert.deepEqual(
    (await waiting).map(({ done }) => done),
    [true, true],
  );
  await lock;
  // Otherwise a loop that watches again would spin.
  await assert.rejects(client.watch('key').batches().next(), { code: 'client-closed' });
  await assert.rejects(client.observe('election').next(), { code: 'client-closed' });
});

test('says what its directory needs', async (context) => {
  const { directory, open } = await setUp(context);
  const dataDir = join(directory, 'default');
  const member = await open('default');
  await assert.rejects(openMember({ dataDir }), { code: 'locked', message: /in use by this process/ });
  await member.close();
  await assert.rejects(openMember({ dataDir, name: 'a' }), {
    code: 'wrong-cluster',
    message: /name: 'default'/,
  });
});

test('restores only a backup, and only into an empty directory', async (context) => {
  const { directory, open } = await setUp(context);
  const file = join(directory, 'backup.snapshot');
  const member = await open('a');
  await member.ready;
  await member.saveBackup(file);
  await assert.rejects(member.saveBackup(join(directory, 'missing', 'backup')), /a directory that exists/);
  await assert.rejects(
    member.saveBackup(join(directory, 'a', 'backup')),
    /would be lost with it; give a path/,
  );
  await assert.rejects(member.saveBackup(file, { keyFile: 'key' }), /saveBackup got one argument too many/);
  await member.close();
  await assert.rejects(restoreMember({ dataDir: join(directory, 'a') }, { file }), { code: 'not-empty' });
  const options = { dataDir: join(directory, 'new') };
  await assert.rejects(restoreMember(options, { file, bumpRevision: -1 }), { name: 'ConfigurationError' });
  await assert.rejects(restoreMember(options, { file }, { bumpRevision: 5 }), /one argument too many/);
  await assert.rejects(restoreMember(options, { file: `${file}.missing` }), /there is no backup/);
  const warned = context.mock.method(process, 'emitWarning', () => undefined);
  await restoreMember({ dataDir: join(directory, 'bumped') }, { file, bumpRevision: 1e14 });
  assert.match(
    String(warned.mock.calls.at(-1)?.arguments[0]),
    /beyond revision 100000000000001, fencing tokens/,
  );
  await writeFile(file, 'no backup');
  await assert.rejects(restoreMember(options, { file }), { name: 'ServerError', code: 'damaged' });
});

test('a second restore of one file reuses no fencing token, and no revision of the lost store', async (context) => {
  const { directory, open } = await setUp(context);
  const file = join(directory, 'backup.snapshot');
  const original = await open('original');
  await original.client.put('stock', '10', patient);
  await original.saveBackup(file);
  const warned = context.mock.method(process, 'emitWarning', () => undefined);
  const restoreAt = async (name: string, time: string) => {
    const now = context.mock.method(Date, 'now', () => Date.parse(time));
    await restoreMember({ name, dataDir: join(directory, name) }, { file });
    now.mock.restore();
    const { client } = await open(name);
    const { revision } = await client.put('stock', name, patient);
    return { client, revision, token: await client.lock('a', ({ fencingToken }) => fencingToken) };
  };
  const first = await restoreAt('first', '2057-06-01T00:00:00Z');
  const second = await restoreAt('second', '2057-06-01T00:00:01Z');
  assert.equal(second.token - first.token, 100_000);
  const stale = second.client.put('stock', '8', { ...patient, ifRevision: first.revision });
  await assert.rejects(stale, { code: 'conflict' });
  assert.doesNotMatch(warned.mock.calls.map((call) => call.arguments[0]).join(), /restore again/);
});

test('its client learns the history id, which outlasts a restart', async (context) => {
  const { open } = await setUp(context);
  const historyIdOf = async (member: EmbeddedMember): Promise<bigint | undefined> => {
    await member.ready;
    const { historyId } = await member.client.status(member.client.endpoints[0] ?? '', patient);
    await member.close();
    return historyId;
  };
  const first = await historyIdOf(await open('a'));
  assert.notEqual(first, undefined);
  assert.equal(await historyIdOf(await open('a')), first);
});

test("without a majority, close awaits the leader's function, but not the cluster", async (context) => {
  const { members, open } = await setUp(context);
  const [a, b] = await Promise.all([open('a', { members }), open('b', { members })]);
  await a.ready;
  const errors: unknown[] = [];
  const options = { ttlSeconds: 3_600, onError: (error: unknown) => void errors.push(error) };
  const registration = await a.client.namespace('app/').register('a', 'here', options);
  const leading = Promise.withResolvers<void>();
  let hasCleanedUp = false;
  const candidacy = await a.client.lead(
    'e',
    async ({ signal }) => {
      leading.resolve();
      await once(signal, 'abort');
      await assert.rejects(a.client.get('key', { timeoutMs: 3_600_000 }), { code: 'cancelled' });
      await sleep(250);
      hasCleanedUp = true;
    },
    options,
  );
  await Promise.all([leading.promise, registration.ready]);
  await b.close();
  await Promise.all([candidacy.close(), registration.close()]);
  assert.ok(hasCleanedUp);
  assert.equal(errors.filter((error) => /did not wait .* majority/.test(String(error))).length, 2);
});
