import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Acknowledgements } from './acknowledgements.ts';

test('a write is complete when enough voters of one term have it, the leader among them', () => {
  const complete = new Acknowledgements(3);
  assert.equal(complete.add(1n, 7, false), false);
  assert.equal(complete.add(2n, 7, true), false);
  assert.equal(complete.add(3n, 7, false), true);
  const withoutLeader = new Acknowledgements(3);
  for (const voter of [1n, 2n, 3n, 4n]) assert.equal(withoutLeader.add(voter, 7, false), false);
  assert.equal(withoutLeader.add(5n, 7, true), true);
});

test('acknowledgements of different terms are not added up', () => {
  const acknowledgements = new Acknowledgements(3);
  assert.equal(acknowledgements.add(1n, 7, true), false);
  assert.equal(acknowledgements.add(2n, 7, false), false);
  assert.equal(acknowledgements.add(3n, 8, true), false);
  assert.equal(acknowledgements.add(4n, 8, false), false);
  assert.equal(acknowledgements.add(1n, 8, false), true);
});

test('a voter that is asked at several addresses counts once', () => {
  const acknowledgements = new Acknowledgements(3);
  for (let address = 0; address < 3; address += 1) assert.equal(acknowledgements.add(1n, 7, true), false);
});
