import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import { savedForms } from '@quorate/text/testing';
import { linesOf } from './text-stream.ts';

const refuse = (problem: string): Error => new Error(problem);
const read = (chunks: Iterable<Uint8Array>): Promise<string[]> =>
  Array.fromAsync(linesOf(Readable.from(chunks), { refuse }));

test('a text has the same lines however it is saved, and wherever its chunks end', async () => {
  const lines = ['put ä 😀', '', 'a\ufeffb\u2028c', 'x'];
  for (const [form, bytes] of savedForms(`${lines.join('\n')}\n`)) {
    const halves = [...bytes.keys()].map((cut) => [bytes.subarray(0, cut), bytes.subarray(cut)]);
    for (const chunks of [[...bytes].map((byte) => Buffer.of(byte)), ...halves])
      assert.equal((await read(chunks)).join('|').replace(/\|$/, ''), lines.join('|'), form);
  }
  assert.deepEqual(await read([Buffer.from('x')]), ['x']);
});

test('UTF-16 without its mark, and a character that is cut off, are refused', async () => {
  await assert.rejects(read([Buffer.from('put a 1\n', 'utf16le')]), /has NUL characters/);
  await assert.rejects(read([Buffer.from('a\nä').subarray(0, -1)]), /not UTF-8/);
});

test('an endless line is refused', async () => {
  function* endless(): Generator<Buffer> {
    for (const chunk = Buffer.alloc(1024 ** 2, 'x'); ; ) yield chunk;
  }
  await assert.rejects(read(endless()), /a line of more than 100 MiB/);
});
