import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { withWireApiTables } from './wire-api-page.ts';

test('the tables of docs/reference/wire-api.md are up to date', () => {
  const page = readFileSync(new URL('../../../../docs/reference/wire-api.md', import.meta.url), 'utf8');
  assert.equal(
    page,
    withWireApiTables(page),
    'regenerate them with: npm run generate --workspace=@quorate/server',
  );
});
