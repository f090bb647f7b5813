import assert from 'node:assert/strict';
import { mkdtempDisposable, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { setImmediate as nextIteration } from 'node:timers/promises';
import { timelineRecordName, newChainName, objectName, recordName } from '@quorate/backup';
import { createSealer } from '@quorate/backup/node';
import { MemoryBucket } from '@quorate/backup/testing';
import { MemoryEngine, Store } from '@quorate/kv';
import { type BootstrapGuard, defaultStartLimits, type Replica, runStart } from '@quorate/replica';
import { ManualClock, silentLogger } from '@quorate/replica/testing';
import { type Identity, SnapshotEncoder } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { bootstrapConfiguration } from '../../configuration/cluster-identity.ts';
import { parseConfiguration } from '../../configuration/parse-configuration.ts';
import type { ServerConfiguration } from '../../configuration/server-configuration.ts';
import { refuseOlderHistory } from '../joining/refuse-older-history.ts';
import { guardBackups } from './guard-backups.ts';

const sealer = createSealer(null);

function configure(hosts: string, ...flags: string[]): ServerConfiguration {
  const list = Array.from(hosts, (name) => `${name}=http://127.0.0.1:${2300 + name.charCodeAt(0)}`).join();
  const own = [`--name=${hosts[0]}`, `--initial-cluster=${list}`, '--backup-url=file:///unused'];
  return parseConfiguration({ flags: [...own, ...flags], environment: {}, readFile: assert.fail })
    .configuration;
}

/** A bucket, and members that start beside it. */
class Site {
  readonly clock = new ManualClock();
  readonly bucket = new MemoryBucket(this.clock);
  readonly reasons: string[] = [];

  /** Adds a chain of a cluster whose members are those of `initialMembers`. */
  async add(
    initialMembers: ServerConfiguration,
    { clusterId = initialMembers.clusterId, revision = 7, wallMs = 0 } = {},
  ) {
    const chain = { clusterId, chain: newChainName(wallMs, 0) };
    const name = objectName({ ...chain, kind: 'snapshot', index: 9, revision, wallMs, link: 0 });
    const description = { index: 9, term: 1, configuration: bootstrapConfiguration(initialMembers.members) };
    await this.bucket.create(
      name,
      sealer.seal(name, new SnapshotEncoder({ clusterId, description }).header()),
    );
    return chain;
  }

  guard(configuration: ServerConfiguration): BootstrapGuard {
    const { clock, bucket } = this;
    const host = { clock, fileSystem: new NodeFileSystem(), logger: silentLogger };
    return guardBackups({
      ...host,
      configuration,
      initialMembers: async () => configuration,
      backup: { bucket, sealer },
    });
  }

  async objection(configuration: ServerConfiguration): Promise<string | undefined> {
    return (await this.start(this.guard(configuration)))?.message;
  }

  /** Runs the start of a member whose peers do not matter. Null if it bootstraps. */
  async start(bootstrapGuard: BootstrapGuard) {
    const ids = await bootstrapGuard.options.initialMembers();
    const settings = {
      ids,
      listed: [],
      state: 'new',
      directory: { kind: 'empty' },
      limits: defaultStartLimits,
    };
    const host = {
      bootstrapGuard,
      peers: { port: { greeters: [] } },
      clock: this.clock,
      logger: silentLogger,
    };
    const { kind, code, reason } = await runStart(settings, {
      ...host,
      onWaiting: (text) => void this.reasons.push(text),
    });
    return kind === 'bootstrap' ? null : { code, message: String(reason) };
  }

  async finish<Result>(work: Promise<Result>): Promise<Result> {
    let isOver = false;
    const watched = work.finally(() => (isOver = true));
    await this.until(() => isOver);
    return watched;
  }

  async until(condition: () => boolean): Promise<void> {
    while (!condition()) {
      await this.clock.advance(1_000);
      await nextIteration();
    }
  }
}

function member({ clusterId, members }: ServerConfiguration, identity: object): Replica {
  const status = { clusterId, historyId: 0xbn, configuration: bootstrapConfiguration(members) };
  const store = Store.open(new MemoryEngine());
  const staleAlarm = { report: () => {} };
  const directory = {
    identity,
    changeIdentity: async (change: (current: object) => object) =>
      void (directory.identity = change(directory.identity)),
  };
  return { status: () => status, directory, store, staleAlarm } as unknown as Replica;
}

/** The descriptions of the alarms that a guard raises in a new cluster, until it has found a backup. */
async function alarmsOf(site: Site, guard: BootstrapGuard, replica: Replica): Promise<readonly string[]> {
  const raised: string[] = [];
  const staleAlarm: Replica['staleAlarm'] = { report: ({ description }) => void raised.push(description) };
  Object.assign(replica, { staleAlarm });
  Object.defineProperty(replica.store, 'times', { value: { hasDefaultRetention: true } });
  await guard.watch(replica);
  await site.until(() => guard.concerns().length > 0);
  guard.stop();
  return raised;
}

test('a backup of these initial members refuses the start, and names both ways out', async () => {
  const site = new Site();
  const initialMembers = configure(
    'abc',
    '--data-dir=/my data',
    '--initial-cluster-token=t',
    '--backup-key-file=/k',
  );
  await site.add(initialMembers);
  const error = await site.start(site.guard(initialMembers));
  assert.equal(error?.code, 'backup-exists');
  assert.match(
    error.message,
    /revision 7 .* run "quorate backup restore memory:\/\/bucket --name a --data-dir '\/my data' --initial-cluster a=\S+,c=\S+ --initial-cluster-token t --backup-key-file \/k".* --start-empty$/,
  );
  assert.equal(await site.objection({ ...initialMembers, startEmpty: true }), undefined);
});

test('a backup is the own one by its initial members, its members or its line', async () => {
  const site = new Site();
  await site.add(configure('abc'), { clusterId: 0xc1n });
  assert.match((await site.objection(configure('abc'))) ?? '', /cluster c1 /);
  assert.match((await site.objection(configure('dc'))) ?? '', /cluster c1 /);
  assert.equal(await site.objection(configure('abc', '--initial-cluster-token=other')), undefined);
  assert.equal(await site.objection(configure('de')), undefined);

  await site.add(configure('xy'), { clusterId: 0xc2n });
  assert.match((await site.objection(configure('abc'))) ?? '', /--cluster c1 /);
  const ids = { clusterId: 0xc2n, sourceId: 0xc1n, replacedId: 0xc1n };
  const record = {
    ...ids,
    startRevision: 7,
    sourceRevision: 7,
    wallMs: 1,
    replacedEnd: '0',
    isDisputed: false,
  };
  site.bucket.objects.set(recordName(record), new Uint8Array(0));
  assert.match((await site.objection(configure('abc'))) ?? '', /cluster c2 .*bucket --name/);
});

test('a member whose list has changed in full finds the backup by its record', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const site = new Site();
  const [old, moved] = [configure('abc'), configure('def', `--data-dir=${folder.path}`)];
  await site.add(old);
  const guard = site.guard(moved);
  await guard.watch(member(old, { joinedAt: 5 }));
  await site.until(() => site.bucket.objects.size === 2);
  guard.stop();
  assert.match((await site.objection(moved)) ?? '', /has a backup/);
});

test('a backup without a write does not count, and does not hide an earlier one', async () => {
  const site = new Site();
  await site.add(configure('a'), { revision: 1, wallMs: 5 });
  assert.equal(await site.objection(configure('a')), undefined);
  await site.add(configure('a'));
  assert.match((await site.objection(configure('a'))) ?? '', /revision 7/);
});

test('a bucket that answers is waited for, however long the search takes', async () => {
  const site = new Site();
  await site.add(configure('a'));
  site.bucket.delayMs = 14_000;
  assert.match((await site.finish(site.objection(configure('a')))) ?? '', /has a backup/);
  assert.match(site.reasons.join(), /^must see whether memory:\/\/bucket has a backup/);
});

for (const hasBackup of [true, false]) {
  test(`a member waits for a bucket that is down, and then ${hasBackup ? 'refuses' : 'bootstraps'}`, async () => {
    const site = new Site();
    if (hasBackup) await site.add(configure('a'));
    site.bucket.isDown = true;
    site.clock.setTimer(600_000, () => (site.bucket.isDown = false));
    const objection = await site.finish(site.objection(configure('a')));
    assert.deepEqual([objection !== undefined, site.bucket.isDown], [hasBackup, false]);
    assert.match(site.reasons[0] ?? '', /is down\. .* once with --start-empty$/);
  });
}

test('with start-empty, a member does not wait for its bucket', async () => {
  const site = new Site();
  site.bucket.isDown = true;
  assert.equal(await site.objection(configure('a', '--start-empty')), undefined);
});

test('a backup that is found late raises the alarm, unless release 0.4.0 has bootstrapped the cluster', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const site = new Site();
  const initialMembers = configure('a', `--data-dir=${folder.path}`);
  Object.assign(site.bucket, { url: 'file:///backups' });
  await site.clock.advance(10);
  const first = site.guard(initialMembers);
  await site.finish(site.start(first));
  await first.watch(member(initialMembers, { unpublished: true }));
  first.stop();
  await site.add(initialMembers);
  const [description] = await alarmsOf(site, site.guard(initialMembers), member(initialMembers, {}));
  assert.match(
    description ?? '',
    /revision 7 or later; the cluster has history b at revision 1\..*alarm disarm/,
  );

  await writeFile(join(folder.path, 'backup-founding'), '{"foundedMs":5,"watchesBucket":true}\n');
  assert.deepEqual(await alarmsOf(site, site.guard(initialMembers), member(initialMembers, {})), []);
});

for (const [atStart, url, firstWrite, alarms] of [
  ['answers', 's3://backups', 'before', 0],
  ['answers', 's3://backups', 'after', 0],
  ['answers', 'file:///backups', 'before', 1],
  ['answers', 'file:///backups', 'after', 0],
  ['answers before a move to a folder', 's3://backups', 'before', 0],
] as const) {
  test(`${url} ${atStart}, and then shows writes from ${firstWrite} the bootstrap: ${alarms} alarms`, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
    const site = new Site();
    const initialMembers = configure('a', `--data-dir=${folder.path}`);
    const chain = await site.add(initialMembers, { revision: 1 });
    Object.assign(site.bucket, { url });
    const first = site.guard(initialMembers);
    assert.equal(await site.finish(site.start(first)), null);
    await first.watch(member(initialMembers, { unpublished: true }));
    first.stop();
    if (atStart.includes('move')) Object.assign(site.bucket, { url: 'file:///other' });
    const wallMs = firstWrite === 'before' ? 5 : site.clock.wallMs();
    const name = objectName({ ...chain, kind: 'snapshot', index: 12, revision: 2, wallMs, link: 0 });
    site.bucket.objects.set(name, new Uint8Array(0));
    const restarted = site.guard(initialMembers);
    assert.equal((await alarmsOf(site, restarted, member(initialMembers, {}))).length, alarms);
    assert.match(restarted.concerns()[0].advice, /^Compare both sides first.* the same backup URL/);
  });
}

test('a backup that turns up after the bootstrap is reported, until that is accepted', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const site = new Site();
  const initialMembers = configure('a', `--data-dir=${folder.path}`);
  await site.clock.advance(10);
  const first = site.guard(initialMembers);
  assert.equal(await site.finish(site.start(first)), null);
  await first.watch(member(initialMembers, { unpublished: true }));
  first.stop();

  const restarted = site.guard(initialMembers);
  await restarted.watch(member(initialMembers, {}));
  const chain = await site.add(initialMembers);
  await site.until(() => restarted.concerns().length > 0);
  assert.match(restarted.concerns()[0].text, /began empty beside the backup of an earlier history/);
  // With the cluster's own id, the chain is no earlier one, whatever its timestamp.
  site.bucket.objects.set(timelineRecordName({ ...chain, historyId: 0xbn }), new Uint8Array(0));
  await site.until(() => restarted.concerns().length === 0);
  restarted.stop();

  for (const configuration of [{ ...initialMembers, startEmpty: true }, initialMembers]) {
    const guard = site.guard(configuration);
    const { list } = site.bucket.calls;
    await guard.watch(member(initialMembers, {}));
    await site.clock.advance(60_000);
    assert.deepEqual([guard.concerns(), site.bucket.calls.list], [[], list]);
  }
});

/** The identity of a directory that was created without a backup, at `wallMs`. */
function withoutBackup(
  { clusterId, memberId }: ServerConfiguration,
  wallMs: number,
  more: object = {},
): Identity {
  const createdWithout = { options: ['backup-url', 'backup-dir'], wallMs };
  return { clusterId, memberId, name: 'a', createdWithout, history: { id: 0xbn, index: 3 }, ...more };
}

for (const [rule, historyId, more, chainMs, isRefused] of [
  ['has an older history', 0xan, {}, 0, true],
  ['has another history that began later', 0xan, {}, 60_000, true],
  ['has a history without an id', null, {}, 0, true],
  ['has only its own history, from a peer', 0xbn, {}, 0, false],
  ['is older than a directory without a history id', null, { history: undefined }, 0, true],
  ['is younger than a directory without a history id', null, { history: undefined }, 60_000, false],
  ['has the history before a recovery', 0xan, { restoredFrom: [] }, 0, false],
] as const) {
  test(`the first backup of a directory ${rule}: it is ${isRefused ? 'refused' : 'opened'}`, async () => {
    const site = new Site();
    const initialMembers = configure('abc');
    const chain = await site.add(initialMembers, { wallMs: chainMs });
    if (historyId !== null)
      site.bucket.objects.set(timelineRecordName({ ...chain, historyId }), new Uint8Array(0));
    const identity = withoutBackup(initialMembers, 10_000, more);
    const refusal = await site
      .guard(initialMembers)
      .searchOlderHistory(identity, defaultStartLimits, undefined);
    assert.equal(refusal !== null, isRefused);
  });
}

for (const [trouble, state] of [
  ['fails', { isDown: true }],
  ['is silent', { delayMs: 3_600_000 }],
  ['is slow', { delayMs: 14_000 }],
] as const) {
  test(`a directory starts although its first backup ${trouble}, and an older history there only fails doctor`, async () => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
    const site = new Site();
    const initialMembers = configure('a', `--data-dir=${folder.path}`);
    await site.add(initialMembers);
    Object.assign(site.bucket, { url: 'file:///backups', ...state });
    const replica = member(initialMembers, withoutBackup(initialMembers, 10));
    const search = async (guard: BootstrapGuard) =>
      site.finish(guard.searchOlderHistory(replica.directory.identity, defaultStartLimits, undefined));
    const first = site.guard(initialMembers);
    assert.equal(await search(first), null);
    await first.watch(replica);
    first.stop();
    assert.deepEqual(replica.directory.identity.createdWithout.options, ['backup-dir']);

    Object.assign(site.bucket, { isDown: false, delayMs: 0 });
    const restarted = site.guard(initialMembers);
    assert.equal(await search(restarted), null);
    assert.deepEqual(await alarmsOf(site, restarted, replica), []);
    assert.match(restarted.concerns()[0].text, /began empty beside the backup of an earlier history/);
  });
}

test('a start that is cancelled during the search of its first backup settles nothing', async () => {
  await using folder = await mkdtempDisposable(join(tmpdir(), 'quorate-'));
  const site = new Site();
  const initialMembers = configure('a', `--data-dir=${folder.path}`);
  site.bucket.isDown = true;
  const identity = withoutBackup(initialMembers, 10);
  const [bootstrapGuard, cancel] = [site.guard(initialMembers), new AbortController()];
  site.clock.setTimer(2_000, () => cancel.abort());
  const start = refuseOlderHistory(identity, { bootstrapGuard, signal: cancel.signal });
  await site.finish(assert.rejects(start, { code: 'start-cancelled' }));
  const replica = member(initialMembers, identity);
  await bootstrapGuard.watch(replica);
  bootstrapGuard.stop();
  assert.deepEqual(replica.directory.identity, identity);
});
