import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runCommand } from '../testing/run-command.ts';

test('an unusable configuration file stops the reading of a backup only if a flag names it', async () => {
  const list = ['backup', 'list', `${import.meta.url}.none`];
  const file = `${import.meta.filename}.yaml`;
  const plain = await runCommand(list);
  const { code, stderr } = await runCommand(list, { environment: { QUORATE_CONFIG_FILE: file } });
  const [warning = '', ...rest] = stderr.split('\n');
  assert.match(warning, /warning: QUORATE_CONFIG_FILE is not used.*cannot be read/);
  assert.deepEqual([code, rest.join('\n')], [plain.code, plain.stderr]);
  assert.match(
    (await runCommand([...list, '--config-file', file])).stderr,
    /^(?!.*warning).*cannot be read/s,
  );
});
