import assert from 'node:assert/strict';
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { runCommand } from './harness/command.ts';

const directory = join(import.meta.dirname, '../../examples');
const builtImports = new URL('./harness/built-imports.ts', import.meta.url).href;
/** `{examples,nestjs,web-service}.long.test.ts` and `tested-examples.test.ts` run them, and look closer. */
const others: ReadonlySet<string> = new Set([
  'nestjs-service',
  'outbox',
  'scheduler',
  'tested-leader',
  'web-service',
]);
const examples = readdirSync(directory, { withFileTypes: true })
  .filter((entry) => entry.isDirectory() && !others.has(entry.name))
  .map(({ name }) => name);

for (const name of examples) {
  test(`the example ${name} shows what it promises`, async () => {
    const args = [
      '--conditions=quorate-source',
      `--import=${builtImports}`,
      join(directory, name, 'main.ts'),
      '--demo',
    ];
    const { code, stdout, stderr } = await runCommand(process.execPath, args);
    assert.equal(code, 0, stdout + stderr);
  });
}
