import assert from 'node:assert/strict';
import test from 'node:test';
import { KeyValue } from '@quorate/protocol';
import { readVersions } from './versions.ts';

test('no answer has more than eight values, although the newer values were small', async () => {
  const versions = Array.from({ length: 100 }, (_, at) => ({ modRevision: 100 - at, version: 100 - at }));
  const batchSizes = [];
  const read = async (_method, { success }) => {
    if (success === undefined) return { header: { revision: 100 }, versions, more: false };
    batchSizes.push(success.length);
    const responses = success.map(({ request: { requestRange } }) => {
      const kvs = [KeyValue.create({ key: requestRange.key, modRevision: requestRange.revision })];
      return { response: { $case: 'responseRange', responseRange: { kvs } } };
    });
    return { responses };
  };
  assert.equal((await Array.fromAsync(readVersions({ read }, 'k', {}))).length, 100);
  assert.equal(Math.max(...batchSizes), 8);
});
