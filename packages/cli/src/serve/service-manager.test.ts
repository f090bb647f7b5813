import assert from 'node:assert/strict';
import { chmod, mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import { createLogger } from '@quorate/server';
import { reportToServiceManager } from './service-manager.ts';

/** Calls the function with these variables, and resolves to the first line that it logs. */
async function firstLine(variables: Readonly<Record<string, string>>): Promise<string> {
  const before = process.env;
  const line = Promise.withResolvers<string>();
  const settings = { name: 'n1', logLevel: 'info', logFormat: 'pretty' } as const;
  process.env = { ...before, ...variables };
  try {
    reportToServiceManager(createLogger(settings, { write: line.resolve }));
  } finally {
    process.env = before;
  }
  return line.promise;
}

const skip = process.platform === 'win32' && 'it runs a shell script';

test('systemd-notify says that the member is ready, and its failure is logged', { skip }, async () => {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-test-'));
  try {
    const program = join(directory, 'systemd-notify');
    await writeFile(program, '#!/bin/sh\necho "told $NOTIFY_SOCKET $*" >&2; exit 1\n');
    await chmod(program, 0o755);
    const line = await firstLine({ NOTIFY_SOCKET: '/run/socket', PATH: directory });
    assert.match(line, /cannot tell systemd that the member has started: .*told \/run\/socket --ready/s);
    await writeFile(program, '#!/bin/sh\n');
    assert.match(await firstLine({ NOTIFY_SOCKET: '/run/socket', PATH: directory }), /add NotifyAccess=all/);
  } finally {
    await rm(directory, { recursive: true });
  }
});
