import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import test, { type TestContext } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { serveByTls } from '@quorate/client/testing';
import { runCommand } from '../testing/run-command.ts';

async function writeFiles(context: TestContext, files: Readonly<Record<string, string>>): Promise<string> {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-connection-'));
  context.after(() => rm(directory, { recursive: true }));
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  return directory;
}

test('certificates come from options, before or after the command, or from variables', async (context) => {
  const authority = CertificateAuthority.create();
  const ca = authority.certificate;
  const user = authority.issueClient('alice');
  const directory = await writeFiles(context, { 'ca.crt': ca, 'a.crt': user.certificate, 'a.key': user.key });
  const identity = authority.issueMember({ name: 'n1', peerUrl: 'https://127.0.0.1:2380' });
  const fake = await serveByTls(context, identity, { ca, requestCert: true, rejectUnauthorized: true });
  const { endpoint, names } = fake;
  const flags = ['--cacert', 'ca.crt', '--cert', 'a.crt', '--key=a.key', '-e', endpoint];
  const environment = {
    ...{ QUORATE_CACERT: 'ca.crt', QUORATE_CERT: 'a.crt', QUORATE_KEY: 'a.key' },
    // Without a scheme, too.
    QUORATE_ENDPOINTS: endpoint.replace('https://', ''),
  };
  const put = await runCommand(['put', 'a', '1', ...flags], { directory });
  assert.deepEqual([put.stderr, put.code], ['', 0]);
  assert.equal((await runCommand([...flags, 'get', 'a'], { directory })).stdout, '1');
  assert.equal((await runCommand(['get', 'a'], { directory, environment })).stdout, '1');
  const shell = await runCommand(['shell', ...flags], { directory, stdin: 'get a\nget a --timeout 9s\n' });
  assert.equal(shell.stdout, '1\n1\n');
  assert.deepEqual(
    names,
    Array.from({ length: 5 }, () => 'CN=alice'),
  );
});

test('a certificate that cannot be used is a mistake in the command line', async (context) => {
  const directory = await writeFiles(context, { 'empty.crt': '' });
  const run = async (...args: string[]): Promise<string> => {
    const { code, stderr } = await runCommand(['get', 'a', ...args], { directory });
    return `${code} ${stderr}`;
  };
  assert.match(
    await run('--cacert=nothing.crt'),
    /^2 quorate: the certificate of the authority cannot be read: /,
  );
  assert.match(await run('--cacert=empty.crt'), /^2 quorate: .*empty\.crt has no PEM text/);
  assert.match(await run('--cert=empty.crt'), /^2 quorate: the certificate and the key .* together/);
});
