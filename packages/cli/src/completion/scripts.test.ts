import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import test from 'node:test';
import { runCommand } from '../testing/run-command.ts';

/** The choices that bash offers for the last word. */
function offered(script: string, ...words: string[]): string[] {
  const test = `${script}
COMP_WORDS=("$@"); COMP_CWORD=$(($# - 1)); _quorate; printf '%s\\n' "\${COMPREPLY[@]}"`;
  const output = execFileSync('bash', ['-c', test, 'bash', 'quorate', ...words], {
    cwd: import.meta.dirname,
  });
  return output.toString().trim().split('\n');
}

test('bash completes commands, options and files', async () => {
  const { code, stdout: script } = await runCommand(['completion', 'bash']);
  assert.equal(code, 0);
  assert.deepEqual(offered(script, 'sna'), ['snapshot']);
  assert.deepEqual(offered(script, '--endpoints', 'a:1', 'member', 'a'), ['add']);
  assert.deepEqual(offered(script, 'get', 'key', '--pre'), ['--prefix']);
  assert.deepEqual(offered(script, 'put', 'key', '--file', 'menus'), ['menus.ts']);
  assert.deepEqual(offered(script, 'snapshot', 'save', 'menus'), ['menus.ts']);
  assert.deepEqual(offered(script, 'get', 'menus'), [''], 'a key is no file');
});

test('zsh and fish get the same choices', async () => {
  for (const shell of ['zsh', 'fish']) {
    const { code, stdout } = await runCommand(['completion', shell]);
    assert.equal(code, 0);
    for (const word of ['snapshot', '--prefix', 'member add'])
      assert.ok(stdout.includes(word), `${shell}: ${word}`);
  }
  const unknown = await runCommand(['completion', 'tcsh']);
  assert.deepEqual([unknown.code, unknown.stdout], [2, '']);
});
