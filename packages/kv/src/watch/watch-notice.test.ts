import assert from 'node:assert/strict';
import { test } from 'node:test';
import { sizeOf } from './watch-notice.ts';

test('the size of a notice with many events is estimated from few of them', () => {
  let looks = 0;
  const kv = { key: new Uint8Array(20), value: new Uint8Array(24) };
  const event = {
    get kv() {
      looks += 1;
      return kv;
    },
  };
  assert.equal(
    sizeOf({ type: 'events', events: Array.from({ length: 100_000 }, () => event) }),
    128 + 100_000 * 300,
  );
  assert.ok(looks <= 4096);
});
