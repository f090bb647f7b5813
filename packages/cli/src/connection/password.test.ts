import assert from 'node:assert/strict';
import { PassThrough, Readable } from 'node:stream';
import { test } from 'node:test';
import { savedForms } from '@quorate/text/testing';
import type { Context } from '../context.ts';
import { readPassword } from './password.ts';

test('a password is the same however an editor saves it', async () => {
  for (const [form, bytes] of [...savedForms(' pass wört\n'), ...savedForms(' pass wört\n  \n')]) {
    const context = { stdin: Readable.from([bytes]), stderr: new PassThrough() } as unknown as Context;
    assert.equal(await readPassword('-', context), ' pass wört', form);
  }
});
