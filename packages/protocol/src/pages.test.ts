import assert from 'node:assert/strict';
import test from 'node:test';
import { readFittingPage } from './pages.ts';

/** A source that refuses pages of more than `fitting` entries, and records the limits. */
function refusing(code: string, fitting: number) {
  const limits: number[] = [];
  const read = async (limit: number): Promise<string> => {
    limits.push(limit);
    if (limit > fitting) throw Object.assign(new Error('refused'), { code });
    return 'entries';
  };
  return { limits, read };
}

test('a page is halved until it fits the limit of the client or of the member', async () => {
  for (const code of ['response-too-large', 'answer-too-large']) {
    const { limits, read } = refusing(code, 100);
    assert.deepEqual(await readFittingPage(500, read), { page: 'entries', limit: 63 });
    assert.deepEqual(limits, [500, 250, 125, 63]);
  }
});

test('another error, and a single entry that is too large, end the read', async () => {
  for (const [code, expected] of [
    ['compacted', [3]],
    ['answer-too-large', [3, 2, 1]],
  ] as const) {
    const { limits, read } = refusing(code, 0);
    await assert.rejects(readFittingPage(3, read), { code });
    assert.deepEqual(limits, expected);
  }
});
