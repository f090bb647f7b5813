import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeCommand, encodeCommand } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import { DecodedCommands } from './decoded-commands.ts';

function put(key: string, valueBytes: number): Uint8Array {
  const request = PutRequest.create({ key: Buffer.from(key), value: new Uint8Array(valueBytes) });
  return encodeCommand({ requestId: undefined, body: { $case: 'put', put: request } });
}

test('a command is returned once, and only for the array that it was decoded from', () => {
  const commands = new DecodedCommands();
  const [replaced, first, second] = [put('a', 5000), put('b', 5000), put('c', 5000)] as const;
  for (const data of [replaced, first, second]) commands.add(data);
  assert.equal(commands.take(put('d', 5000)), undefined);
  assert.deepEqual(commands.take(first), decodeCommand(first));
  assert.equal(commands.take(first), undefined);
  assert.equal(commands.take(replaced), undefined, 'it was not applied before the next one');
  assert.deepEqual(commands.take(second), decodeCommand(second));
});

test('the last two short commands are returned once, and only for their own arrays', () => {
  const commands = new DecodedCommands();
  const [oldest, ...newest] = [put('a', 10), put('b', 10), put('c', 10)] as const;
  for (const data of [oldest, ...newest]) commands.add(data);
  assert.equal(commands.take(oldest), undefined);
  for (const data of newest) {
    assert.equal(commands.take(data.slice()), undefined);
    assert.deepEqual(commands.take(data), decodeCommand(data));
    assert.equal(commands.take(data), undefined);
  }
});

test('only the newest commands are kept', () => {
  const commands = new DecodedCommands();
  const all = Array.from({ length: 30 }, (_, number) => put(`${number}`, 100_000));
  for (const data of [...all, put('too large', 2_000_000)]) commands.add(data);
  const kept = all.flatMap((data, number) => (commands.take(data) === undefined ? [] : [number]));
  assert.deepEqual(kept, [20, 21, 22, 23, 24, 25, 26, 27, 28, 29]);
});

test('a command that cannot be read is refused, whatever its size', () => {
  for (const bytes of [0, 5000, 2_000_000]) {
    assert.throws(() => new DecodedCommands().add(new Uint8Array(bytes).fill(0xff)));
  }
});
