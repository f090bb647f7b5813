import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateError } from '@quorate/client';
import { TestCluster } from './harness/test-cluster.ts';

test('puts that are made together get their own results, also beyond the size of one request', async () => {
  await using cluster = await TestCluster.start({ members: 1, flags: ['--max-request-bytes=4096'] });
  const { client } = cluster;
  await client.put('session', 'is open now');
  const value = 'x'.repeat(200);
  const outcomes = async (keys: readonly string[]): Promise<readonly (number | string)[]> => {
    const results = await Promise.allSettled(keys.map((key) => client.put(key, value)));
    return results.map((result) => {
      if (result.status === 'fulfilled') return result.value.revision;
      assert(result.reason instanceof QuorateError);
      return result.reason.code;
    });
  };

  assert.deepEqual(await outcomes(['a', 'b', 'c']), [3, 4, 5]);
  assert.deepEqual(await outcomes(['a', '', 'c']), [6, 'key-not-provided', 7]);
  const many = Array.from({ length: 100 }, (_, number) => `many/${number}`);
  assert.deepEqual(
    await outcomes(many),
    many.map((_, number) => 8 + number),
  );
  assert.deepEqual(await outcomes(['d', 'k'.repeat(5000)]), [108, 'request-too-large']);
  assert.deepEqual(await outcomes(['e', 'k'.repeat(600_000), 'f']), [109, 'request-too-large', 110]);
  const large = Array.from({ length: 140 }, (_, number) => `${number}`.padEnd(3_500, '.'));
  const refused = (await outcomes([...large, 'k'.repeat(60_000)])).filter((each) => typeof each === 'string');
  assert.deepEqual(refused, ['request-too-large'], 'no message is too large for the member');

  const bytes = new Uint8Array(1);
  await Promise.all([1, 2].map((byte) => client.put(bytes.fill(byte), bytes)));
  assert.equal((await client.get('\x01'))?.text(), '\x01', 'an array may be filled again at once');
});

test('megabytes of puts that are made together need no second attempt', async () => {
  await using cluster = await TestCluster.start({ members: 1 });
  await using client = cluster.connect({ retry: { retriesMax: 0 } });
  const { revision } = await client.put('session', 'is open now');
  const sizes = [...new Array<number>(100).fill(60_000), ...new Array<number>(10).fill(400_000)];
  const results = await Promise.all(sizes.map((bytes) => client.put('key', new Uint8Array(bytes))));
  assert.equal(Math.max(...results.map((result) => result.revision)), revision + sizes.length);
});
