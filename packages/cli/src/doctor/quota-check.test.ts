import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Quota } from '@quorate/client';
import { quotaFindings } from './quota-check.ts';

function quota(prefixText: string, changes: Partial<Quota>): Quota {
  const unlimited = { bytes: 900, keys: 9, maxBytes: null, maxKeys: null, isCounting: false };
  return { prefix: Buffer.from(prefixText), prefixText, ...unlimited, ...changes };
}

const lines = (...quotas: Quota[]): string[] =>
  quotaFindings(quotas).map(({ severity, text }) => `${severity} ${text.replace(/ \(id \w{12}\)/, '')}`);

test('quotas with room take one line, and no quotas take none', () => {
  assert.deepEqual(lines(), []);
  assert.deepEqual(lines(quota('a/', { maxKeys: 100 }), quota('closed/', { maxKeys: 0 })), [
    'ok 2 quotas, none near a limit',
  ]);
});

test('a quota that is full, nearly full or still counting is a warning', () => {
  assert.deepEqual(
    lines(
      quota('a/', { maxKeys: 9, maxBytes: 2048 }),
      quota('b/', { maxBytes: 1000 }),
      quota('c/', { maxKeys: 100, isCounting: true }),
    ),
    [
      'warning a/ is full: 900 B of 2.0 KiB, 9 of 9 keys',
      'warning b/ is nearly full: 900 B of 1000 B',
      'warning c/ is still counting: 9 of 100 keys',
    ],
  );
});

test('only ten quotas are named, and a prefix stays text', () => {
  const found = lines(...Array.from({ length: 1024 }, () => quota('"quorate del"\x1b', { maxKeys: 1 })));
  assert.equal(found[0], 'warning \\x22quorate del\\x22\\x1b is full: 9 of 1 key');
  assert.deepEqual(found.slice(10), ['warning 1014 more are full, nearly full or still counting']);
});
