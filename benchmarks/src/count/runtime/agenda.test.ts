import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Agenda } from './agenda.ts';

test('tasks leave by their time, and at the same time in the order of their arrival', async () => {
  const agenda = new Agenda();
  const seen: string[] = [];
  const add = (name: string, delayMs: number) =>
    agenda.add(() => void seen.push(`${name}@${agenda.nowMs}`), delayMs);
  add('late', 5);
  add('first', 0);
  const cancel = add('cancelled', 0);
  add('second', 0);
  cancel();
  cancel();
  for (let task = agenda.take(10); task !== null; task = agenda.take(10)) await task();
  assert.deepEqual(seen, ['first@0', 'second@0', 'late@5']);
});

test('the clock stops at the limit, and never goes back', () => {
  const agenda = new Agenda();
  agenda.add(() => undefined, 5);
  assert.deepEqual([agenda.take(4), agenda.take(2), agenda.nowMs], [null, null, 4]);
  assert.notEqual(agenda.take(5), null);
});
