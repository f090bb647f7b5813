import assert from 'node:assert/strict';
import { test } from 'node:test';
import { changeMeta, databaseOf, diskWith, imported, putRow, realSnapshot } from '../testing/etcd-files.ts';
import { EtcdImport } from './etcd-import.ts';

const pageBytes = 4096;
const snapshot = realSnapshot('3.7');

/** The snapshot without its checksum, so that damage reaches the reader of pages. */
function altered(
  change: (file: Buffer, pages: { branch: Buffer; branchId: number; leaf: Buffer }) => unknown,
): Buffer {
  const file = Buffer.from(snapshot.subarray(0, -32));
  const pageOf = (id: number): Buffer => file.subarray(id * pageBytes);
  const newer = Number(file.readUInt32LE(pageBytes + 64) > file.readUInt32LE(64));
  const root = pageOf(pageOf(newer).readUInt32LE(32));
  const branchId = root.readUInt32LE(root.indexOf('key') + 3);
  const branch = pageOf(branchId);
  assert.equal(branch.readUInt16LE(8), 1);
  change(file, { branch, branchId, leaf: pageOf(branch.readUInt32LE(24)) });
  return file;
}

test('reads every page size', async () => {
  for (const bytes of [512, 1024, 16_384, 65_536]) {
    const key = [putRow([2, 0], 'a', { value: Buffer.alloc(3000, 'x') })];
    assert.equal((await imported(databaseOf({ key }, bytes))).driver.value('a')?.length, 3000);
  }
});

test('says what is wrong with a cut or altered file', async () => {
  const flipped = Buffer.from(snapshot);
  flipped.write('y', flipped.lastIndexOf('xxxx'));
  const cases: readonly (readonly [Buffer, RegExp])[] = [
    [flipped, /checksum does not match/],
    [snapshot.subarray(0, 1000), /cut off within its meta pages/],
    [snapshot.subarray(0, 5 * pageBytes), /cut off after 20480 bytes/],
    [snapshot.subarray(0, -1), /neither a whole page nor a whole checksum/],
    [altered((file) => file.writeUInt8(9, pageBytes + 33)), /meta page at offset 4096 is invalid/],
    [
      altered((file) => changeMeta(file, pageBytes, (meta) => meta.writeUInt32LE(3000, 8))),
      /page size of 3000/,
    ],
    [altered((_, { branch, branchId }) => branch.writeUInt32LE(branchId, 24)), /reached twice/],
    [altered((_, { branch }) => branch.copy(branch, 40, 24, 32)), /reached twice/],
    [altered((_, { branch }) => branch.writeUInt32LE(1, 28)), /points to page 42949/],
    [altered((_, { branch }) => branch.writeUInt32LE(1, 24)), /points to page 1,/],
    [altered((_, { branch }) => branch.writeUInt16LE(0, 10)), /branch without children/],
    [altered((_, { leaf }) => leaf.writeUInt32LE(99, 0)), /has another number/],
    [altered((_, { leaf }) => leaf.writeUInt16LE(16, 8)), /not a page of a tree/],
    [altered((_, { leaf }) => leaf.writeUInt16LE(0xffff, 10)), /more rows than fit/],
    [altered((_, { leaf }) => leaf.writeUInt32LE(99, 12)), /beyond the last page/],
    [altered((_, { leaf }) => leaf.writeUInt32LE(1e9, 28)), /reaches beyond the page/],
    [altered((_, { leaf }) => leaf.writeUInt32LE(leaf.readUInt32LE(20) - 16, 36)), /overlap/],
    [altered((_, { leaf }) => leaf.writeUInt8(1, 16 + leaf.readUInt32LE(20))), /out of order/],
  ];
  for (const [bytes, message] of cases) await assert.rejects(imported(bytes), { code: 'damaged', message });
  const newer = altered((file) => changeMeta(file, pageBytes, (meta) => meta.writeUInt32LE(3, 4)));
  await assert.rejects(imported(newer), { code: 'newer-format', message: /version 3 of bbolt/ });
});

test('notices that etcd writes to the file while it is read', async () => {
  const bytes = databaseOf({ key: [putRow([2, 0], 'a')] });
  const { fileSystem } = await diskWith({ '/db': bytes });
  const etcd = await EtcdImport.open(fileSystem, '/db', () => undefined);
  changeMeta(bytes, 512, (meta) => meta.writeUInt32LE(1, 48));
  const file = await fileSystem.open('/db', 'write');
  await file.write(bytes, 0);
  await assert.rejects(etcd.summary(), { code: 'locked', message: /has changed while it was read/ });
  await Promise.all([file.close(), etcd.close()]);
});
