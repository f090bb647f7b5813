import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { SharedConnection } from './shared-connection.ts';
import { SharedView } from './shared-view.ts';

test('a call that waits for a host goes on as soon as a new host has opened the member', async (context) => {
  const view = new SharedView();
  const socket = { connect: async () => 'connected', forgetFailure: () => undefined, close: () => undefined };
  const connection = new SharedConnection(view, 'a', socket);
  context.after(() => connection.close());
  const connecting = connection.connect(3_600_000, undefined);
  const outcome = async () => Promise.race([connecting, setImmediate('waiting')]);
  assert.equal(await outcome(), 'waiting');
  view.show({ isOpen: true });
  assert.equal(await outcome(), 'connected');
});
