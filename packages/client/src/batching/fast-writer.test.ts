import assert from 'node:assert/strict';
import test from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { QuorateClient } from '../quorate-client.ts';
import { FakeMember } from '../testing/fake-member.ts';
import { SharedApi } from '../testing/shared-api.ts';
import { serveByTls } from '../testing/serve-by-tls.ts';

test('a client that uses TLS does not follow members to URLs without it', async (context) => {
  const authority = CertificateAuthority.create();
  const identity = authority.issueMember({ name: 'n1', peerUrl: 'https://127.0.0.1:2380' });
  const api = new SharedApi({ hasSessions: true });
  const { endpoint, member } = await serveByTls(context, identity, {}, api);
  const plain = await FakeMember.start(2n, api);
  context.after(() => plain.stop());
  member.offersFastWrites = true;
  member.members = [{ id: 2n, name: 'n2', clientUrls: [`http://${plain.endpoint}`] }];
  await using client = new QuorateClient({
    endpoints: endpoint,
    tls: { ca: authority.certificate },
    timeoutMs: 600_000,
  });
  while (!member.calls.includes('Describe')) await client.set('a', '1');
  for (let count = 0; count < 20; count += 1) await client.set('a', '1');
  assert.equal(plain.connections, 0);
});
