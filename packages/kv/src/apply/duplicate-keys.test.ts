import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PutRequest, type RequestOp } from '@quorate/protocol';
import { checkDuplicateKeys } from './duplicate-keys.ts';
import { hashOf } from '../index/key-table.ts';

function puts(keys: readonly string[]): RequestOp[] {
  return keys.map((key) => ({
    request: { $case: 'requestPut', requestPut: PutRequest.create({ key: Buffer.from(key) }) },
  }));
}

test('finds a key among many, also if somebody has chosen keys with the same hash', () => {
  const hashMask = 0xfff;
  const chosen: string[] = [];
  for (let number = 0; chosen.length < 300; number += 1) {
    if ((hashOf(`key/${number}`) & hashMask) === 7) chosen.push(`key/${number}`);
  }
  const ordinary = Array.from({ length: 300 }, (_, number) => `key/${number}`);
  for (const keys of [ordinary, chosen]) {
    assert.doesNotThrow(() => checkDuplicateKeys(puts(keys)));
    for (const again of [0, 150, 299]) {
      const twice = [...keys, keys[again] as string];
      assert.throws(() => checkDuplicateKeys(puts(twice)), { code: 'duplicate-key' });
    }
  }
});
