import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findGaps } from './file-gaps.ts';

test('lists each branch and function that never ran once, without comments and braces', () => {
  const used = 'function used(a) {\n  if (a) return () => 1;\n  return 2;\n}';
  const unused = 'function unused() {\n  // Why.\n  work();\n}';
  const source = `${used}\n${unused}`;
  const range = (text: string, count = 0) => {
    const startOffset = source.indexOf(text);
    return { startOffset, endOffset: startOffset + text.length, count };
  };
  const functions = [
    [range(used, 1), range('return () => 1;'), range('\n}')],
    [range('() => 1')],
    [range(unused)],
  ];
  const coverage = functions.map((ranges) => ({ functionName: '', isBlockCoverage: true, ranges }));
  assert.deepEqual(findGaps(source, coverage), {
    gaps: [
      { kind: 'branch', line: 2, text: 'if (a) »return () => 1;' },
      { kind: 'function', line: 5, text: '»function unused() { work(); }' },
    ],
    lines: 5,
    missedLines: 2,
  });
});
