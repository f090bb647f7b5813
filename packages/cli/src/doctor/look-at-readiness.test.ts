import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import { test } from 'node:test';
import { lookAtReadiness } from './look-at-readiness.ts';

test('without a login, a pod may stop only while the endpoints are ready and no pod stops before it', async () => {
  let unready = 0;
  await using server = createServer((_request, response) =>
    response.writeHead(unready-- > 0 ? 503 : 200).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${server.address().port}`;
  for (const [count, earlier, expected] of [
    [0, [], { kind: 'safe' }],
    [0, ['q-2'], { kind: 'wait', reason: 'q-2 stops first' }],
    [1, [], { kind: 'wait', isOut: false }],
    [3, [], { kind: 'wait', isOut: true }],
  ] as const) {
    unready = count;
    assert.partialDeepStrictEqual(await lookAtReadiness([url, url, url].join(), 'q-3', earlier), expected);
  }
  assert.equal(await lookAtReadiness(url, 'q-0', []), null);
});
