import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { options } from './options.ts';
import { flagOf } from './option.ts';
import { configurationHelp, referencePage } from './reference-page.ts';

test('docs/reference/configuration.md is up to date', () => {
  const path = new URL('../../../../docs/reference/configuration.md', import.meta.url);
  assert.equal(
    readFileSync(path, 'utf8'),
    referencePage(),
    'regenerate it with: npm run generate --workspace=@quorate/server',
  );
});

test('the help has every option, and keeps to its width', () => {
  const help = configurationHelp(80);
  const missing = Object.values(options).filter((option) => !help.includes(`  ${flagOf(option)} `));
  assert.deepEqual(missing, []);
  for (const line of help.split('\n')) assert.ok(line.length <= 90, line);
});
