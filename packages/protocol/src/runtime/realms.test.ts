import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { codeOf, isBytes, isError, messageOf, toError } from './realms.ts';

test('an error of another realm keeps its identity, message and code', () => {
  const error: unknown = runInNewContext("Object.assign(new TypeError('gone'), { code: 'ENOENT' })");
  assert.equal(toError(error), error);
  assert.deepEqual([messageOf(error), codeOf(error)], ['gone', 'ENOENT']);
  for (const other of [null, 'gone', { message: 'gone', code: 'ENOENT' }]) assert.ok(!isError(other));
});

test('bytes of another realm are bytes, and other arrays are not', () => {
  assert.ok(isBytes(runInNewContext('new Uint8Array(1)')));
  for (const other of ['new Uint16Array(1)', '[1]', "({ [Symbol.toStringTag]: 'Uint8Array' })"]) {
    assert.ok(!isBytes(runInNewContext(other)), other);
  }
});
