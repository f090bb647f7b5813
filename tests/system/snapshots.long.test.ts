import { test } from 'node:test';
import { comeBackBySnapshot } from './harness/snapshot-catch-up.ts';

for (const engine of ['lmdb', 'memory', 'segments'] as const) {
  test(`a follower recovers by a snapshot after a long absence (${engine})`, () =>
    comeBackBySnapshot(engine));
}
