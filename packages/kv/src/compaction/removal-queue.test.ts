import assert from 'node:assert/strict';
import { test } from 'node:test';
import { KeyIndex } from '../index/key-index.ts';
import { RemovalQueue } from './removal-queue.ts';

test('versions that do not fit into one queue are in the next, also at high positions', () => {
  const index = new KeyIndex();
  const keys = 40_000;
  for (let row = 0; row < keys; row += 1) {
    const position = 2 ** 40 - row * 5000;
    index.insert(`k${row}`, { modRevision: 2, createRevision: 2, version: 1, position });
    index.append(index.atRow(row), {
      modRevision: 3,
      createRevision: 2,
      version: 2,
      position: 2 ** 41 + row,
    });
  }
  const lists = [];
  for (let queue = new RemovalQueue(index, 3); queue !== null; queue = queue.following()) {
    assert.equal(queue.collect(100), false);
    assert.equal(queue.collect(2 * keys), true);
    const rows = [];
    for (let row = queue.take(); row !== null; row = queue.take()) rows.push(row);
    lists.push(rows.toReversed());
  }
  assert.equal(lists.length, 2);
  assert.deepEqual(lists.flat(), [...Array(keys).keys()]);
});
