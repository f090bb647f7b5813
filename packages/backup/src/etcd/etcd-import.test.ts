import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { WatchDriver } from '@quorate/kv/testing';
import { AlarmMember, AlarmType, auth } from '@quorate/protocol';
import {
  databaseOf,
  deletionRow,
  imported,
  putRow,
  realSnapshot,
  revisionKeyOf,
  type Row,
} from '../testing/etcd-files.ts';
import { crc32c } from './crc32c.ts';

const { READ, WRITE, READWRITE } = auth.Permission_Type;

function hashOf(rows: readonly Row[]): number {
  return crc32c(Buffer.concat([Buffer.from('key'), ...rows.flat().map((part) => Buffer.from(part))]));
}

function eventsFrom({ driver }: Awaited<ReturnType<typeof imported>>, startRevision: number): string[] {
  const watch = new WatchDriver(driver.store);
  watch.create('a', { rangeEnd: 'z', startRevision, prevKv: true });
  return watch
    .told()
    .slice(1)
    .flatMap((notice) => notice.replace(/^0 (events@\d+: )?/, '').split(', '));
}

async function warningsOf(buckets: Parameters<typeof databaseOf>[0]): Promise<string> {
  return (await imported(databaseOf(buckets))).summary.warnings.slice(1).join('\n');
}

function userRow(name: string, password: string, noPassword = false): Row {
  const user = auth.User.create({ password: Buffer.from(password), options: { noPassword } });
  return [name, auth.User.encode(user).finish()];
}

for (const version of ['3.4', '3.7'] as const) {
  test(`a snapshot of etcd ${version} keeps its history, leases and users, and has the HashKV that etcd told`, async () => {
    const result = await imported(realSnapshot(version));
    const { summary, driver } = result;
    const { store } = driver;
    assert.partialDeepStrictEqual(summary, { hashKv: 1_111_618_204, keys: 109, largestValueBytes: 9000 });
    assert.deepEqual(summary.warnings, []);
    assert.deepEqual([store.revision, store.compactedRevision, store.versions.formatVersion], [16, 9, 3]);
    // etcd 3.4.23 removes a deletion at the compacted revision.
    const deletion = version === '3.4' ? [] : ['delete old@9'];
    const events = ['put u=1@9', ...deletion, 'put v=1@9', 'put a=3@10 after 2@3', 'delete t3@11 after 1@6'];
    const root = { user: 'root', revision: store.auth.revision };
    assert.deepEqual(store.auth.users.get('alice')?.roles, ['app']);
    assert.match(store.auth.users.get('alice')?.passwordHash ?? '', /^\$2a\$04\$.{53}$/);
    assert.equal(store.auth.users.get('cert')?.passwordHash, '');
    assert.deepEqual(
      store.auth.roles.get('app')?.map(({ permType }) => permType),
      [READWRITE, READ],
    );
    assert.equal(store.auth.isEnabled, true);
    driver.apply(
      { $case: 'authChange', authChange: { change: { $case: 'disable', disable: {} } } },
      undefined,
      root,
    );
    assert.deepEqual(eventsFrom(result, 9).slice(0, events.length), events);
    assert.deepEqual(eventsFrom(result, 8), ['compacted 9']);
    assert.partialDeepStrictEqual(driver.get('a', 9), { createRevision: 2, modRevision: 3, version: 2 });
    assert.equal(driver.value('large'), 'x'.repeat(9000));
    assert.deepEqual(
      [...store.leases()].map(({ id, ttlSeconds, keys }) => [id, ttlSeconds, [...keys]]),
      [
        [2n ** 63n - 1n, 9_000_000_000, ['\xff\0']],
        [-5n, 7200, ['neg']],
      ],
    );
    driver.revoke(-5n);
    driver.compact(17);
    while (store.isRemoving) store.removeCompacted(100);
    assert.equal(driver.keys('\0', '\0').length, 108);
    assert.deepEqual(eventsFrom(result, 17), ['delete neg@17']);
  });
}

describe('revisions', () => {
  test('a half-done compaction is completed', async () => {
    const [b, a] = [putRow([3, 1], 'b'), putRow([7, 0], 'a', { createRevision: 2, version: 3 })];
    const current = putRow([3, 0], 'a', { createRevision: 2, version: 2 });
    const key = [putRow([2, 0], 'a'), current, b, putRow([4, 0], 'c'), deletionRow([5, 0], 'c'), a];
    const meta: Row[] = [
      ['finishedCompactRev', revisionKeyOf(2)],
      ['scheduledCompactRev', revisionKeyOf(6)],
    ];
    const { summary, driver } = await imported(databaseOf({ key, meta }));
    assert.partialDeepStrictEqual(summary, {
      compactedRevision: 6,
      keys: 2,
      records: 3,
      hashKv: hashOf([b, a]),
    });
    assert.equal(driver.get('a', 6).version, 2);
  });

  test('the revision is the greatest of 1, the last row and the compaction', async () => {
    assert.equal((await imported(databaseOf({}))).driver.store.revision, 1);
    const meta: Row[] = [['scheduledCompactRev', revisionKeyOf(9)]];
    const { driver } = await imported(databaseOf({ key: [putRow([2, 0], 'a')], meta }));
    assert.equal(driver.put('b').header?.revision, 10);
  });

  test("the row of etcdutl's --bump-revision counts for the revision and the HashKV, and is no key", async () => {
    const key: Row[] = [putRow([2, 0], 'a'), [revisionKeyOf(1002), '']];
    const { summary } = await imported(
      databaseOf({ key, meta: [['scheduledCompactRev', revisionKeyOf(1002)]] }),
    );
    assert.partialDeepStrictEqual(summary, { revision: 1002, keys: 1, records: 1, hashKv: hashOf(key) });
  });

  test('without any existing key, the HashKV covers the versions that the compaction has kept', async () => {
    const key = [putRow([2, 0], 'a'), deletionRow([3, 0], 'a')];
    const { summary } = await imported(databaseOf({ key, meta: [['finishedCompactRev', revisionKeyOf(2)]] }));
    assert.equal(summary.hashKv, hashOf(key));
  });

  test('of two changes of a key in one revision the last is kept, with a warning', async () => {
    const key = [putRow([2, 0], 'a'), putRow([2, 1], 'b'), deletionRow([2, 2], 'a')];
    const result = await imported(databaseOf({ key }));
    assert.deepEqual(eventsFrom(result, 2), ['put b=v@2', 'delete a@2']);
    assert.equal(result.summary.hashKv, hashOf(key));
    assert.match(result.summary.warnings.join(), /changed a key twice, first at revision 2/);
  });
});

test('a lease continues at its checkpoint', async () => {
  const lease: Row[] = [[Buffer.of(0, 0, 0, 0, 0, 0, 0, 7), Buffer.of(8, 7, 16, 100, 24, 30)]];
  const { driver } = await imported(databaseOf({ lease }));
  assert.partialDeepStrictEqual(driver.store.lease(7n), { ttlSeconds: 100, remainingMs: 30_000 });
});

test('users and roles get the rights that etcd gives them, and no others', async () => {
  const keyPermission = (
    [
      [WRITE, 'b'],
      [7, 'c'],
      [READ, 'b'],
      [READ, 'a'],
    ] as const
  ).map(([permType, key]) => auth.Permission.create({ permType, key: Buffer.from(key) }));
  const authRoles: Row[] = [['r', auth.Role.encode(auth.Role.create({ keyPermission })).finish()]];
  const { driver } = await imported(databaseOf({ authRoles, authUsers: [userRow('u', 'unused', true)] }));
  const permissions = driver.store.auth.roles.get('r')?.map(({ permType, key }) => [permType, key[0]]);
  assert.deepEqual(permissions, [
    [READ, 0x61],
    [READWRITE, 0x62],
  ]);
  assert.equal(driver.store.auth.users.get('u')?.passwordHash, '');
});

test('warns about what the user must know', async () => {
  const alarm = AlarmMember.encode({ memberID: 1n, alarm: AlarmType.CORRUPT }).finish();
  assert.match((await imported(databaseOf({}))).summary.warnings.join(), /^the file has no checksum/);
  assert.match(await warningsOf({ alarm: [[alarm, '']] }), /alarm CORRUPT/);
  assert.match(await warningsOf({ own: [] }), /bucket "own"/);
  assert.match(
    await warningsOf({ key: [putRow([2, 0], 'a'), putRow([4, 0], 'b')] }),
    /missing.* revision 3,/,
  );
  assert.match(await warningsOf({ key: [putRow([2, 1], 'a')] }), /missing.* revision 2,/);
  assert.match(await warningsOf({ key: [putRow([2, 0], 'a', { lease: 9n })] }), /never expire.*\(1 of/);
  assert.match(
    await warningsOf({ authUsers: [userRow('u', `$2a$31$${'a'.repeat(53)}`)] }),
    /new password.*"u"/,
  );
  const large = putRow([2, 0], 'a', { value: new Uint8Array(1_600_000) });
  assert.match(await warningsOf({ key: [large] }), /1600000 bytes.*--max-request-bytes/);
});

test('refuses what it cannot keep, and rows that etcd never writes', async () => {
  const refused: readonly (readonly [Parameters<typeof databaseOf>[0], string, RegExp])[] = [
    [{ meta: [['storageVersion', '3.10.0']] }, 'newer-format', /storage version 3.10.0.* up to 3.7/],
    [{ meta: [['storageVersion', '4.0.0']] }, 'newer-format', /storage version 4.0.0/],
    [{ key: [[revisionKeyOf(2n ** 53n + 1n), '']] }, 'newer-format', /revision 9007199254740993/],
    [{ authUsers: [userRow('u'.repeat(257), '')] }, 'newer-format', /user "uuu.*256 bytes/],
    [{ authRoles: [[Buffer.of(0xff), '']] }, 'newer-format', /role .* not UTF-8/],
    [{ key: [putRow([2, 0], 'a', { modRevision: 3 })] }, 'damaged', /revision 2 is invalid/],
    [{ key: [putRow([2, 0], 'a'), deletionRow([2, 0], 'a')] }, 'damaged', /two rows in one position/],
    [{ key: [[revisionKeyOf(2), '\n\x05a']] }, 'damaged', /revision 2 cannot be decoded/],
    [{ lease: [['12345678', '']] }, 'damaged', /lease 3132333435363738 is invalid/],
    [{ auth: [['authEnabled', '\x02']] }, 'damaged', /settings of authentication/],
  ];
  for (const [buckets, code, message] of refused) {
    await assert.rejects(imported(databaseOf(buckets)), { code, message });
  }
});
