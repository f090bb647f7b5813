import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { text } from 'node:stream/consumers';
import { test } from 'node:test';
import { savedForms } from '@quorate/text/testing';
import { TextStream } from './text-stream.ts';

test('a script may arrive byte by byte', async () => {
  for (const [form, bytes] of savedForms('put ä 😀\n')) {
    const input = Readable.from([...bytes].map((byte) => Buffer.of(byte)));
    assert.equal((await text(input.pipe(new TextStream()))).trim(), 'put ä 😀', form);
  }
});
