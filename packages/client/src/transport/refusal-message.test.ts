import assert from 'node:assert/strict';
import test from 'node:test';
import { refusalMessage } from './refusal-message.ts';

test('the message of a failed login hides what follows a colon in the name', () => {
  assert.match(refusalMessage('wrong-password', { name: 'root:secret' }), /^root:\.\.\. cannot log in/);
});
