import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { AccessDenied } from './kubernetes-api.ts';
import { StatefulSet } from './stateful-set.ts';

describe('the StatefulSet of a pod', () => {
  let directory = '';
  let environment: Readonly<Record<string, string>> = {};
  let answer: { readonly status: number; readonly body: unknown } = { status: 200, body: {} };
  const authority = CertificateAuthority.create();
  const { certificate, key } = authority.issueMember({ name: 'api', peerUrl: 'https://127.0.0.1:443' });
  /** The pods by their paths. */
  const pods = new Map<string, object>();
  /** The clock of the pod is a day behind. */
  const apiDate = new Date(Date.now() + 86_400_000);
  const server = createServer({ cert: certificate, key }, (request, response) => {
    const { url = '', headers } = request;
    if (headers.authorization !== 'Bearer secret')
      response.writeHead(401, { date: apiDate.toUTCString() }).end();
    else if (url === '/apis/apps/v1/namespaces/shop/statefulsets/quorate') {
      response.writeHead(answer.status).end(JSON.stringify(answer.body));
    } else response.writeHead(pods.has(url) ? 200 : 404).end(JSON.stringify(pods.get(url)));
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

  test('is denied to a revoked token, and only out of reach for an expired one', async (context) => {
    const file = join(directory, 'token');
    context.after(() => writeFile(file, 'secret'));
    const tokenWith = (claims: object) =>
      `e30.${Buffer.from(JSON.stringify(claims)).toString('base64url')}.x`;
    const nowSeconds = Math.floor(apiDate.getTime() / 1_000);
    for (const token of [tokenWith({ exp: nowSeconds + 3_600 }), tokenWith({}), 'opaque']) {
      await writeFile(file, token);
      await assert.rejects(quorate().stopOf('quorate-0'), AccessDenied);
    }
    await writeFile(file, tokenWith({ exp: nowSeconds }));
    await assert.rejects(
      quorate().stopOf('quorate-0'),
      (error: Error) => !(error instanceof AccessDenied) && /401.*has expired/.test(error.message),
    );
  });

  function setPod(name: string, metadata: object = {}): void {
    pods.set(`/api/v1/namespaces/shop/pods/${name}`, { metadata });
  }

  test('orders the pods that stop by their deletion, whatever their grace periods', async () => {
    const spec = { replicas: 5, template: { spec: { terminationGracePeriodSeconds: 60 } } };
    answer = { status: 200, body: { metadata: {}, spec } };
    pods.set('/api/v1/namespaces/shop', { metadata: {} });
    for (const [ordinal, second, grace] of [
      [0, 1, 600],
      [1, 2, 30],
      [2, 2, 600],
    ] as const) {
      const deletionTimestamp = new Date(1000 * (second + grace)).toISOString();
      setPod(`quorate-${ordinal}`, { deletionTimestamp, deletionGracePeriodSeconds: grace });
    }
    setPod('quorate-3');
    for (const [ordinal, before] of [[4], [0, 2, 4], [0, 4], [0, 1, 2, 4]].entries()) {
      const earlier = before.map((each) => `quorate-${each}`);
      assert.deepEqual(await quorate().stopOf(`quorate-${ordinal}`), {
        kind: 'ordered',
        earlier,
        graceMs: 60_000,
      });
    }
  });

  test('says when a stopping pod has no majority to wait for', async () => {
    const deleted = { deletionTimestamp: '2026-01-01T00:00:00Z' };
    pods.set('/api/v1/namespaces/shop', { metadata: deleted });
    for (const [replicas, metadata, reason] of [
      [3, deleted, 'the StatefulSet quorate is deleted'],
      [0, {}, 'the StatefulSet was scaled to 0'],
      [1, {}, 'the StatefulSet was scaled to 1'],
      [2, {}, 'fewer than three pods have no majority without it'],
      [3, {}, 'the namespace is deleted'],
    ] as const) {
      answer = { status: 200, body: { metadata, spec: { replicas } } };
      assert.deepEqual(await quorate().stopOf('quorate-1'), { kind: 'needless', reason });
    }
  });

  test('knows its pods by their names', () => {
    assert.equal(quorate().ordinalOf('quorate-12'), 12);
    for (const other of ['quorate', 'quorate-', 'quorate-a', 'quorate-x-1', 'other-1']) {
      assert.equal(quorate().ordinalOf(other), null, other);
    }
  });
});
