import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

const source = join(import.meta.dirname, '..');

/** The classes with which selectors of a style sheet begin. */
function classesIn(file: string): ReadonlySet<string> {
  const text = readFileSync(join(source, file), 'utf8');
  return new Set(Array.from(text.matchAll(/^\s*\.([\w-]+).*[,{]$/gm), ([, name = '']) => name));
}

test('only one style sheet says what a class looks like', () => {
  const files = globSync('**/*.css', { cwd: source });
  const names = files.flatMap((file) => [...classesIn(file)]);
  assert(names.includes('button'));
  // The console has one style sheet in the end. Begin a selector with the class of the page to change a shared class there.
  assert.deepEqual(
    names.filter((name, index) => names.indexOf(name) !== index),
    [],
  );
});
