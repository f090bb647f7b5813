/** Every code block of the guides is run by a test, or is named with the reason why it cannot be. */
import assert from 'node:assert/strict';
import { globSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { blocksNotRun } from './harness/blocks-not-run.ts';
import { codeBlocksOf, codeBlockWith } from './harness/code-blocks.ts';

const root = join(import.meta.dirname, '../..');
const read = (path: string): string => readFileSync(join(root, path), 'utf8');
const guides = globSync(
  [
    'README.md',
    'docs/{getting-started,guides,operating,reference,internals}/*.md',
    '{packages,deploy}/*/README.md',
    'examples/README.md',
  ],
  {
    cwd: root,
  },
);

/** The blocks that tests take with `Guide`, as PAGE:LINE. A call belongs to the last page that its file has named. */
function takenByTests(): string[] {
  const taken: string[] = [];
  for (const file of globSync(['tests/{system,deploy,console}/*.test.ts', 'tests/judges/*.ts'], {
    cwd: root,
  })) {
    let page = '';
    for (const [, named, texts = ''] of read(file).matchAll(
      /'([\w/-]+\.md)'|\.blocks?\(((?:\s*'[^']*',?)+)\s*\)/g,
    )) {
      page = named ?? page;
      for (const [, text = ''] of texts.matchAll(/'([^']*)'/g))
        taken.push(`${page}:${codeBlockWith(page, text).line}`);
    }
  }
  return taken;
}

const userPages = guides.filter((page) => !/^(docs\/internals|packages\/(?!client|adapters))/.test(page));

test('the programs for users need only the package quorate, and no syntax that Node.js 22 lacks', () => {
  const rules = [
    [/(^|[;({])\s*(await\s+)?using\s+[\w$]+\s*(=|of\b)/m, 'Node.js 22 has no `using`: call close()'],
    [/['"]@quorate\//, 'users install only `quorate`: import from that'],
  ] as const;
  const programs = [
    ...userPages.flatMap((page) => codeBlocksOf(page).map(({ code, line }) => [`${page}:${line}`, code])),
    ...globSync('examples/*/*.ts', { cwd: root }).map((file) => [file, read(file)]),
  ];
  const faults = programs.flatMap(([where, code]) =>
    rules.filter(([pattern]) => pattern.test(code)).map(([, remedy]) => `${where}: ${remedy}`),
  );
  assert.deepEqual(faults, []);
});

test('every block of the guides is run by a test, or named with a reason', () => {
  const named = blocksNotRun.map(([page, text]) => `${page}:${codeBlockWith(page, text).line}`);
  const known = new Set([...takenByTests(), ...named]);
  const forgotten = guides
    .flatMap((page) =>
      codeBlocksOf(page)
        .filter(({ language }) => language !== 'text')
        .map(({ line }) => `${page}:${line}`),
    )
    .filter((block) => !known.has(block));
  const remedy =
    'take it in a test with Guide.block, mark it as text if it is output, or name it in harness/blocks-not-run.ts';
  assert.deepEqual(forgotten, [], `no test runs ${forgotten.join(', ')}: ${remedy}`);
});
