import assert from 'node:assert/strict';
import { test } from 'node:test';
import { QuorateError } from '@quorate/client';
import { findQuotas } from './find-quotas.ts';

const found = async (list: () => unknown) => findQuotas({ quotas: { list } }, {});

test('a prefix stays text, and has the id of its metrics', async () => {
  const [quota] = await found(() => [{ prefix: Buffer.from('a\x1b'), bytes: 1, keys: 1 }]);
  assert.match(quota.name, /^a\\x1b \(id \w{12}\)$/);
});

test('quotas that cannot be read are unknown, not absent', async () => {
  assert.match(await found(() => Promise.reject(new QuorateError('no-leader', 'no leader'))), /no leader/);
});
