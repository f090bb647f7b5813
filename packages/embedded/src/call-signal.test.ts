import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CallSignal } from './call-signal.ts';

test('a signal is aborted with any of its parents, once', () => {
  const closing = new CallSignal();
  const controller = new AbortController();
  const signal = new CallSignal(closing, controller.signal);
  let calls = 0;
  signal.addEventListener('abort', () => (calls += 1));
  assert.equal(signal.aborted, false);
  controller.abort();
  closing.abort();
  assert.equal(signal.aborted, true);
  assert.equal(calls, 1);
});

test('a signal that has left its parents does not hear of them, and a late one begins aborted', () => {
  const closing = new CallSignal();
  const ended = new CallSignal(closing);
  ended.leaveParents();
  closing.abort();
  assert.equal(ended.aborted, false);
  assert.equal(new CallSignal(closing).aborted, true);
});
