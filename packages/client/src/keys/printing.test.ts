import assert from 'node:assert/strict';
import test from 'node:test';
import { inspect } from 'node:util';
import { Event_EventType as EventType } from '@quorate/protocol';
import { toBytes } from '../bytes.ts';
import { KeyValue } from './key-value.ts';
import { WatchEvent } from './watch/watch-event.ts';

const numbers = { createRevision: 2, modRevision: 3, version: 2 };
const wire = { key: toBytes('grüße'), value: Uint8Array.of(0xff), ...numbers, lease: 2n ** 62n + 1n };
const event = new WatchEvent({ type: EventType.PUT, kv: wire });

test('entries and events survive JSON.stringify without a loss', () => {
  const bytes = JSON.parse(JSON.stringify({ key: wire.key, value: wire.value }));
  const entry = { ...bytes, ...numbers, lease: '4611686018427387905', keyText: 'grüße', text: null };
  assert.deepEqual(JSON.parse(JSON.stringify(event)), { type: 'put', entry, previous: null });
});

test('a replacer gets the bytes of an entry, as in release 0.1.0', () => {
  const json = JSON.stringify(event.entry, (_name, value: unknown) =>
    value instanceof Uint8Array ? Buffer.from(value).toString('hex') : value,
  );
  assert.partialDeepStrictEqual(JSON.parse(json), { key: '6772c3bcc39f65', value: 'ff' });
});

test('entries and events print as text', () => {
  assert.match(
    inspect(event),
    /^WatchEvent .*entry: KeyValue \{\s+key: 'grüße',\s+value: \{ base64: '\/w==' \}/s,
  );
  assert.match(inspect(event, { depth: 0 }), /entry: \[KeyValue\]/);
});

test('an entry has no other fields than those of the API', () => {
  assert.deepEqual(Object.assign({}, new KeyValue(wire)), wire);
  assert.deepEqual(new KeyValue(wire), event.entry);
});
