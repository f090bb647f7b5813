import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CleanupStack } from './cleanup-stack.ts';

test('cleanups that were moved outlive their scope, and run once, the last first', async () => {
  const closed: string[] = [];
  let owned: CleanupStack;
  {
    await using stack = new CleanupStack();
    stack.defer(() => void closed.push('first'));
    assert.equal(
      stack.adopt('second', (name) => void closed.push(name)),
      'second',
    );
    owned = stack.move();
  }
  assert.equal(closed.length, 0);
  await owned.disposeAsync();
  await owned.disposeAsync();
  assert.deepEqual(closed, ['second', 'first']);
});

test('a cleanup that fails keeps no other from running, and no error is lost', async () => {
  const [disk, socket] = [new Error('disk'), new Error('socket')];
  const stack = new CleanupStack();
  stack.defer(async () => Promise.reject(disk));
  await assert.rejects(stack.disposeAsync(), (error) => error === disk);
  stack.defer(async () => Promise.reject(disk));
  stack.defer(async () => Promise.reject(socket));
  await assert.rejects(stack.disposeAsync(), { message: 'socket; disk', errors: [socket, disk] });
});
