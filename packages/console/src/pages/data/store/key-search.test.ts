import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { type Key, keyOfText } from './key.ts';
import { allKeys, includes, prefixRange } from './key-range.ts';
import { Needle } from './key-search-needle.ts';
import type { KeyStore } from './key-store.ts';
import { KeySearch, type SearchOptions } from './key-search.ts';

/** A store whose answers come in parts of a hundred keys. */
class Streamed implements Pick<KeyStore, 'count' | 'stream'> {
  readonly #entries: readonly (readonly [Key, string])[];
  parts = 0;

  constructor(entries: Readonly<Record<string, string>>) {
    this.#entries = Object.entries(entries)
      .map(([key, value]) => [keyOfText(key), btoa(keyOfText(value))] as const)
      .sort(([one], [other]) => (one < other ? -1 : 1));
  }

  count: KeyStore['count'] = async (range) => ({
    count: this.#entries.filter(([key]) => includes(range, key)).length,
    revision: 7,
  });

  stream: KeyStore['stream'] = async function* (this: Streamed, range, { revision, keysOnly }, signal) {
    assert.equal(revision, 7);
    const found = this.#entries.filter(([key]) => includes(range, key));
    for (let start = 0; start < found.length; start += 100) {
      signal?.throwIfAborted();
      this.parts += 1;
      yield found
        .slice(start, start + 100)
        .map(([key, value]) => ({ key: btoa(key), ...(!keysOnly && { value }) }));
    }
  };
}

function search(
  store: Streamed,
  options: Partial<SearchOptions> & { readonly text: string },
  readable = [allKeys],
): KeySearch {
  return new KeySearch(store, { prefix: '', inValues: false, ...options }, async () => readable);
}

describe('a search', () => {
  const store = new Streamed({
    'jobs/report': 'weekly, for Ada',
    'jobs/scan': 'the JOBS of others',
    'old/jobs': '',
    Übersicht: 'x',
  });
  const found = async (searched: KeySearch): Promise<unknown[]> => {
    await searched.run();
    assert.equal(searched.state.error, null);
    assert.equal(searched.state.status, 'done');
    return searched.state.hits.map(({ key, excerpt }) => excerpt?.join('') ?? key);
  };

  test('finds names that begin with the text first, then others, then values', async () => {
    assert.deepEqual(await found(search(store, { text: 'Jobs' })), ['jobs/report', 'jobs/scan', 'old/jobs']);
    assert.deepEqual(await found(search(store, { text: 'old' })), ['old/jobs']);
    assert.deepEqual(await found(search(store, { text: 'ada', inValues: true })), ['weekly, for Ada']);
    assert.deepEqual(await found(search(store, { text: 'ada' })), []);
    assert.deepEqual(await found(search(store, { text: 'Übers' })), [keyOfText('Übersicht')]);
    assert.deepEqual(await found(search(store, { text: 's', prefix: 'jobs/' })), ['jobs/scan']);
  });

  test('finds a text that begins in the name of the folder', async () => {
    assert.deepEqual(await found(search(store, { text: 's/re', prefix: 'jobs/' })), ['jobs/report']);
    const isInPrefix = (text: string) => search(store, { text, prefix: 'jobs/' }).isInPrefix;
    assert.deepEqual(['s/re', 'JOBS', 'jobs/'].map(isInPrefix), [false, true, false]);
    assert.deepEqual(await found(search(store, { text: 'jobs/', prefix: 'jobs/' })), [
      'jobs/report',
      'jobs/scan',
    ]);
  });

  test('reads only the ranges that the user may read', async () => {
    const searched = search(store, { text: 'jobs' }, [prefixRange('jobs/s'), prefixRange('old/')]);
    assert.deepEqual(await found(searched), ['jobs/scan', 'old/jobs']);
    assert.deepEqual([searched.state.searched, searched.state.total], [2, 2]);
  });

  test('finds a name with its prefix in any case', async () => {
    assert.deepEqual(await found(search(store, { text: 'JOBS/S', prefix: 'jobs/' })), ['jobs/scan']);
  });

  test('keeps its hits within a round, and reads again in the next, also while it runs', async () => {
    const counted = new Streamed({ a: '', ba: '' });
    const searched = search(counted, { text: 'a' });
    await searched.start(1);
    await searched.start(1);
    assert.equal(counted.parts, 2);
    await Promise.all([searched.start(2), searched.start(3)]);
    const { status, hits } = searched.state;
    assert.deepEqual([counted.parts, status, hits.length, searched.state.searched], [4, 'done', 2, 2]);
  });

  test('says how much it has searched, stops after many hits, and goes on when told to', async () => {
    const many = new Streamed(
      Object.fromEntries(Array.from({ length: 1_000 }, (_, number) => [`n${1_000 + number}`, 'same'])),
    );
    const searched = search(many, { text: 'same', inValues: true });
    await searched.run();
    const { status, hits, total } = searched.state;
    assert.deepEqual([status, hits.length, searched.state.searched, total], ['stopped', 200, 200, 1_000]);
    while (searched.state.status !== 'done') await searched.run();
    assert.deepEqual([searched.state.hits.length, searched.state.searched], [1_000, 1_000]);
    assert.equal(many.parts, 10, 'nothing is read twice');
  });

  test('can be stopped', async () => {
    const searched = search(store, { text: 'x' });
    const running = searched.run();
    searched.stop();
    await running;
    assert.deepEqual([searched.state.status, searched.state.error], ['stopped', null]);
    assert.deepEqual(await found(searched), []);
  });
});

test('a needle ignores the case of all letters, and reads escapes', () => {
  const cases: readonly (readonly [typed: string, bytes: Key, marked: string | undefined])[] = [
    ['übers', keyOfText('Übersicht'), 'Übers'],
    ['ПРИВЕТ', keyOfText('İİ привет'), 'привет'],
    ['οδοσ', keyOfText('ΟΔΟΣ'), 'ΟΔΟΣ'],
    ['ΟΔΟΣ', keyOfText('οδος'), 'οδος'],
    ['é', `\xff${keyOfText('É')}`, 'É'],
    ['a\\x00b', 'A\0B', 'A\\x00B'],
    ['a\\nb', 'a\nb', 'a\\nb'],
    ['a\\\\b', 'a\\b', 'a\\\\b'],
    ['C:\\new', 'c:\\new', 'c:\\new'],
    ['C:\\Users', 'c:\\users', 'c:\\users'],
    ['k\\xff.', 'K\xff.', 'K\\xff.'],
    ['\\xc3', '\xe3', undefined],
    ['a.c', 'abc', undefined],
    ['[(-/', 'x[(-/', '[(-/'],
  ];
  for (const [typed, bytes, marked] of cases) assert.equal(new Needle(typed).find(bytes)?.[1], marked, typed);
});
