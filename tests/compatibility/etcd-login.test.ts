import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { QuorateClient } from '@quorate/client';
import { missingCommand } from '../system/harness/command.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { EtcdProcess } from './harness/etcd-process.ts';

const timeoutMs = 300_000;

/** Starts etcd so that clients need a certificate, and returns the TLS options for a user. */
async function startSecurely(
  directory: string,
): Promise<{ etcd: EtcdProcess; tlsFor: (user: string) => { ca: string; cert: string; key: string } }> {
  const authority = CertificateAuthority.create();
  const ca = authority.certificate;
  const member = authority.issueMember({ name: 'default', peerUrl: 'https://127.0.0.1:2380' });
  const files = { 'ca.crt': ca, 'member.crt': member.certificate, 'member.key': member.key };
  for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
  const etcd = await EtcdProcess.start({
    tlsFlags: [
      `--trusted-ca-file=${directory}/ca.crt`,
      `--cert-file=${directory}/member.crt`,
      `--key-file=${directory}/member.key`,
      '--client-cert-auth',
    ],
  });
  const tlsFor = (user: string): { ca: string; cert: string; key: string } => {
    const { certificate: cert, key } = authority.issueClient(user);
    return { ca, cert, key };
  };
  return { etcd, tlsFor };
}

test('the client logs in to etcd, and again after changes of users and a restart', {
  skip: missingCommand('etcd', 'etcd-server'),
}, async () => {
  await using directory = await TemporaryDirectory.create();
  const { etcd, tlsFor } = await startSecurely(directory.path);
  await using _etcd = etcd;
  const endpoints = `https://${etcd.endpoint}`;
  const user = { name: 'root', password: 'secret' };
  await using root = new QuorateClient({ endpoints, timeoutMs, tls: tlsFor('ada'), user });
  await using ada = new QuorateClient({ endpoints, timeoutMs, tls: tlsFor('ada') });

  await root.users.add('root', { password: 'secret' });
  await root.users.grantRole('root', 'root');
  await root.users.add('ada');
  await root.roles.add('team');
  await root.roles.grantPermission('team', 'readwrite', { prefix: 'ada/' });
  await root.users.grantRole('ada', 'team');
  await root.authentication.enable();

  await root.put('secret', '1');
  await ada.put('ada/1', '1');
  await assert.rejects(ada.get('secret'), { code: 'permission-denied' });
  assert.deepEqual(await root.roles.permissions('team'), [
    { access: 'readwrite', range: { prefix: Buffer.from('ada/') } },
  ]);

  const events = root.watch({ prefix: '' }, { startRevision: 2 })[Symbol.asyncIterator]();
  const next = async (): Promise<string | undefined> => (await events.next()).value?.keyText();
  assert.deepEqual([await next(), await next()], ['secret', 'ada/1']);
  await root.users.add('bob', { password: 'secret' });
  await root.put('after the change', '1');
  await etcd.restart();
  await root.put('after the restart', '1');
  assert.deepEqual([await next(), await next()], ['after the change', 'after the restart']);
  await events.return();
  const wrong = { ...user, password: 'guess' };
  await using outsider = new QuorateClient({ endpoints, timeoutMs, tls: tlsFor('ada'), user: wrong });
  await assert.rejects(outsider.get('a'), { code: 'wrong-password' });
});
