import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import test from 'node:test';

const root = join(import.meta.dirname, '..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');

/** Environment variables have the same prefix as the codes, so only the files that emit or build warnings count. */
function codesInSource(): string[] {
  const codes = globSync('packages/*/src/**/*.{ts,tsx}', { cwd: root })
    .filter((file) => !file.endsWith('.test.ts'))
    .map(read)
    .filter((text) => /emitWarning\(|warnOnce\(|\bcode: .*'QUORATE_/.test(text))
    .flatMap((text) => text.match(/(?<=(?<!\[)')QUORATE_[A-Z_]+(?=')/g) ?? []);
  return [...new Set(codes)].toSorted();
}

test('the page on stability lists the code of each process warning, and no other', () => {
  const section = /^## Process warnings$([^]*?)^## /m.exec(read('docs/reference/stability.md'))?.[1] ?? '';
  const listed = Array.from(section.matchAll(/^\| `(\w+)` \|/gm), ([, code]) => code);
  assert.notEqual(listed.length, 0);
  assert.deepEqual(listed, codesInSource());
});
