import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ChunkSources } from './chunk-sources.ts';

const code = 'one();\ntwo();\n  three();\n';

test('each place has the source of its line', () => {
  // The first two lines are from a.ts. The third is from b.ts, from its third column on.
  const mappings = 'AAAA;AACA;ECDA';
  const map = {
    version: 3,
    file: '',
    sourceRoot: '',
    sources: ['a.ts', 'b.ts'],
    sourcesContent: [],
    names: [],
    mappings,
  };
  const chunk = new ChunkSources(code, map);
  assert.deepEqual(
    [0, 13, 14, 20].map((offset) => chunk.sourceAt(offset)),
    ['a.ts', 'a.ts', 'b.ts', 'b.ts'],
  );
});

test("a file without a source map is the bundler's", () => {
  assert.equal(new ChunkSources(code, null).sourceAt(0), 'bundler');
});
