import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { parseConfiguration } from '@quorate/server/configuration';
import { missingCommand, runCommand } from '../system/harness/command.ts';

test('every flag that etcd names in its help is taken with the default that it names', {
  skip: missingCommand('etcd', 'etcd-server'),
}, async () => {
  const { stdout, stderr } = await runCommand('etcd', ['--help']);
  const flags = [...`${stdout}${stderr}`.matchAll(/^ +--([a-z0-9-]+)(?: (?:'(.*)'|(\d+)))?$/gm)]
    .map(([, name = '', quoted, plain]) => ({ name, value: quoted ?? plain }))
    .filter(({ name }) => name !== 'version' && name !== 'config-file');
  assert.ok(flags.length > 60, `found ${flags.length} flags`);
  for (const { name, value } of flags) {
    // The help leaves some defaults out.
    if (value === undefined) continue;
    parseConfiguration({
      flags: [`--${name}=${value.replace('math.MaxUint32', '4294967295')}`],
      environment: {},
      readFile: () => Buffer.alloc(0),
    });
  }
});

test('a number has the value that etcd gives it, in a flag and in a file', {
  skip: missingCommand('etcd', 'etcd-server'),
}, async (context) => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-test-'));
  context.after(async () => rm(directory, { recursive: true }));
  const path = join(directory, 'etcd.yaml');
  // Both refuse this election timeout before they listen, and quote the heartbeat interval as they have read it.
  const compare = async (flags: readonly string[], file = ''): Promise<void> => {
    await writeFile(path, file);
    const { stdout, stderr } = await runCommand('etcd', flags);
    const [, ms] = /heartbeat-interval\[(\d+)ms\]/.exec(stdout + stderr) ?? assert.fail(stdout + stderr);
    assert.throws(() => parseConfiguration({ flags, environment: {}, readFile: () => Buffer.from(file) }), {
      message: new RegExp(String.raw`heartbeat-interval \(${ms} ms\)`),
    });
  };
  await compare([
    '--election-timeout=50',
    '--heartbeat-interval=1',
    '-heartbeat-interval',
    '0x1_F',
    '--auto-tls=F',
  ]);
  for (const text of ['0b11111', '3.1e+01']) {
    const file = `heartbeat-interval: 1\nElection-Timeout: 50\nheartbeat-interval: ${text}\nforce-new-cluster: no\n`;
    await compare([`--config-file=${path}`], file);
  }
});
