import assert from 'node:assert/strict';
import { test } from 'node:test';
import { toSettings } from './client-options.ts';

test('tls is refused if no endpoint would use it', () => {
  const tls = { serverName: 'db' };
  assert.throws(() => toSettings({ endpoints: 'http://127.0.0.1:1,HTTP://127.0.0.1:2', tls }), {
    code: 'invalid-argument',
    message: /Write https:\/\/, or leave tls out/,
  });
  for (const endpoints of ['127.0.0.1:1', 'http://127.0.0.1:1,https://127.0.0.1:2'])
    assert.ok(toSettings({ endpoints, tls }).endpoints.some(({ isSecure }) => isSecure));
  assert.equal(toSettings({ endpoints: 'http://127.0.0.1:1', tls: false }).endpoints[0].isSecure, false);
});
