import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { StatefulSet } from './stateful-set.ts';

describe('the StatefulSet of a pod', () => {
  let directory = '';
  let environment: Readonly<Record<string, string>> = {};
  let answer: { readonly status: number; readonly body: unknown } = { status: 200, body: {} };
  const authority = CertificateAuthority.create();
  const { certificate, key } = authority.issueMember({ name: 'api', peerUrl: 'https://127.0.0.1:443' });
  const server = createServer({ cert: certificate, key }, (request, response) => {
    const isAllowed =
      request.headers.authorization === 'Bearer secret' &&
      request.url === '/apis/apps/v1/namespaces/shop/statefulsets/quorate';
    response.writeHead(isAllowed ? answer.status : 401).end(JSON.stringify(answer.body));
  });

  before(async () => {
    directory = await mkdtemp(join(tmpdir(), 'quorate-stateful-set-'));
    const files = { token: 'secret\n', 'ca.crt': authority.certificate, namespace: 'shop' };
    for (const [name, content] of Object.entries(files)) await writeFile(join(directory, name), content);
    await new Promise<void>((resolve) => {
      server.listen(0, '127.0.0.1', resolve);
    });
    const { port } = server.address() as AddressInfo;
    environment = { KUBERNETES_SERVICE_HOST: '127.0.0.1', KUBERNETES_SERVICE_PORT: String(port) };
  });

  after(async () => {
    server.close();
    await rm(directory, { recursive: true, force: true });
  });

  const quorate = () => new StatefulSet('quorate', { environment, credentialsDirectory: directory });

  async function leaving(ordinal: number, spec: object, metadata: object = {}): Promise<boolean> {
    answer = { status: 200, body: { metadata, spec } };
    return quorate().isScaledDownPast(ordinal);
  }

  test('says which pods go for good', async () => {
    assert.equal(await leaving(2, { replicas: 3 }), false);
    assert.equal(await leaving(3, { replicas: 3 }), true);
    assert.equal(await leaving(3, { replicas: 3, ordinals: { start: 1 } }), false);
    assert.equal(await leaving(4, { replicas: 3, ordinals: { start: 1 } }), true);
  });

  test('keeps its members when it is scaled to 0 or deleted, because their volumes stay', async () => {
    assert.equal(await leaving(0, { replicas: 0 }), false);
    assert.equal(await leaving(3, { replicas: 3 }, { deletionTimestamp: '2026-01-01T00:00:00Z' }), false);
    answer = { status: 404, body: {} };
    assert.equal(await quorate().isScaledDownPast(3), false);
  });

  test('may be hidden from the pod', async () => {
    answer = { status: 403, body: {} };
    await assert.rejects(quorate().isScaledDownPast(3), /the API of Kubernetes answered 403/);
    const nowhere = new StatefulSet('quorate', { environment: {} });
    await assert.rejects(nowhere.isScaledDownPast(3), /not running in a pod/);
  });

  test('knows its pods by their names', () => {
    assert.equal(quorate().ordinalOf('quorate-12'), 12);
    for (const other of ['quorate', 'quorate-', 'quorate-a', 'quorate-x-1', 'other-1']) {
      assert.equal(quorate().ordinalOf(other), null, other);
    }
  });
});
