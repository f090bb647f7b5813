import assert from 'node:assert/strict';
import { globSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { deadLinks } from '../tests/system/harness/dead-links.ts';
import { TemporaryDirectory } from '../tests/system/harness/temporary-directory.ts';
import { copyManual, packedFiles, removeDeadLinks } from './manual.ts';
import { root } from './root-package.ts';

test('a link to what is not shipped becomes its text, and everything else stays', async () => {
  await using copy = await TemporaryDirectory.create();
  mkdirSync(join(copy.path, 'docs'));
  const kept = [
    '# Top',
    '[up](#top), [a page](docs/a.md#a), [a folder](docs/), [a site](https://example.com/a)',
    '`calls[0](gone)`',
    '```js\ncalls[0](gone);\n```',
  ].join('\n');
  const dead = '[the\n`code[0]`](src/a.ts), ![a picture](a.png), [outside](../README.md), [a part](doc)';
  writeFileSync(join(copy.path, 'README.md'), `${kept}\n${dead}`);
  writeFileSync(join(copy.path, 'docs/a.md'), '# A\n[no heading](../README.md#bottom)');
  assert.equal(deadLinks(copy.path).length, 5);
  removeDeadLinks(copy.path, ['README.md', 'docs/a.md']);
  const text = readFileSync(join(copy.path, 'README.md'), 'utf8');
  assert.equal(text, `${kept}\nthe\n\`code[0]\`, a picture, outside, a part`);
  assert.deepEqual(deadLinks(copy.path), [`${join('docs', 'a.md')}: ../README.md#bottom`]);
});

test('every link of the shipped manual leads to a file and a heading', async () => {
  await using copy = await TemporaryDirectory.create();
  copyManual(root, copy.path);
  assert.deepEqual(deadLinks(copy.path), []);
});

test('the package has every page of the manual', () => {
  const packed = packedFiles(root);
  // The site's build writes docs/api.
  const pages = globSync(['docs/*.md', 'docs/*/*.md'], {
    cwd: root,
    exclude: ['docs/api/**'],
  });
  const missing = pages.filter((page) => !packed.includes(page.replaceAll('\\', '/')));
  assert.deepEqual(missing, []);
});
