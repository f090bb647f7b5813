import assert from 'node:assert/strict';
import { mkdtemp, rm, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { json } from 'node:stream/consumers';
import { after, before, describe, test } from 'node:test';
import { CertificateAuthority } from '@quorate/certificates';
import { OutdatedPods } from './deprecated/outdated-pods.ts';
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
  const evictions: Promise<unknown>[] = [];
  /** The clock of the pod is a day behind. */
  const apiDate = new Date(Date.now() + 86_400_000);
  const server = createServer({ cert: certificate, key }, (request, response) => {
    const { method, url = '', headers } = request;
    const isEviction = method === 'POST' && url === '/api/v1/namespaces/shop/pods/quorate-1/eviction';
    if (isEviction) evictions.push(json(request));
    if (headers.authorization !== 'Bearer secret')
      response.writeHead(401, { date: apiDate.toUTCString() }).end();
    else if (isEviction || url === '/apis/apps/v1/namespaces/shop/statefulsets/quorate') {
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

  const outdated = () => new OutdatedPods('quorate', { environment, credentialsDirectory: directory });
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

  function setPod(name: string, revision: string, ready: string, metadata: object = {}): void {
    pods.set(`/api/v1/namespaces/shop/pods/${name}`, {
      metadata: { uid: `uid of ${name}`, labels: { 'controller-revision-hash': revision }, ...metadata },
      status: { conditions: [{ type: 'Ready', status: ready }] },
    });
  }

  const updating = {
    metadata: { generation: 2, annotations: { 'quorate-updates-pods': 'true' } },
    spec: { replicas: 4, ordinals: { start: 1 }, updateStrategy: { type: 'OnDelete' } },
    status: { observedGeneration: 2, updateRevision: 'new', replicas: 4, availableReplicas: 2 },
  };

  test('says which pods are outdated and which are ready', async () => {
    answer = { status: 200, body: updating };
    setPod('quorate-1', 'old', 'True');
    setPod('quorate-2', 'new', 'False');
    setPod('quorate-3', 'old', 'True', { deletionTimestamp: '2026-01-01T00:00:00Z' });
    assert.deepEqual(await outdated().pendingUpdate(), {
      available: 2,
      pods: [
        { name: 'quorate-1', uid: 'uid of quorate-1', isReady: true, isOutdated: true },
        { name: 'quorate-2', uid: 'uid of quorate-2', isReady: false, isOutdated: false },
        { name: 'quorate-3', uid: '', isReady: false, isOutdated: false },
        { name: 'quorate-4', uid: '', isReady: false, isOutdated: false },
      ],
    });
  });

  test('has no update for the members unless it asks for it, and Kubernetes has caught up', async () => {
    setPod('quorate-1', 'old', 'True');
    for (const [part, change] of [
      ['metadata', { annotations: {} }],
      ['metadata', { annotations: { 'quorate-updates-pods': 'false' } }],
      ['metadata', { deletionTimestamp: '2026-01-01T00:00:00Z' }],
      ['metadata', { generation: 3 }],
      ['spec', { updateStrategy: { type: 'RollingUpdate' } }],
      ['status', { replicas: 5 }],
      ['status', { updatedReplicas: 4 }],
    ] as const) {
      answer = { status: 200, body: { ...updating, [part]: { ...updating[part], ...change } } };
      assert.equal(await outdated().pendingUpdate(), null, JSON.stringify(change));
    }
  });

  test('evicts only the pod that it has seen, and tells a refusal from a failure', async () => {
    const pod = { name: 'quorate-1', uid: 'seen', isReady: true, isOutdated: true };
    for (const status of [201, 404, 409, 429]) {
      answer = { status, body: {} };
      assert.equal(await outdated().evict(pod), status === 201);
    }
    assert.deepEqual(await evictions[0], {
      ...{ apiVersion: 'policy/v1', kind: 'Eviction' },
      ...{ metadata: { name: 'quorate-1' }, deleteOptions: { preconditions: { uid: 'seen' } } },
    });
    answer = { status: 403, body: {} };
    await assert.rejects(outdated().evict(pod), /answered 403 to .*quorate-1\/eviction/);
  });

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
      setPod(`quorate-${ordinal}`, '', 'True', { deletionTimestamp, deletionGracePeriodSeconds: grace });
    }
    setPod('quorate-3', '', 'True');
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
