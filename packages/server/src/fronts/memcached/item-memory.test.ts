import assert from 'node:assert/strict';
import { test } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { FairPool } from '@quorate/api';
import { ItemMemory } from './item-memory.ts';

const itemBytes = 10_000;

/** Has room for the change of one item. */
function smallMemory(): ItemMemory {
  return new ItemMemory(new FairPool({ size: 32 * itemBytes, connectionParts: 2 }));
}

test('connections alternate in changing large items, and small items do not wait', async () => {
  const memory = smallMemory();
  const [greedy, modest] = [{}, {}];
  const order: string[] = [];
  const change = async (name: string, connection: object): Promise<void> => {
    using hold = memory.hold(connection);
    if (!hold.tryTurn(itemBytes)) await hold.awaitTurn(itemBytes);
    order.push(name);
    await setImmediate();
  };
  const changes = [...['a', 'b', 'c', 'd'].map((name) => change(name, greedy)), change('other', modest)];
  assert.deepEqual(order, ['a']);
  assert(memory.hold(greedy).tryTurn(100));
  await Promise.all(changes);
  assert.deepEqual(order, ['a', 'b', 'other', 'c', 'd']);
});

test('a connection that has used up its share is refused, and others are not', () => {
  const memory = smallMemory();
  const greedy = {};
  assert.throws(() => {
    for (let count = 0; count < 16; count += 1) memory.hold(greedy).pay(itemBytes);
  }, /too many requests/);
  memory.hold({}).pay(itemBytes);
});
