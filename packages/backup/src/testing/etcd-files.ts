import { readFileSync } from 'node:fs';
import { gunzipSync } from 'node:zlib';
import { StoreDriver } from '@quorate/kv/testing';
import { KeyValue } from '@quorate/protocol';
import { seededRandom } from '@quorate/raft/testing';
import type { FileSystem } from '@quorate/storage';
import { MemoryDisk, MemoryFileSystem } from '@quorate/storage/testing';
import { bboltMagic, metaChecksum } from '../etcd/bbolt-layout.ts';
import { EtcdImport, type EtcdSummary } from '../etcd/etcd-import.ts';

/** A snapshot that a real etcd has made. `make.sh` beside the file says what it has. */
export function realSnapshot(version: '3.4' | '3.7'): Buffer {
  const url = new URL(`../../../../tests/fixtures/etcd-snapshots/${version}.db.gz`, import.meta.url);
  return gunzipSync(readFileSync(url));
}

export async function diskWith(
  files: Readonly<Record<string, Uint8Array>>,
): Promise<{ disk: MemoryDisk; fileSystem: FileSystem }> {
  const disk = new MemoryDisk({ random: seededRandom(1) });
  const fileSystem = new MemoryFileSystem(disk);
  for (const [path, bytes] of Object.entries(files)) {
    for (const { index } of path.slice(1).matchAll(/\//g))
      await fileSystem.makeDirectory(path.slice(0, index + 1));
    const file = await fileSystem.open(path, 'create');
    await file.write(bytes, 0);
    await file.close();
  }
  return { disk, fileSystem };
}

/** Imports a file of etcd into a new store. */
export async function imported(bytes: Uint8Array): Promise<{ summary: EtcdSummary; driver: StoreDriver }> {
  const { fileSystem } = await diskWith({ '/db': bytes });
  const etcd = await EtcdImport.open(fileSystem, '/db', () => undefined);
  try {
    const { store } = new StoreDriver();
    await store.install(
      etcd.content(() => undefined),
      () => Promise.resolve(),
    );
    return { summary: await etcd.summary(), driver: new StoreDriver(store) };
  } finally {
    await etcd.close();
  }
}

export type Row = readonly [key: Uint8Array | string, value: Uint8Array | string];

export function revisionKeyOf(revision: number | bigint, sub = 0): Buffer {
  const key = Buffer.alloc(17);
  key.writeBigUInt64BE(BigInt(revision));
  key.write('_', 8);
  key.writeBigUInt64BE(BigInt(sub), 9);
  return key;
}

export function putRow(
  [revision, sub]: readonly [number, number],
  key: string,
  more: Partial<KeyValue> = {},
): Row {
  const fields = { createRevision: revision, modRevision: revision, version: 1, value: Buffer.from('v') };
  const kv = KeyValue.create({ key: Buffer.from(key), ...fields, ...more });
  return [revisionKeyOf(revision, sub), KeyValue.encode(kv).finish()];
}

export function deletionRow([revision, sub]: readonly [number, number], key: string): Row {
  const value = KeyValue.encode(KeyValue.create({ key: Buffer.from(key) })).finish();
  return [Buffer.concat([revisionKeyOf(revision, sub), Buffer.from('t')]), value];
}

/** A database with any rows, also such as etcd never writes. Its buckets are inside the values of the root's page. */
export function databaseOf(buckets: Readonly<Record<string, readonly Row[]>>, pageBytes = 512): Buffer {
  const values = Object.entries({ key: [], meta: [], ...buckets })
    .toSorted(([a], [b]) => (a < b ? -1 : 1))
    .map(([name, rows]): Row => [name, Buffer.concat([Buffer.alloc(16), leafOf(rows, 0)])]);
  const root = leafOf(values, 1);
  const pages = Math.ceil(root.length / pageBytes);
  root.writeUInt32LE(2, 0);
  root.writeUInt32LE(pages - 1, 12);
  const file = Buffer.alloc((2 + pages) * pageBytes);
  root.copy(file, 2 * pageBytes);
  changeMeta(file, pageBytes, (meta) => {
    for (const [at, value] of [bboltMagic, 2, pageBytes, 0, 2].entries()) meta.writeUInt32LE(value, 4 * at);
    meta.writeUInt32LE(2 + pages, 40);
  });
  return file;
}

/** Changes both meta pages, and gives them valid checksums. */
export function changeMeta(file: Buffer, pageBytes: number, change: (meta: Buffer) => unknown): void {
  for (const start of [16, pageBytes + 16]) {
    const meta = file.subarray(start, start + 64);
    change(meta);
    meta.writeBigUInt64LE(metaChecksum(meta), 56);
  }
}

function leafOf(rows: readonly Row[], flags: number): Buffer {
  const head = Buffer.alloc(16 + 16 * rows.length);
  head.writeUInt16LE(2, 8);
  head.writeUInt16LE(rows.length, 10);
  const parts = [head];
  let end = head.length;
  for (const [number, row] of rows.entries()) {
    const [key, value] = [Buffer.from(row[0]), Buffer.from(row[1])];
    const at = 16 + 16 * number;
    [flags, end - at, key.length, value.length].forEach((field, n) => head.writeUInt32LE(field, at + 4 * n));
    parts.push(key, value);
    end += key.length + value.length;
  }
  return Buffer.concat(parts);
}
