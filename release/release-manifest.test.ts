import assert from 'node:assert/strict';
import { test } from 'node:test';
import { releaseManifest } from './release-manifest.ts';

test('versions of the repository stay in step, and all else stays as it is', () => {
  const manifest = (version: string) => ({
    name: '@quorate/one',
    version,
    private: true,
    dependencies: { '@quorate/two': version, pino: '10.4.0' },
  });
  assert.deepEqual(releaseManifest(manifest('0.1.0'), '0.2.0'), manifest('0.2.0'));
});
