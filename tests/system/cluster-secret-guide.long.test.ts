import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingCommand } from './harness/command.ts';
import { eventually } from './harness/eventually.ts';
import { freePortRange } from './harness/free-ports.ts';
import { Guide } from './harness/guide.ts';
import { TemporaryDirectory } from './harness/temporary-directory.ts';

test('the guide to the cluster secret, with logins', {
  skip: missingCommand('etcdctl', 'etcd-client'),
}, async () => {
  await using directory = await TemporaryDirectory.create();
  const base = await freePortRange(2);
  const ports = { 2379: base, 2380: base + 1 };
  const [create, serve] = new Guide('docs/operating/running.md', directory.path, ports).blocks(
    'secret create',
    'quorate serve',
  );
  const guide = new Guide('docs/operating/cluster-secret.md', directory.path, ports);
  const [status, issue, rotate] = guide.blocks('quorate status', 'etcdctl', 'rotate add');
  const alone = (text: string): string =>
    text
      .replace(/,n2=\S*/, '')
      .replaceAll('a.example', '127.0.0.1')
      .replace('/mnt/backups', directory.path);
  guide.useEndpoint(`127.0.0.1:${base}`);
  const asRoot = async (command: string): Promise<string> =>
    guide.succeeds(`export QUORATE_CLUSTER_SECRET_FILE=cluster.secret\n${command}`);
  await guide.succeeds(`scp() { :; }\n${create}`);
  await asRoot('quorate certs revoke');
  await using member = guide.start(`${alone(serve).trim()} --client-crl-file certs/revoked.crl 2>&1`);
  await member.prints(/ready to serve/);
  assert.match(await guide.succeeds(alone(status)), /n1 .*leader/);
  assert.match(await guide.succeeds(alone(issue)), /OK/);

  await asRoot('quorate user add root <<< password; quorate user grant-role root root; quorate auth enable');
  const asApplication = async (files: string) =>
    guide.run(`quorate get greeting --cacert certs/ca.crt --cert ${files}/app.crt --key ${files}/app.key`);
  assert.match((await asApplication('certs')).stderr, /permission|user/);
  await asRoot('quorate user add app <<< password; quorate user grant-role app root; cp -r certs old');
  assert.equal((await asApplication('old')).stdout, 'hello');

  const checks = [];
  for (const line of rotate.trim().split('\n')) {
    member.output = '';
    if (line.startsWith('quorate clients')) {
      await asApplication(checks.length === 0 ? 'old' : 'certs');
      checks.push(await asRoot(line));
    } else await guide.succeeds(line);
    if (line.includes('rotate')) await member.prints(/new connections use the new content/);
  }
  assert.match(checks[0], /^app .* app, old secret$/m);
  assert.match(checks[1], /^app .* (app, old secret; )?app$/m);
  await eventually('the member has only the new secret', async () => {
    assert.notEqual((await asApplication('old')).code, 0);
    assert.equal((await asApplication('certs')).stdout, 'hello');
    assert.equal(await asRoot('quorate get greeting'), 'hello');
  });
});
