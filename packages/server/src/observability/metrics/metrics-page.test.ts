import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { metricsPage } from './metrics-page.ts';

test('docs/reference/metrics.md is up to date', () => {
  assert.equal(
    readFileSync(new URL('../../../../../docs/reference/metrics.md', import.meta.url), 'utf8'),
    metricsPage(),
    'regenerate it with: npm run generate --workspace=@quorate/server',
  );
});
