import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { chmod, mkdtemp, readdir, readFile, rm, stat } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test, type TestContext } from 'node:test';
import { revokedSerialNumbers } from '@quorate/certificates';
import { readSecretFile, secretClientTls } from '@quorate/certificates/secret';
import { runCommand } from '../testing/run-command.ts';

async function withSecret(context: TestContext) {
  const directory = await mkdtemp(join(tmpdir(), 'quorate-secret-'));
  context.after(() => rm(directory, { recursive: true }));
  const run = async (line: string): Promise<string> => {
    const { stdout, stderr } = await runCommand(line.split(' '), { directory });
    assert.doesNotMatch(stdout + stderr, /[\da-f]{64}/);
    return stdout + stderr;
  };
  await run('secret create s');
  const path = (name: string): string => join(directory, name);
  const certificate = async (name: string) => new X509Certificate(await readFile(path(`certs/${name}.crt`)));
  return { run, path, certificate, secrets: () => readSecretFile(path('s')) };
}

test('a secret is private, is never overwritten, and is not taken for a path', async (context) => {
  const { run, path, secrets } = await withSecret(context);
  const line = secrets()[0].reveal();
  if (process.platform !== 'win32') assert.equal((await stat(path('s'))).mode & 0o777, 0o600);
  assert.match(await run('secret create s'), /exists/);
  assert.equal(secrets()[0].reveal(), line);
  assert.match(
    await run(`get a -e 127.0.0.1:1 --cluster-secret-file ${line}`),
    /not the cluster secret itself/,
  );
});

test('the steps of a rotation can be repeated, but not skipped', async (context) => {
  const { run, path, secrets } = await withSecret(context);
  await chmod(path('s'), 0o640);
  const tls = secretClientTls('root', secrets);
  const after = async (step: string): Promise<string[]> => {
    assert.equal(await run(`secret rotate ${step} s`), await run(`secret rotate ${step} s`));
    assert.equal(tls.ca.match(/BEGIN/g)?.length, secrets().length);
    assert.ok(new X509Certificate(tls.cert).verify(secrets()[0].publicKey));
    return secrets().map(({ id }) => id);
  };
  assert.match(await run('secret rotate switch s'), /next step .* is "add"/);
  const [old, next] = await after('add');
  assert.match(await run('secret rotate finish s'), /next step .* is "switch"/);
  assert.deepEqual(await after('switch'), [next, old]);
  assert.match(await run('secret rotate add s'), /next step .* is "finish"/);
  assert.deepEqual(await after('finish'), [next]);
  if (process.platform !== 'win32') assert.equal((await stat(path('s'))).mode & 0o777, 0o640);
});

test('a client gets files that outlast the rotation, and no key of the CA', async (context) => {
  const { run, path, secrets, certificate } = await withSecret(context);
  await run('secret rotate add s');
  assert.match(await run('certs create --client app --cluster-secret-file s'), /app +client +never/);
  assert.deepEqual((await readdir(path('certs'))).toSorted(), ['.gitignore', 'app.crt', 'app.key', 'ca.crt']);
  assert.ok((await certificate('app')).verify(secrets()[1]?.publicKey ?? assert.fail()));
  assert.equal((await readFile(path('certs/ca.crt'), 'utf8')).match(/BEGIN/g)?.length, 2);
  assert.match(await run('certs create --client other'), /Give --cluster-secret-file/);
  assert.match(
    await run('certs create --member n=https://a:1 --cluster-secret-file s'),
    /Leave out --member/,
  );
});

for (const signer of ['--dir=certs', '--cluster-secret-file=s']) {
  test(`with ${signer}, a revocation covers earlier certificates, and no renewal undoes it`, async (context) => {
    const { run, path, certificate } = await withSecret(context);
    const certs = async (line: string): Promise<string> => run(`certs ${line} ${signer}`);
    const serial = async (name: string): Promise<bigint> =>
      BigInt(`0x${(await certificate(name)).serialNumber}`);
    const revoked = async () => revokedSerialNumbers(await readFile(path('certs/revoked.crl')));
    const expected = new Set<bigint>();
    await certs('create --client b');
    await certs('revoke');
    assert.deepEqual(await revoked(), expected);
    for (const line of ['create --client a', 'renew a', 'create --client a --overwrite']) {
      await certs(line);
      expected.add(await serial('a'));
    }
    assert.match(await certs('revoke a'), /lists 3 certificates/);
    assert.match(await certs('revoke b nobody'), /cannot read .*nobody.crt/);
    assert.deepEqual(await revoked(), expected);
    assert.match(await certs('renew a'), /was revoked/);
    expected.add(await serial('b'));
    assert.match(await certs('renew'), /CERTIFICATE\nb .*\n$/);
    assert.match(await run('certs list'), /a +client +revoked/);
    await certs('revoke b');
    assert.deepEqual(await revoked(), expected.add(await serial('b')));
  });
}
