import assert from 'node:assert/strict';
import { getEventListeners } from 'node:events';
import test from 'node:test';
import { LinkedSignal } from './linked-signal.ts';

test('linked signals share one listener, and leave nothing at a source that outlives them', () => {
  const [lasting, brief] = [new AbortController(), new AbortController()];
  const links = Array.from({ length: 3 }, () => new LinkedSignal(lasting.signal, undefined, brief.signal));
  assert.equal(getEventListeners(lasting.signal, 'abort').length, 1);
  links[0]?.[Symbol.dispose]();
  brief.abort('over');
  links.push(new LinkedSignal(lasting.signal, brief.signal));
  assert.deepEqual(
    links.map(({ signal }): unknown => signal.reason),
    [undefined, 'over', 'over', 'over'],
  );
  assert.equal(getEventListeners(lasting.signal, 'abort').length, 0);
});
