import assert from 'node:assert/strict';
import { test } from 'node:test';
import { TestFrontend } from '../testing/test-frontend.ts';

test('the URLs of a new member are read like those of the configuration', async () => {
  await using frontend = await TestFrontend.open();
  for (const peerURLs of [['10.0.0.9'], ['http://a:0'], ['http://a:1', 'HTTP://A:1/']]) {
    await assert.rejects(
      frontend.client.cluster.memberAdd({ peerURLs, isLearner: false }),
      /URLs are invalid/,
    );
  }
  assert.deepEqual(frontend.member.changes, []);
});
