import assert from 'node:assert/strict';
import { mkdirSync, mkdtempDisposableSync, realpathSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { test } from 'node:test';
import { compileProject } from '../release/surface/compiled-project.ts';
import { compiledSurface } from '../release/surface/current-surface.ts';
import { exportLines } from '../release/surface/export-lines.ts';
import { jsonLines } from '../release/surface/json-lines.ts';
import { compare, explain, readList } from '../release/surface/surface-list.ts';

test('exports with their members, and the fields of JSON, are as recorded', () => {
  const problems = Object.entries(compiledSurface()).map(([name, lines]) =>
    explain(compare(readList(name), lines)),
  );
  assert(problems.join('') === '', `release/surface\n${problems.join('')}`);
});

test('the lines have what a program can reach, and nothing private', () => {
  using directory = mkdtempDisposableSync(join(realpathSync(tmpdir()), 'quorate-surface-'));
  const exports = {
    '.': { 'quorate-source': './index.ts', types: './index.d.ts' },
    './internal': { 'quorate-source': './internal.ts', types: './internal.d.ts' },
  };
  const files = {
    'package.json': JSON.stringify({ name: '@a/b', exports }),
    'tsconfig.base.json': JSON.stringify({ compilerOptions: { strict: true, lib: ['es2024'], types: [] } }),
    'internal.ts': 'export const hidden = 1;',
    'index.ts': `type Options = {
        limit?: number;
        /** @internal */
        trace?: boolean;
      };
      class Base { close(): void {} }
      export type Event = { kind: 'put'; key: string } | 'end';
      export const limitMax = 5;
      export class Store extends Base {
        #secret = 1;
        /** @internal For other packages. */
        get secret(): number { return this.#secret; }
        async get(key: string, options?: Options): Promise<Event[]> { return []; }
      }`,
    'packages/cli/src/main.ts': `declare function writeJson(output: null, value: unknown): void;
      function toJson(member: { id: bigint; name: string | null }): object { return { ...member, id: String(member.id) }; }
      writeJson(null, { members: [{ id: 1n, name: null }].map(toJson) });`,
  };
  for (const [path, text] of Object.entries(files)) {
    mkdirSync(dirname(join(directory.path, path)), { recursive: true });
    writeFileSync(join(directory.path, path), text);
  }
  using project = compileProject(directory.path);
  assert.deepEqual(
    exportLines(project)
      .map((line) => line.replace('@a/b ', ''))
      .sort(),
    [
      "Event = 'end'",
      'Event: type',
      'Event{put}.key: string',
      "Event{put}.kind: 'put'",
      'Store.close: () => void',
      'Store.get(1).limit?: number',
      'Store.get: (string, {}?) => Promise<Array<Event>>',
      'Store.static: new ()',
      'Store: type',
      'limitMax: number',
    ],
  );
  assert.deepEqual(jsonLines(project).sort(), [
    'json main .members[].id string',
    'json main .members[].name null',
    'json main .members[].name string',
  ]);
});
