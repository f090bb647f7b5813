import assert from 'node:assert/strict';
import test from 'node:test';
import { systemClock } from '../clock.ts';
import { SharedApi } from '../testing/shared-api.ts';
import { startClient } from '../testing/start-client.ts';

test('a refused increment says why, and changes nothing', async (context) => {
  const options = { clock: systemClock, timeoutMs: 600_000 };
  const { client } = await startClient(context, options, new SharedApi({ hasSessions: true }));
  assert.equal(await client.increment('count', 5), 5);
  await client.put('text', 'a');
  await assert.rejects(client.increment('count', 1, { max: 5 }), { code: 'out-of-bounds', outcome: 'none' });
  await assert.rejects(client.increment('count', Number.MAX_SAFE_INTEGER), { code: 'overflow' });
  await assert.rejects(client.increment('text'), { code: 'not-a-number' });
  assert.equal(await client.increment('count'), 6);
});
