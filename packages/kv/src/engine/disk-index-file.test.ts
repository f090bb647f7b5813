import assert from 'node:assert/strict';
import { readdirSync, readFileSync, truncateSync, writeFileSync } from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { assertEngineError, withDirectory } from '../testing/engine-contract.ts';
import { DiskIndexFile } from './disk-index-file.ts';

const parts = [Uint8Array.of(1, 2, 3), new Uint8Array(0), new Uint8Array(100_000).fill(7)];

function write(file: DiskIndexFile, content: readonly Uint8Array[]): void {
  file.begin();
  for (const part of content) file.append(part);
  file.finish();
}

test('an index file returns its parts until it is replaced', () =>
  withDirectory((directory) => {
    const file = new DiskIndexFile(directory);
    assert.deepEqual([...file.parts()], []);
    write(file, parts);
    file.begin();
    file.append(Uint8Array.of(9));
    assert.deepEqual([...new DiskIndexFile(directory).parts()], parts);
    file.close();
    write(file, [Uint8Array.of(8)]);
    assert.deepEqual([...file.parts()], [Uint8Array.of(8)]);
  }));

test('an index file that was cut off or overwritten ends early', () =>
  withDirectory((directory) => {
    const file = new DiskIndexFile(directory);
    write(file, parts);
    const name = path.join(directory, 'index');
    truncateSync(name, readFileSync(name).length - 1);
    assert.deepEqual([...file.parts()], parts.slice(0, 2));
    truncateSync(name, 9);
    assert.deepEqual([...file.parts()], parts.slice(0, 1));
    writeFileSync(name, new Uint8Array(100).fill(255));
    assert.deepEqual([...file.parts()], []);
  }));

test('a directory that cannot be written causes a clear error', () =>
  withDirectory((directory) => {
    const file = new DiskIndexFile(path.join(directory, 'missing'));
    assertEngineError(() => file.begin(), 'not-writable');
  }));

test('an index file leaves space on the disk for the data', () =>
  withDirectory((directory) => {
    const file = new DiskIndexFile(directory, null, Infinity);
    assertEngineError(() => write(file, parts), 'disk-full');
    file.close();
    assert.deepEqual(readdirSync(directory), []);
  }));

test('an index file that is not finished is removed', () =>
  withDirectory((directory) => {
    const file = new DiskIndexFile(directory);
    write(file, parts);
    file.begin();
    file.append(Uint8Array.of(9));
    file.close();
    assert.deepEqual(readdirSync(directory), ['index']);
  }));
