// Opens what earlier releases have written: see tests/fixtures/main.ts.
import assert from 'node:assert/strict';
import { readdir, readFile, writeFile } from 'node:fs/promises';
import { join, relative } from 'node:path';
import { describe, test } from 'node:test';
import { pathToFileURL } from 'node:url';
import { parseObjectName } from '@quorate/backup';
import { openSource } from '@quorate/backup/source';
import { QuorateClient } from '@quorate/client';
import { MemoryEngine, Store } from '@quorate/kv';
import { formatVersionMax } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import {
  type EmbeddedMember,
  openMember,
  type OpenMemberOptions,
  restoreMember,
  restoreMemberAt,
} from 'quorate';
import {
  alice,
  closedPrefix,
  describeEntry,
  engines,
  enginesSinceFormat6,
  type Expected,
  filesOf,
  post,
  putInSession,
  readContent,
  readQuotas,
  root,
  unorderedKey,
  unpack,
  type UserLease,
} from '../fixtures/fixture.ts';
import { eventually, rejectsWithCode } from './harness/eventually.ts';
import { earlierReleases } from './harness/releases.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';
import { requestTimeoutMs } from './harness/test-cluster.ts';

const fixtures = join(import.meta.dirname, '../fixtures');
const names = (await readdir(fixtures)).filter((name) => name.startsWith('data-directory-'));
const formatOf = (name: string): number => Number(name.split('-')[2]);

/** A member in this process, because a process for each directory would cost too much. */
async function open(options: OpenMemberOptions): Promise<EmbeddedMember> {
  const member = await openMember({ ...options, listenClientUrls: ['http://127.0.0.1:0'] });
  await member.ready;
  return member;
}

function connect({ clientUrls }: EmbeddedMember, user?: typeof root): QuorateClient {
  return new QuorateClient({ endpoints: clientUrls, timeoutMs: requestTimeoutMs, ...(user && { user }) });
}

async function readJson(file: string) {
  return JSON.parse(await readFile(file, 'utf8'));
}

test('each format version has a fixture', () => {
  for (let format = 1; format <= formatVersionMax; format += 1) {
    assert(
      names.map(formatOf).includes(format),
      `format ${format} has none: run "npm run fixtures -- data COMMIT"`,
    );
  }
});

test('the latest release has a fixture of each engine, and a continuous backup', async () => {
  const released = await readFile(join(fixtures, '../../release/released.txt'), 'utf8');
  const commit = released.trim().split(' ').at(-1);
  const { version } =
    earlierReleases.find((release) => release.commit === commit) ??
    assert.fail(`add ${commit} to harness/releases.ts`);
  const present = await readdir(join(fixtures, `data-directory-${version}-${commit}`));
  assert.deepEqual(present.toSorted(), enginesSinceFormat6.toSorted());
  assert((await readdir(fixtures)).includes(`continuous-backup-${commit}`));
});

// Its release had only keys: puts, deletions, transactions and compactions. The member with sqlite was killed.
describe('data-directory-1', () => {
  for (const engine of engines) {
    test(`can be used: ${engine}`, async () => {
      const expected = await readJson(join(fixtures, 'data-directory-1/expected.json'));
      await using directory = await TemporaryDirectory.create();
      await unpack(join(fixtures, 'data-directory-1', engine), directory.path);
      const options = { name: 'alpha', dataDir: directory.path, engine };
      const keysOf = async (client: QuorateClient) =>
        Array.fromAsync(client.range({ prefix: '' }), describeEntry);
      {
        await using member = await open(options);
        await using client = connect(member);
        assert.deepEqual(await keysOf(client), expected.keys);
        assert.deepEqual(
          (await client.members()).map(({ name, clientUrls }) => [name, clientUrls]),
          [['alpha', member.clientUrls]],
        );
        await rejectsWithCode(client.get('bytes', { revision: expected.compactedRevision - 1 }), 'compacted');
        assert.ok((await client.get('late/3', { revision: expected.compactedRevision })) !== null);
        const { revision } = await client.put('after', 'the upgrade');
        assert.equal(revision, expected.revision + 1);
        await client.compact(revision, { physical: true });
      }
      await using member = await open(options);
      await using client = connect(member);
      const after = ['after', 'the upgrade', expected.revision + 1, expected.revision + 1, 1];
      assert.deepEqual(await keysOf(client), [after, ...expected.keys]);
      const identity = await readJson(join(directory.path, 'identity.json'));
      assert.partialDeepStrictEqual(identity, { formatVersion: 6, name: 'alpha' });
    });
  }
});

for (const name of names.filter((each) => formatOf(each) > 1)) {
  const present = await readdir(join(fixtures, name));
  describe(name, () => {
    for (const engine of present.includes('segments') ? enginesSinceFormat6 : engines) {
      test(`opens whole, and so does its backup: ${engine}`, async () => {
        await using directory = await TemporaryDirectory.create();
        await unpack(join(fixtures, name, engine), directory.path);
        const expected: Expected = await readJson(join(directory.path, 'expected.json'));
        const replication = expected.content.users === null ? 'pipelined' : 'nilext';
        const options = { name: 'm1', dataDir: join(directory.path, 'data'), engine, replication } as const;
        await checkDirectory(options, expected, formatOf(name));
        await checkRaised(options, expected, formatOf(name));

        const restored = { ...options, dataDir: join(directory.path, 'restored') };
        await restoreMember(restored, { file: join(directory.path, 'backup'), bumpRevision: 0 });
        await using member = await open(restored);
        await using client = await checkContent(member, expected);
        assert.equal((await client.clusterVersion()).version, Math.max(formatOf(name), 6));
        assert.equal((await client.put('after', 'the restore')).revision, expected.content.revision + 1);
      });
    }

    if (formatOf(name) < 8) return;
    test('loses only its ephemeral keys in a restore with a bump', async () => {
      await using directory = await TemporaryDirectory.create();
      await unpack(join(fixtures, name, 'memory'), directory.path);
      const { content, userLeases } = await readJson(join(directory.path, 'expected.json'));
      const options = { name: 'm1', dataDir: join(directory.path, 'restored'), engine: 'memory' } as const;
      await restoreMember(options, { file: join(directory.path, 'backup'), bumpRevision: 1e14, wait: false });
      await using member = await open(options);
      await using client = connect(member, root);
      const ephemeral = userLeases.filter(({ user }) => user === null).map(({ key }) => key);
      assert.equal(ephemeral.length, 2);
      assert.deepEqual(
        await Array.fromAsync(client.range({ prefix: '' }), (entry) => entry.keyText()),
        content.history
          .at(-1)
          .map(([key]) => key)
          .filter((key) => !ephemeral.includes(key)),
      );
      await checkUsersOfLeases(
        client,
        userLeases.filter(({ user }) => user !== null),
      );
    });
  });
}

for (const name of (await readdir(fixtures)).filter((each) => each.startsWith('continuous-backup-'))) {
  for (const kind of ['plain', 'encrypted']) {
    test(`${name} is restored whole: ${kind}`, async () => {
      await using directory = await TemporaryDirectory.create();
      await unpack(join(fixtures, name, kind), directory.path);
      const expected: Expected = await readJson(join(directory.path, 'expected.json'));
      const options = { name: 'm1', dataDir: join(directory.path, 'restored'), engine: 'memory' } as const;
      const settings = kind === 'plain' ? {} : { 'backup-key-file': join(directory.path, 'key') };
      const url = pathToFileURL(join(directory.path, 'bucket'));
      const { revision } = await restoreMemberAt({ ...options, settings }, { url, bumpRevision: 0 });
      assert.equal(revision, expected.content.revision);
      await using member = await open(options);
      await using _client = await checkContent(member, expected);
      const [clientUrl] = member.clientUrls;
      const { token } = await post(`${clientUrl}/v3/auth/authenticate`, alice);
      for (const write of expected.sessionWrites) {
        assert.equal(await putInSession(clientUrl, token, write.stamp, write.key), write.revision);
      }
    });
  }

  test(`${name} is restored to the time of each segment`, async () => {
    await using directory = await TemporaryDirectory.create();
    await unpack(join(fixtures, name, 'plain'), directory.path);
    const bucket = join(directory.path, 'bucket');
    const objects = (await filesOf(bucket)).map((file) => parseObjectName(relative(bucket, file)));
    const segments = objects.filter((object) => object?.kind === 'segment');
    assert(segments.length >= 2);
    for (const { index, revision, wallMs } of segments) {
      const options = { name: 'm1', dataDir: join(directory.path, `${index}`), engine: 'memory' } as const;
      const moment = { url: pathToFileURL(bucket), at: new Date(wallMs), bumpRevision: 1e14, wait: false };
      assert.equal((await restoreMemberAt(options, moment)).revision, revision + 1e14);
    }
  });
}

/** Ends with a raise to the highest cluster version. */
async function checkDirectory(options: OpenMemberOptions, expected: Expected, format: number): Promise<void> {
  const hasUsers = expected.content.users !== null;
  await using member = await open(options);
  await using client = await checkContent(member, expected, format >= 4);
  // A version above 6 would let commands into the log at which members of 1.x stop.
  assert.equal((await client.clusterVersion()).version, Math.max(format, 6));
  if (hasUsers) {
    assert.equal((await client.get(unorderedKey))?.text(), unorderedKey);
    const [url = ''] = member.clientUrls;
    const { token } = await post(`${url}/v3/auth/authenticate`, alice);
    for (const { stamp, key, revision } of expected.sessionWrites) {
      assert.equal(await putInSession(url, token, stamp, key), revision, 'a retry gets the first answer');
    }
    await using limited = connect(member, alice);
    assert.equal((await limited.get('late/0'))?.text(), 'again');
    await rejectsWithCode(limited.put('late/0', 'no'), 'permission-denied');
    await rejectsWithCode(limited.get('last'), 'permission-denied');
  }
  const { revision } = await client.put('after', 'the upgrade');
  assert.equal(revision, expected.content.revision + (hasUsers ? 2 : 1));
  await eventually('the directory has the format of its version', async () => {
    assert.equal((await readJson(join(options.dataDir, 'identity.json'))).formatVersion, Math.max(format, 6));
  });
  await client.raiseClusterVersion();
}

/** The rules of a newer version take nothing from what the store had. */
async function checkRaised(options: OpenMemberOptions, expected: Expected, format: number): Promise<void> {
  await using member = await open(options);
  await using client = await checkContent(member, expected, format >= 4);
  assert.equal((await client.clusterVersion()).version, formatVersionMax);
}

/** Compares history, leases, users and quotas with what the release had. Returns a client that may do everything. */
async function checkContent(
  member: EmbeddedMember,
  { compactedRevision, content, quotas, refusedStamps = [], userLeases }: Expected,
  hasDefaultRetention = false,
): Promise<QuorateClient> {
  const hasUsers = content.users !== null;
  if (hasUsers) {
    await using anonymous = connect(member);
    await rejectsWithCode(anonymous.get('last'), 'unauthenticated');
  }
  const client = connect(member, hasUsers ? root : undefined);
  const { revision } = content;
  assert.deepEqual(await readContent(client, { compactedRevision, revision }, hasUsers), content);
  await rejectsWithCode(client.get('bytes', { revision: compactedRevision - 1 }), 'compacted');
  const [url] = member.clientUrls;
  if (quotas !== undefined) assert.deepEqual(await readQuotas(url), quotas);
  for (const stamp of refusedStamps) {
    const { token } = await post(`${url}/v3/auth/authenticate`, root);
    await assert.rejects(putInSession(url, token, stamp, closedPrefix), new RegExp(closedPrefix));
  }
  if (userLeases !== undefined) await checkUsersOfLeases(client, userLeases);
  const { history } = await client.diagnose(url);
  assert.equal(history?.rule, hasDefaultRetention ? 'default' : 'unset');
  return client;
}

/** No call shows the user of a lease, so this reads a snapshot of the member. */
async function checkUsersOfLeases(client: QuorateClient, leases: readonly UserLease[]): Promise<void> {
  await using directory = await TemporaryDirectory.create();
  const path = join(directory.path, 'snapshot');
  await writeFile(
    path,
    (await Array.fromAsync(client.snapshot())).map(({ bytes }) => bytes),
  );
  await using source = await openSource({ fileSystem: new NodeFileSystem(), path }, { progress: () => {} });
  const store = Store.open(new MemoryEngine());
  await store.install(source.content(), async () => undefined);
  const found = leases.map(({ id }) => {
    const { user = null, keys } = store.lease(BigInt(id)) ?? assert.fail(`the lease ${id} is gone`);
    return { id, user, key: [...keys][0] ?? null };
  });
  assert.deepEqual(found, leases);
}
