import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toBytes } from './bytes.ts';

test('short and long text is encoded as UTF-8', () => {
  for (const end of ['', '\0', '\x7f', '\x80', 'é', '\u{1f600}', '\ud800']) {
    for (const length of [0, 1, 63, 64, 65]) {
      const text = 'a'.repeat(length) + end;
      assert.deepEqual(toBytes(text), new TextEncoder().encode(text));
    }
  }
});
