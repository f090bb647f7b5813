import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  type CommandBody,
  encodeCommand,
  MemoryEngine,
  restoredContent,
  Store,
  thisMember,
} from '@quorate/kv';
import {
  auth,
  type AuthChange,
  AuthUserAddRequest,
  CompactionRequest,
  DeleteRangeRequest,
  ownershipLeaseId,
  PutRequest,
  RangeRequest,
  type RequestOp,
  TxnRequest,
} from '@quorate/protocol';
import { seededRandom } from '@quorate/raft/testing';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { etcdDatabasePages } from './export-stream.ts';
import { BboltFile } from './bbolt-file.ts';
import { EtcdBuckets } from './etcd-buckets.ts';
import type { ExportOptions } from './etcd-export.ts';
import { EtcdImport } from './etcd-import.ts';
import { type ExportedFile, exportEtcdFile } from './export-file.ts';

type Change = NonNullable<AuthChange['change']>;

const seeds = 5 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1);
const file = '/etcd.db';
const bcrypt = `$2a$10$${'a'.repeat(53)}`;
const scrypt = '$scrypt$ln=15,r=8,p=1$c2FsdA$aGFzaA';

class Source {
  readonly store = Store.open(new MemoryEngine());
  readonly disk = new MemoryDisk({ random: seededRandom(1) });
  readonly fileSystem = new MemoryFileSystem(this.disk);

  /** Returns whether the store has accepted the command. */
  apply(body: CommandBody, dateMs?: number): boolean {
    const data = encodeCommand({ requestId: undefined, body, author: thisMember, dateMs });
    return this.store.apply([{ index: this.store.appliedIndex + 1, term: 1, data }])[0]?.outcome.ok === true;
  }

  change(change: Change): boolean {
    return this.apply({ $case: 'authChange', authChange: { change } });
  }

  addUser(name: string, hashedPassword: string, ...roles: string[]): void {
    this.change({ $case: 'userAdd', userAdd: AuthUserAddRequest.create({ name, hashedPassword }) });
    for (const role of roles) {
      this.change({ $case: 'roleAdd', roleAdd: { name: role } });
      this.change({ $case: 'userGrantRole', userGrantRole: { user: name, role } });
    }
  }

  async *content(): AsyncGenerator<Uint8Array> {
    const snapshot = this.store.openSnapshot();
    try {
      yield* snapshot.backupStream();
    } finally {
      snapshot.close();
    }
  }

  export(options: ExportOptions = {}, content = this.content()): Promise<ExportedFile> {
    return exportEtcdFile({ ...options, fileSystem: this.fileSystem, file, content });
  }

  async imported(): Promise<Source> {
    const back = new Source();
    const etcd = await EtcdImport.open(this.fileSystem, file, () => undefined);
    await back.store.install(
      etcd.content(() => undefined),
      async () => undefined,
    );
    await etcd.close();
    return back;
  }

  /** The values of a bucket in the exported file. */
  async values(bucket: string): Promise<Uint8Array[]> {
    const opened = await BboltFile.open(this.fileSystem, file);
    const values: Uint8Array[] = [];
    await (await EtcdBuckets.open(opened)).forEach(bucket, ({ value }) => values.push(new Uint8Array(value)));
    await opened.close();
    return values;
  }
}

function randomHistory(seed: number): Source {
  const random = seededRandom(seed);
  const source = new Source();
  const key = (): Uint8Array => Uint8Array.of(random.integer(4) * 85, random.integer(4));
  const leaseId = (): bigint => [1n, 256n, -3n, 2n ** 62n][random.integer(4)] ?? 0n;
  const put = (): PutRequest => {
    const value = new Uint8Array(random.integer(30) === 0 ? 70_000 : random.integer(3) * 200).fill(seed);
    return PutRequest.create({ key: key(), value, lease: random.integer(4) === 0 ? leaseId() : 0n });
  };
  const putOperation = (): RequestOp => ({ request: { $case: 'requestPut', requestPut: put() } });
  const name = (): string => ['root', 'ada', '\uffee', '\u{1f600}'][random.integer(4)] ?? '';
  const steps = [
    () => source.apply({ $case: 'put', put: put() }),
    ...[2, 3, 4].map((length) => () => {
      source.apply({
        $case: 'txn',
        txn: TxnRequest.create({ success: Array.from({ length }, putOperation) }),
      });
    }),
    () =>
      source.apply({
        $case: 'deleteRange',
        deleteRange: DeleteRangeRequest.create({ key: key(), rangeEnd: key() }),
      }),
    () => source.apply({ $case: 'leaseGrant', leaseGrant: { ID: leaseId(), TTL: 5 + random.integer(500) } }),
    () => source.apply({ $case: 'leaseRevoke', leaseRevoke: { id: leaseId(), expiredInTerm: 0 } }),
    () => {
      const revision = Math.max(1, source.store.revision - random.integer(12));
      source.apply({ $case: 'compaction', compaction: CompactionRequest.create({ revision }) });
    },
    () => source.addUser(name(), random.integer(3) === 0 ? '' : bcrypt, name(), name()),
    () => {
      const perm = auth.Permission.create({ permType: auth.Permission_Type.WRITE, key: key() });
      source.change({ $case: 'roleGrantPermission', roleGrantPermission: { name: name(), perm } });
    },
    () => source.change({ $case: 'enable', enable: {} }),
  ];
  for (let count = random.integer(120); count > 0; count -= 1) steps[random.integer(steps.length)]?.();
  return source;
}

/** All that a client can find out. */
function answersOf({ store }: Source, compactedRevision: number): unknown {
  const all = { key: Uint8Array.of(0), rangeEnd: Uint8Array.of(0) };
  const ranges = [];
  for (let revision = Math.max(1, compactedRevision); revision <= store.revision; revision += 1) {
    const { kvs } = store.range(RangeRequest.create({ ...all, revision }), thisMember);
    ranges.push(
      kvs.map(
        (kv) =>
          `${kv.key.join()} ${kv.createRevision} ${kv.modRevision} ${kv.version} ${kv.lease} ${kv.value.length} ${kv.value.at(-1)}`,
      ),
    );
  }
  const { users, roles, isEnabled, revision } = store.auth;
  return {
    ranges,
    leases: new Map([...store.leases()].map(({ id, ttlSeconds, keys }) => [id, [ttlSeconds, keys]])),
    users: new Map([...users].map(([name, user]) => [name, [user.passwordHash, user.roles]])),
    roles: new Map(
      [...roles].map(([name, list]) => [name, list.map(({ key, permType }) => [key.join(), permType])]),
    ),
    isEnabled,
    revision,
  };
}

test('random histories go to etcd and back with the same answers, and there again with the same bytes', async () => {
  for (let seed = 1; seed <= seeds; seed += 1) {
    const source = randomHistory(seed);
    const options = { pageBytes: seed % 3 === 0 ? 4096 : 512 };
    const first = await source.export(options);
    const back = await source.imported();
    const { compactedRevision } = source.store;
    assert.equal(back.store.compactedRevision, compactedRevision, `seed ${seed}`);
    assert.deepEqual(
      answersOf(back, compactedRevision),
      answersOf(source, compactedRevision),
      `seed ${seed}`,
    );
    assert.deepEqual(await back.export(options), first, `seed ${seed}`);
  }
});

test('a revision above the last change is marked as compacted, because etcd does not store it', async () => {
  const source = new Source();
  source.apply({ $case: 'put', put: PutRequest.create({ key: Uint8Array.of(1) }) });
  const restoration = { appliedIndex: 1, appliedTerm: 1, bumpRevision: 100, markCompacted: false };
  const exported = await source.export(
    {},
    restoredContent(() => source.content(), restoration),
  );
  assert.deepEqual([exported.compactedRevision, exported.isNewlyCompacted], [102, true]);
  assert.equal((await source.imported()).store.revision, 102);
});

test('the TTL of keys has the time that is left, whatever the clock says', async () => {
  const source = new Source();
  source.apply({ $case: 'raiseVersion', raiseVersion: { version: 4, isNilext: false } });
  source.apply({ $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 60, forKeys: true } }, 100_000);
  for (const [dateMs, seconds] of [
    [140_000, 20],
    [0, 60],
    [900_000, 1],
  ]) {
    await source.export({ dateMs });
    assert.deepEqual(await source.values('lease'), [Uint8Array.of(8, 7, 16, 60, 24, seconds)]);
  }
});

test('a granted lease has no remaining time, to which etcd would shorten every renewal', async () => {
  const source = new Source();
  source.apply({ $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 60 } });
  const leaseCheckpoint = { term: 1, leases: [{ id: 7n, remainingMs: 2_000 }] };
  source.apply({ $case: 'leaseCheckpoint', leaseCheckpoint });
  assert.equal(source.store.lease(7n)?.remainingMs, 2_000);
  await source.export();
  assert.deepEqual(await source.values('lease'), [Uint8Array.of(8, 7, 16, 60)]);
});

test('an ownership lease has no remaining time either', async () => {
  const [granted, owned] = [new Source(), new Source()];
  const leaseGrant = { ID: ownershipLeaseId(7n), TTL: 60 };
  granted.apply({ $case: 'leaseGrant', leaseGrant });
  owned.apply({ $case: 'raiseVersion', raiseVersion: { version: 4, isNilext: false } });
  owned.apply({ $case: 'leaseGrant', leaseGrant: { ...leaseGrant, forKeys: true } }, 100_000);
  for (const source of [granted, owned]) await source.export({ dateMs: 140_000 });
  assert.deepEqual(await owned.values('lease'), await granted.values('lease'));
});

test('a scrypt password is left out and named, and etcd will take a new one', async () => {
  const source = new Source();
  source.addUser('ada', scrypt, '\u{1f600}', '\uffee');
  source.addUser('bob', bcrypt);
  source.addUser('cert', '');
  source.apply({ $case: 'openSession', openSession: { id: 1n, idleMs: 60_000 } });
  const { lostPasswords, leftOut } = await source.export();
  assert.deepEqual(
    [lostPasswords, leftOut],
    [['ada'], { clientSessions: 1, hasAlarms: false, hasQuotas: false }],
  );
  const users = (await source.values('authUsers')).map((value) => auth.User.decode(value));
  assert.deepEqual(
    users.map(({ password, options, roles }) => [
      Buffer.from(password).toString(),
      options?.noPassword,
      roles,
    ]),
    [
      ['', false, ['\uffee', '\u{1f600}']],
      [bcrypt, false, []],
      ['', true, []],
    ],
  );
});

test('an etcd that nobody could administer is refused, and authentication is off only on request', async () => {
  const source = new Source();
  source.addUser('root', scrypt, 'root');
  source.addUser('ada', bcrypt);
  assert.ok(source.change({ $case: 'enable', enable: {} }));
  await assert.rejects(source.export(), { name: 'LockoutError', message: /user passwd root/ });
  assert.deepEqual(await source.fileSystem.list('/'), []);
  const warnings: unknown[] = [];
  const logger = { warn: (fields: unknown) => warnings.push(fields) };
  const stream = (): Promise<unknown> => Array.fromAsync(etcdDatabasePages(() => source.content(), logger));
  await assert.rejects(stream(), { name: 'LockoutError' });

  await source.export({ disableAuth: true });
  assert.equal((await source.imported()).store.auth.isEnabled, false);

  source.addUser('ada', bcrypt, 'root');
  await source.export();
  assert.equal((await source.imported()).store.auth.isEnabled, true);
  await stream();
  assert.deepEqual(warnings, [{ users: ['root'], count: 1 }]);
});

test('a full disk or a source that ends early leaves the older file, and nothing else', async () => {
  const source = new Source();
  const { sizeBytes } = await source.export();
  source.apply({ $case: 'put', put: PutRequest.create({ key: Uint8Array.of(1) }) });
  // The last lacks only the space for the trailer.
  for (const freeBytes of [0, 20_000, sizeBytes - 32]) {
    source.disk.capacityBytes = sizeBytes + freeBytes;
    await assert.rejects(source.export(), { code: 'disk-full' });
    assert.deepEqual(await source.fileSystem.list('/'), ['etcd.db']);
  }
  source.disk.capacityBytes = Infinity;
  async function* cut(): AsyncGenerator<Uint8Array> {
    yield* (await Array.fromAsync(source.content())).slice(0, -1);
  }
  await assert.rejects(source.export({}, cut()), { code: 'damaged' });
  assert.deepEqual(await source.fileSystem.list('/'), ['etcd.db']);
  assert.equal((await source.imported()).store.revision, 1);
});
