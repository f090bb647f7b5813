import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Api } from '../../../api/api.ts';
import { ApiError } from '../../../api/api-error.ts';
import { prefixRange } from '../store/key-range.ts';
import { KeyStore } from '../store/key-store.ts';
import { readRaw } from './examine.ts';

/** A member whose answers hold at most 40 entries. */
const api = {
  async call(_method, { success, limit = success.length }) {
    if (limit > 40)
      throw new ApiError('quorate: the answer is too large; ask for less with a limit, or for keys only', 8);
    const responses = success?.map(({ request_range }) => ({ response_range: { kvs: [request_range] } }));
    return { responses, next: btoa(`after ${limit}`) };
  },
} as Api;

test('keys whose values do not fit into one answer are read in smaller steps', async () => {
  const keys = Array.from({ length: 300 }, (_, n) => btoa(`${n}`));
  const found = await readRaw(api, keys, new AbortController().signal);
  assert.deepEqual(
    found.map((entry) => entry?.key),
    keys,
  );
});

test('a listing that is too large is halved', async () => {
  const [store, range] = [new KeyStore(api), prefixRange('a')];
  assert.equal((await store.list(range, { prefix: 'a', separator: '/', limit: 200 })).next, 'after 25');
  assert.equal((await store.deleted(range, 200)).next, 'after 25');
});
