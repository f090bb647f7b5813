import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { KeyRange, Tx, TxRangeOptions } from '@quorate/client';
import { startMember } from '../../testing/test-member.ts';
import { digits } from '../store/layout.ts';
import { spanOf } from './key-span.ts';
import { RangeBounds } from './range-bounds.ts';
import { TransactSnapshot } from './snapshots.ts';

const client = await startMember();

test('a long range is consumed in order, also with keys added near its beginning, and seldom counted whole', async () => {
  const left = Array.from({ length: 3_000 }, (_, index) => `long/${digits(index * 2)}`);
  await client.putMany(
    left.map((key) => [key, ''] as const),
    { chunked: true },
  );
  const bounds = new RangeBounds(client);
  let wholeReads = 0;
  for (let step = 0; left.length > 0; step += 1) {
    const taken = await client.transact(async (tx) => {
      const range = (part: KeyRange & { to: unknown }, options: TxRangeOptions) => {
        if (typeof part.to !== 'string' && left.length > 1_000) wholeReads += 1;
        return tx.range(part, options);
      };
      const snapshot = new TransactSnapshot({ range } as unknown as Tx, bounds, {});
      const keys = await Array.fromAsync(firstOf(snapshot.keys(spanOf('long/', 'long/'), 50), 50));
      for (const key of keys) tx.delete(key);
      return keys;
    });
    assert.deepEqual(taken, left.splice(0, 50));
    if (step % 7 > 0) continue;
    left.unshift(`long/${digits(step * 2 + 1)}`);
    await client.put(left[0] ?? '', '');
  }
  assert.ok(wholeReads <= 8, `${wholeReads} of 40 reads went to the end of the range`);
});

async function* firstOf(keys: AsyncIterable<string>, count: number): AsyncGenerator<string> {
  for await (const key of keys) {
    yield key;
    if (--count === 0) return;
  }
}
