import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missing, operation } from '@quorate/client';
import { startMember } from '../../testing/test-member.ts';
import { commitIf } from './checked-commit.ts';

const client = await startMember('shop/');
const options = { key: 'meta', signal: new AbortController().signal };

test('a commit writes nothing if any one of its conditions fails, however many it has', async () => {
  await client.put('present', '');
  for (const count of [1, 128, 129, 5_000]) {
    const conditions = Array.from({ length: count }, (_, index) => missing(`absent/${index}`));
    const writes = Array.from({ length: count }, (_, index) => operation.put(`${count}/${index}`, ''));
    for (const index of [0, count >> 1, count - 1])
      assert.equal(await commitIf(client, conditions.with(index, missing('present')), writes, options), null);
    assert.equal(await client.count({ prefix: `${count}/` }), 0);
    const revision = await commitIf(client, conditions, writes, options);
    assert.equal((await client.get(`${count}/0`))?.modRevision, revision);
    assert.equal(await client.count({ prefix: `${count}/` }), count);
  }
});
