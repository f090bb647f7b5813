import assert from 'node:assert/strict';
import test from 'node:test';
import { warnEscaped } from './warn-escaped.ts';

test("the warning about a program's error has no control characters", (t) => {
  const warn = t.mock.method(process, 'emitWarning', () => {});
  warnEscaped('the job mail: no \x1b[2J\rsuch user');
  assert.deepEqual(warn.mock.calls[0].arguments, ['the job mail: no \\x1b[2J\\rsuch user']);
});
