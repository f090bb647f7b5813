/** Helm against the real API server and its controllers. Pods and volume claims are made, but no pod runs. */
import assert from 'node:assert/strict';
import { cp, mkdir, rm, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { succeed } from '../system/harness/command.ts';
import { eventually } from '../system/harness/eventually.ts';
import { Guide } from '../system/harness/guide.ts';
import { missingRelease } from '../system/harness/releases.ts';
import { TestCluster } from '../system/harness/test-cluster.ts';
import { ControlPlane, missingKubernetes, programs } from './harness/control-plane.ts';

const chart = join(import.meta.dirname, '../../deploy/helm/quorate');
/** The commit of 0.5.0, the first release with a chart. */
const released = '7efad291';

describe('releases of the Helm chart', { skip: missingKubernetes || missingRelease(released) }, () => {
  const parts = new AsyncDisposableStack();
  const guide = new Guide('deploy/helm/README.md');
  let plane: ControlPlane;
  let oldChart: string;
  let namespace: string;

  before(async () => {
    const store = parts.use(await TestCluster.start({ members: 1, secure: false }));
    plane = parts.use(
      await ControlPlane.start({
        host: '127.0.0.1',
        storeUrls: store.members.map(({ clientUrl }) => clientUrl),
        directory: store.directory,
        flags: ['--bind-address=127.0.0.1', '--endpoint-reconciler-type=none'],
      }),
    );
    await succeed('git', ['archive', `--output=${plane.directory}/old.tar`, released, 'deploy/helm']);
    await succeed('tar', ['-xf', 'old.tar'], { directory: plane.directory });
    oldChart = join(plane.directory, 'deploy/helm/quorate');
  });
  after(async () => parts.disposeAsync());

  const shell = async (script: string) =>
    guide.succeeds(
      `export PATH=${programs}:$PATH KUBECONFIG=${plane.directory}/config HELM_NAMESPACE=${namespace}\n${script}`,
    );
  const deploy = async (path: string, flags = '', values = '{}') =>
    shell(`helm upgrade --install shop ${path} ${flags} --values=- <<'END'\n${values}\nEND`);
  const pathOf = (kind: string, group = 'api') => `/${group}/v1/namespaces/${namespace}/${kind}`;
  const get = async (kind: string, group?: string) => plane.request('GET', pathOf(kind, group));
  const pod = async (name: string) =>
    eventually(`${name} is admitted`, async () => (await get(`pods/${name}`)) ?? assert.fail('no pod'));

  /** Continues in a new namespace, which admits only pods that meet the standard `restricted`. */
  async function enter(name: string): Promise<void> {
    namespace = name;
    const labels = { 'pod-security.kubernetes.io/enforce': 'restricted' };
    await plane.request('POST', '/api/v1/namespaces', { metadata: { name, labels } });
  }

  /** Writes the chart of an application that depends on `source` once for each entry. */
  async function application(source: string, ...entries: readonly object[]): Promise<string> {
    const path = join(plane.directory, 'shop');
    await rm(path, { recursive: true, force: true });
    await mkdir(path);
    if (entries.length > 0) await cp(source, join(path, 'charts/quorate'), { recursive: true });
    const dependencies = entries.map((each) => ({ name: 'quorate', version: '*', ...each }));
    const description = { apiVersion: 'v2', name: 'shop', version: '1.0.0', dependencies };
    await writeFile(join(path, 'Chart.yaml'), JSON.stringify(description));
    return path;
  }

  /** What an upgrade must keep. The cluster id follows from the options in the pods' template, and is stored on the volumes. */
  async function identity() {
    for (const ordinal of [0, 1, 2]) await pod(`shop-quorate-${ordinal}`);
    const lists = await Promise.all([
      ...['services', 'persistentvolumeclaims'].map(async (kind) => get(kind)),
      get('statefulsets', 'apis/apps'),
      get('poddisruptionbudgets', 'apis/policy'),
      get('networkpolicies', 'apis/networking.k8s.io'),
    ]);
    return [...lists.flatMap(({ items }) => items), await get('secrets/shop-quorate-secret')].map(
      ({ metadata: { name, uid }, spec, data }) => ({ name, uid, spec, data }),
    );
  }

  for (const [name, entry] of Object.entries({ alone: null, subchart: {}, alias: { alias: 'sessions' } })) {
    test(`an upgrade from 0.5.0 changes only the listeners and the wait for the backup: ${name}`, async () => {
      await enter(name);
      const wrap = async (source: string) => (entry === null ? source : application(source, entry));
      await deploy(await wrap(oldChart));
      const installed = await identity();
      const [container] = installed.find(({ spec }) => spec?.template).spec.template.spec.containers;
      container.env = container.env.filter((variable) => variable.name !== 'QUORATE_WAIT_FOR_BACKUP');
      for (const variable of container.env.filter((each) => each.name.startsWith('QUORATE_LISTEN_')))
        variable.value = variable.value.replace('0.0.0.0', '[::]');
      for (const flags of ['--reuse-values', '--reset-values']) {
        await deploy(await wrap(chart), flags);
        assert.deepEqual(await identity(), installed, flags);
      }
    });
  }

  test('a second alias needs a name, and then gets a cluster of its own', async () => {
    await enter('aliases');
    const path = await application(chart, { alias: 'sessions' }, { alias: 'locks' });
    await assert.rejects(deploy(path), /both have the name shop-quorate.*nameOverride/);
    await assert.rejects(deploy(path, '--set locks.fullnameOverride=locks'), /both have the selector/);
    await deploy(path, '', guide.block('nameOverride'));
    for (const [name, prefix] of Object.entries({ quorate: 'sessions', locks: 'locks' })) {
      const { metadata, spec } = await pod(`shop-${name}-0`);
      assert.equal(metadata.labels['app.kubernetes.io/name'], name);
      assert(spec.containers[0].env.some(({ value }) => value === `s3://backups/${prefix}`));
      assert.notEqual(await get(`secrets/shop-${name}-secret`), null);
    }
  });

  test('two dependencies that bring the chart with equal values share one cluster', async () => {
    await enter('shared');
    const path = await application(chart);
    for (const name of ['cart', 'stock']) {
      await cp(chart, join(path, 'charts', name, 'charts/quorate'), { recursive: true });
      const description = { apiVersion: 'v2', name, version: '1.0.0' };
      await writeFile(join(path, 'charts', name, 'Chart.yaml'), JSON.stringify(description));
    }
    await deploy(path);
    await pod('shop-quorate-0');
    await assert.rejects(deploy(path, '--set cart.quorate.replicas=5'), /both have the name shop-quorate/);
  });

  test('an installed application gets the Secret, but no upgrade makes a second one for the same volumes', async () => {
    await enter('added');
    await deploy(await application(chart));
    const path = await application(chart, { condition: 'quorate.enabled' });
    await deploy(path);
    const secret = await get('secrets/shop-quorate-secret');
    assert.notEqual(secret, null);
    await pod('shop-quorate-0');
    for (const enabled of [false, true]) await deploy(path, `--set quorate.enabled=${enabled}`);
    assert.deepEqual(await get('secrets/shop-quorate-secret'), secret);

    await plane.request('DELETE', pathOf('secrets/shop-quorate-secret'));
    const refusal = /shop-quorate-secret is missing, but the volume claim data-shop-quorate-0/;
    await assert.rejects(deploy(path), refusal);
    assert.equal(await get('secrets/shop-quorate-secret'), null);
  });

  test('an installation needs no right to volume claims, and replaces a deleted Secret', async () => {
    await enter('narrow');
    const kinds = 'secrets,svc,sa,sts,roles,rolebindings,pdb,netpol,pods,ns';
    await shell(`kubectl -n narrow create role ci --verb='*' --resource=${kinds}`);
    await shell('kubectl -n narrow create rolebinding ci --role=ci --user=ci');
    await deploy(chart, '--kube-as-user=ci');
    await pod('shop-quorate-0');
    await deploy(chart, '--kube-as-user=ci');
    await shell('helm uninstall shop');
    await plane.request('DELETE', pathOf('secrets/shop-quorate-secret'));
    await deploy(chart);
    assert.notEqual(await get('secrets/shop-quorate-secret'), null);
  });

  test('an installation on a prepared claim gets a Secret, and its notes warn of a missing tag', async () => {
    await enter('prepared');
    await plane.request('POST', pathOf('persistentvolumeclaims'), {
      metadata: { name: 'data-shop-quorate-0' },
      spec: { accessModes: ['ReadWriteOnce'], resources: { requests: { storage: '10Gi' } } },
    });
    assert.match(await deploy(chart, '--set image.repository=localhost:5000/quorate'), /WARNING.*image\.tag/);
    assert.notEqual(await get('secrets/shop-quorate-secret'), null);
  });

  test('pods are restricted with any user id or none, also with the reused values of 0.5.0', async () => {
    for (const [name, values, ids] of [
      ['openshift', guide.block('runAsUser'), {}],
      [
        'arbitrary',
        'podSecurityContext: { runAsUser: 1000680000, runAsGroup: 0 }',
        { runAsUser: 1_000_680_000, runAsGroup: 0, fsGroup: 1000 },
      ],
    ] as const) {
      await enter(name);
      await deploy(oldChart, '--set replicas=0');
      await deploy(chart, '--reuse-values --set replicas=3', values);
      assert.deepEqual((await pod('shop-quorate-0')).spec.securityContext, {
        ...ids,
        runAsNonRoot: true,
        fsGroupChangePolicy: 'OnRootMismatch',
        seccompProfile: { type: 'RuntimeDefault' },
      });
    }
  });

  test("the guide's commands update, roll back and scale", async () => {
    await enter('shop');
    const commands = guide.blocks('helm install', 'helm rollback').join('').replaceAll(' --wait', '');
    assert.doesNotMatch(await shell(commands), /WARNING/);
    const { spec } = await get('statefulsets/quorate', 'apis/apps');
    assert.equal(spec.replicas, 5);
    assert.equal(spec.template.spec.containers[0].image, 'registry.example.com/quorate:1.0');
  });
});
