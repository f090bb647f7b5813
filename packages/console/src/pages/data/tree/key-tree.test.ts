import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ApiError, permissionDenied, unavailable } from '../../../api/api-error.ts';
import type { Key } from '../store/key.ts';
import { includes, type KeyRange, prefixRange } from '../store/key-range.ts';
import type { FolderEntry, KeyStore } from '../store/key-store.ts';
import { foldersAround } from './folders.ts';
import { KeyTree, type Row } from './key-tree.ts';

/** A member with some keys, of which the user may read those of one range. */
class ListedKeys implements Pick<KeyStore, 'list'> {
  keys: readonly Key[];
  calls = 0;
  readonly #permitted: KeyRange | null;

  constructor(keys: readonly Key[], permitted: KeyRange | null = null) {
    this.keys = [...keys].sort();
    this.#permitted = permitted;
  }

  list: KeyStore['list'] = async (range, { prefix, separator, limit }) => {
    this.calls += 1;
    if (this.#permitted !== null && !includes(this.#permitted, range.start)) {
      throw new ApiError('etcdserver: permission denied', permissionDenied);
    }
    const entries = new Map<Key, FolderEntry>();
    for (const key of this.keys.filter((each) => includes(range, each))) {
      const folder = foldersAround(key, separator).find((each) => each.length > prefix.length);
      if (entries.size === limit && !entries.has(folder ?? key)) {
        return { items: [...entries.values()], next: key };
      }
      entries.set(folder ?? key, {
        key: folder ?? key,
        isFolder: folder !== undefined,
        modRevision: 0,
        version: 0,
      });
    }
    return { items: [...entries.values()], next: null };
  };
}

function treeOf(store: ListedKeys, ranges: readonly KeyRange[] = []): KeyTree {
  return new KeyTree(store, '/', async () => ranges);
}

function lines(tree: KeyTree): string[] {
  return tree.rows().map((row) => `${' '.repeat(row.depth)}${'name' in row ? row.name : row.kind}`);
}

function row(tree: KeyTree, name: string): Extract<Row, { kind: 'folder' }> {
  const found = tree.rows().find((each) => each.kind === 'folder' && each.name === name);
  assert(found?.kind === 'folder', name);
  return found;
}

describe('the tree of keys', () => {
  test('reads a folder when it is opened, and only once', async () => {
    const store = new ListedKeys(['config/db', 'config/web/port', 'name']);
    const tree = treeOf(store);
    await tree.start();
    assert.deepEqual(lines(tree), ['config/', 'name']);
    await tree.open(row(tree, 'config/').folder);
    assert.deepEqual(lines(tree), ['config/', ' db', ' web/', 'name']);
    tree.close(row(tree, 'config/').folder);
    assert.deepEqual(lines(tree), ['config/', 'name']);
    assert.equal(store.calls, 2);
  });

  test('a large folder comes in parts, but a key that is to be shown is always there', async () => {
    const store = new ListedKeys(Array.from({ length: 450 }, (_, number) => `n/${1000 + number}`));
    const tree = treeOf(store);
    await tree.start();
    await tree.show('n/1440');
    assert.deepEqual(lines(tree).slice(-3), [' 1199', ' more', ' 1440']);
    const { folder } = row(tree, 'n/');
    await tree.more(folder);
    assert.deepEqual([lines(tree).length, ...lines(tree).slice(-2)], [403, ' more', ' 1440']);
    await tree.more(folder);
    assert.deepEqual([lines(tree).length, lines(tree).at(-1)], [451, ' 1449']);
  });

  test('shows a selected key or folder beyond "Show more" only while it exists', async () => {
    const others = Array.from({ length: 250 }, (_, number) => `n${1000 + number}`);
    const store = new ListedKeys([...others, 'z/1', 'z/2']);
    const tree = treeOf(store);
    await tree.show('z/1');
    assert.deepEqual(lines(tree).slice(-4), ['more', 'z/', ' 1', ' 2']);
    store.keys = [...others, 'z/2'];
    await tree.refresh();
    assert.deepEqual(lines(tree).slice(-3), ['more', 'z/', ' 2']);
    store.keys = others;
    await tree.refresh();
    assert.equal(lines(tree).at(-1), 'more');
    await tree.show('z/');
    assert.equal(lines(tree).at(-1), 'more');
  });

  test('recovers level by level from reads that failed, and then reads no more', async () => {
    const store = new ListedKeys(['a/b/1']);
    const tree = treeOf(store);
    const { list } = store;
    store.list = async () => Promise.reject(new ApiError('n1 does not answer', unavailable));
    await tree.show('a/b/1');
    store.list = list;
    for (let level = 0; level < 3; level += 1) await tree.recover();
    assert.deepEqual(lines(tree), ['a/', ' b/', '  1']);
    const { calls } = store;
    await tree.recover();
    assert.equal(store.calls, calls);
  });

  test('a refresh replaces a read that is still on its way', async () => {
    const store = new ListedKeys(['a', 'b']);
    const tree = treeOf(store);
    const { list } = store;
    const late = Promise.withResolvers<void>();
    store.list = async (...given) => (await Promise.all([list(...given), late.promise]))[0];
    const started = tree.start();
    Object.assign(store, { list, keys: ['b'] });
    await tree.refresh();
    late.resolve();
    await started;
    assert.deepEqual(lines(tree), ['b']);
  });

  test('shows changes after a refresh, with as many entries as before', async () => {
    const store = new ListedKeys(['a/1', 'a/2']);
    const tree = treeOf(store);
    await tree.start();
    await tree.show('a/1');
    store.keys = ['a/2', 'b'];
    await tree.refresh();
    assert.deepEqual(lines(tree), ['a/', ' 2', 'b']);
    store.keys = ['b'];
    await tree.refresh();
    assert.deepEqual(lines(tree), ['b']);
  });

  test('begins with what the user may read, if that is not everything', async () => {
    const range = prefixRange('team/a/');
    const one = treeOf(new ListedKeys(['secret', 'team/a/x/1', 'team/a/y', 'team/b'], range), [range]);
    await one.start();
    assert.deepEqual(lines(one), ['team/a/', ' x/', ' y']);
    await one.show('team/a/x/1');
    assert.deepEqual(lines(one), ['team/a/', ' x/', '  1', ' y']);

    const several = treeOf(new ListedKeys([], range), [
      range,
      { start: 'k', end: 'k\0' },
      { start: 'm', end: 'p' },
    ]);
    await several.start();
    assert.deepEqual(lines(several), ['team/a/', 'k', 'm to p']);
  });

  test('shows the keys of a new role after a refresh, and none of a lost one', async () => {
    const ranges = [prefixRange('a/')];
    const tree = treeOf(new ListedKeys(['a/1', 'b/1'], { start: 'a', end: null }), ranges);
    await tree.start();
    ranges.push(prefixRange('b/'));
    await tree.refresh();
    assert.deepEqual(lines(tree), ['a/', ' 1', 'b/']);
    ranges.length = 0;
    await tree.refresh();
    assert.deepEqual(
      tree.rows().map(({ kind }) => kind),
      ['failed'],
    );
  });

  test('says why it shows nothing', async () => {
    const tree = treeOf(new ListedKeys([], prefixRange('a')));
    await tree.start();
    const [first] = tree.rows();
    assert(first?.kind === 'failed');
    assert.equal(first.error.message, 'permission denied');
  });
});
