import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Event, WatchResponse } from '@quorate/protocol';
import { encodeInSlices, sliceEvents } from './large-notice.ts';

test('many events are encoded with pauses, in their order, in parts that fit into fragments', async () => {
  const events = Array.from({ length: 2 * sliceEvents + 100 }, (_, index) =>
    Event.create({ kv: { modRevision: index + 1, value: new Uint8Array(index === 7 ? 5000 : 0) } }),
  );
  let pauses = 0;
  const defer = (resume: () => void): void => {
    pauses += 1;
    resume();
  };
  const parts = await encodeInSlices(events, 4000, { defer });
  const decoded = parts.map((part) => WatchResponse.decode(part).events);
  assert.equal(pauses, 2);
  assert.ok(parts.every((part, index) => part.length < 2000 || decoded[index]?.length === 1));
  assert.deepEqual(
    decoded.flat().map(({ kv }) => kv?.modRevision),
    events.map(({ kv }) => kv?.modRevision),
  );
});
