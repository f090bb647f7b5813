import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { type Connection, FairPool } from './fair-pool.ts';
import { shareWarning } from './share-warning.ts';

function client(remoteAddress: string): Connection {
  return { remoteAddress };
}

/** Takes one unit after the other until the pool refuses. Returns the number of units. */
function takeAll(pool: FairPool, greedy: Connection): number {
  let taken = 0;
  while (pool.take(greedy)) taken += 1;
  return taken;
}

test('a greedy client leaves most of the pool to others, and so does the next one', () => {
  const pool = new FairPool({ size: 1_800, connectionParts: 16 });
  assert.equal(takeAll(pool, client('a')), 100);
  assert.equal(takeAll(pool, client('a')), 89);
  assert.equal(takeAll(pool, client('b')), 90);
});

test('one address gets at most half of the pool, with any number of connections', () => {
  const pool = new FairPool({ size: 1_000, connectionParts: 16 });
  for (let connections = 0; connections < 2_000; connections += 1) takeAll(pool, client('a'));
  assert.equal(pool.taken, 500);
  assert.equal(pool.take(client('a')), false);
  assert.ok(takeAll(pool, client('b')) > 20);
});

test('dozens of greedy connections leave something to a new one from the same address', () => {
  const pool = new FairPool({ size: 65_536, connectionParts: 16 });
  for (let connections = 0; connections < 60; connections += 1) takeAll(pool, client('a'));
  assert.ok(takeAll(pool, client('a')) > 0);
});

test('the pool never gives out more than its size, and what is given back can be taken again', () => {
  const clients = ['a', 'a', 'b', 'c'].map(client);
  const step = fc.record({ who: fc.nat({ max: 3 }), amount: fc.integer({ min: 1, max: 40 }) });
  const property = fc.property(fc.array(step), fc.nat({ max: 20 }), (steps, connectionParts) => {
    const pool = new FairPool({ size: 100, connectionParts });
    const held: { holder: Connection; amount: number }[] = [];
    for (const { who, amount } of steps) {
      const holder = clients[who] ?? assert.fail();
      if (pool.take(holder, amount)) held.push({ holder, amount });
      else if (held.length > 0) {
        const first = held.shift() ?? assert.fail();
        pool.giveBack(first.holder, first.amount);
      }
      assert.equal(
        pool.taken,
        held.reduce((sum, each) => sum + each.amount, 0),
      );
      assert.ok(pool.taken <= 100);
    }
    for (const { holder, amount } of held) pool.giveBack(holder, amount);
    assert.equal(pool.taken, 0);
    assert.ok(pool.take(client('a'), 100));
  });
  fc.assert(property);
});

test('a proxy that is refused at half of a pool is named in the log, once a minute', () => {
  let nowMs = 0;
  const lines: string[] = [];
  const logger = { warn: (_fields: object, text: string) => void lines.push(text) };
  const onShareUsed = shareWarning({ clock: { monotonicMs: () => nowMs }, logger }, 'connections');
  const pool = new FairPool({ size: 100, connectionParts: 1, onShareUsed });
  assert(!pool.take(client('other'), 101));
  for (let count = 0; count < 80; count += 1) pool.take(client('proxy'));
  assert.equal(lines.length, 1);
  assert.match(lines.join(), /^proxy has reached its share, with 50 of this member's 100 connections/);
  nowMs = 60_000;
  pool.take(client('proxy'));
  assert.equal(lines.length, 2);
});
