import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkQuotas, type NamedQuota } from './quota-fill.ts';

function quota(name: string, changes: Partial<NamedQuota>): NamedQuota {
  return { name, bytes: 900, keys: 9, maxBytes: null, maxKeys: null, isCounting: false, ...changes };
}

const lines = (...quotas: NamedQuota[]): string[] =>
  [checkQuotas(quotas)].flat().map(({ severity, text }) => `${severity} ${text}`);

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
      'warning a/ is full: 900 B of 2 KiB, 9 of 9 keys',
      'warning b/ is nearly full: 900 B of 1000 B',
      'warning c/ is still counting: 9 of 100 keys',
    ],
  );
});

test('only ten quotas are named, and a prefix stays text', () => {
  const found = lines(...Array.from({ length: 1024 }, () => quota('"quorate del"', { maxKeys: 1 })));
  assert.equal(found[0], 'warning \\x22quorate del\\x22 is full: 9 of 1 key');
  assert.deepEqual(found.slice(10), ['warning 1014 more are full, nearly full or still counting']);
});
