import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import { test } from 'node:test';
import { followSignals } from './follow-signals.ts';

test('a follower gets the reason of its source, and leaves no listener behind', () => {
  const [lasting, call] = [new AbortController(), new AbortController()];
  followSignals(lasting.signal, undefined).abort();
  const before = followSignals(lasting.signal, call.signal);
  call.abort('ended');
  const after = followSignals(lasting.signal, call.signal);
  assert.deepEqual([before.signal.reason, after.signal.reason], ['ended', 'ended']);
  assert.deepEqual(getEventListeners(lasting.signal, 'abort'), []);
});
