import assert from 'node:assert/strict';
import test from 'node:test';
import type { KeyVersion, QuorateClient } from '@quorate/client';
import { withTestCluster } from 'quorate/testing';

const show = ({ revision, entry }: KeyVersion): string => `${revision} ${entry?.text() ?? 'deleted'}`;
const all = (versions: AsyncIterable<KeyVersion>): Promise<string[]> => Array.fromAsync(versions, show);
const run = (body: (client: QuorateClient) => Promise<void>): Promise<void> =>
  withTestCluster({ members: 1, seed: 1 }, ({ client }) => body(client));

/** Returns what `all` should return. */
async function fill(client: QuorateClient, count: number): Promise<string[]> {
  const written: string[] = [];
  for (let number = 0; number < count; number += 1)
    written.unshift(`${(await client.put('k', `v${number}`)).revision} v${number}`);
  return written;
}

test('versions yields puts and deletions, the newest first, also in a namespace', () =>
  run(async (client) => {
    const shop = client.namespace('shop/');
    await shop.put('k', 'one');
    await client.put('k', 'outside');
    await shop.delete('k');
    await shop.put('k', 'two');
    assert.deepEqual(await all(shop.versions('k')), ['5 two', '4 deleted', '2 one']);
    assert.deepEqual(await all(shop.versions('k', { limit: 2 })), ['5 two', '4 deleted']);
    assert.deepEqual(await all(shop.versions('k', { limit: 0 })), []);
    assert.deepEqual(await all(shop.versions('none')), []);
    assert.deepEqual(await Array.fromAsync(shop.versions('k', { limit: 1 })), [
      { revision: 5, entry: await shop.get('k') },
    ]);
    await shop.close();
    await assert.rejects(all(shop.versions('k')), { code: 'client-closed', operation: 'versions', key: 'k' });
  }));

test('versions reads several pages, and leaves out later writes', () =>
  run(async (client) => {
    const written = await fill(client, 1_010);
    assert.deepEqual(await all(client.versions('k', { limit: 1_003 })), written.slice(0, 1_003));
    const versions = client.versions('k');
    await versions.next();
    await client.put('k', 'later');
    assert.deepEqual(await all(versions), written.slice(1));
  }));

test('a compaction during the loop ends it after the version that was current then', () =>
  run(async (client) => {
    const written = await fill(client, 10);
    await client.put('other', '');
    const { revision } = await client.put('other', '');
    const newer = await fill(client, 10);
    const versions = client.versions('k');
    await versions.next();
    await client.compact(revision);
    assert.deepEqual(await all(versions), [...newer.slice(1), written[0]]);
    await client.compact((await client.put('other', '')).revision);
    assert.deepEqual(await all(client.versions('k')), [newer[0]]);
  }));

test('versions obeys its signal, and refuses wrong options at once', () =>
  run(async (client) => {
    await fill(client, 3);
    const ending = new AbortController();
    const versions = client.versions('k', { signal: ending.signal });
    await versions.next();
    ending.abort();
    await assert.rejects(versions.next(), { code: 'cancelled', operation: 'versions', key: 'k' });
    for (const options of [{ limit: -1 }, { limit: 1.5 }, { limit: '2' }, { limt: 2 }])
      assert.throws(() => client.versions('k', options as never), { code: 'invalid-argument', key: 'k' });
  }));
