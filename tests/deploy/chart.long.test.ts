import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { describe, test } from 'node:test';
import { Guide } from '../system/harness/guide.ts';
import { missingKubernetes, programs } from './harness/control-plane.ts';

const root = join(import.meta.dirname, '../..');
const { parseAllDocuments } = createRequire(join(root, 'packages/server/'))('yaml');

const run = (program: string, args: readonly string[], input = ''): string =>
  execFileSync(join(programs, program), args, { cwd: root, input, encoding: 'utf8', stdio: 'pipe' });
const render = (values = '{}', release = 'quorate'): string =>
  run('helm', ['template', release, 'deploy/helm/quorate', '--values=-'], values);

/** The objects by kind and name, without what only a release has, and with the lists that Kustomize reorders in one order. */
function objectsOf(yaml: string) {
  const normalize = (key: string, value: unknown): unknown => {
    if (['app.kubernetes.io/instance', 'namespace', 'quorate-initial-members'].includes(key))
      return undefined;
    if (key === 'annotations' && JSON.stringify(value) === '{}') return undefined;
    if (!Array.isArray(value)) return value;
    if (key === 'volumeMounts') return Object.fromEntries(value.map((each) => [each.mountPath, each]));
    return key === 'env'
      ? Object.fromEntries(value.map((each) => [each.name, each.value ?? each.valueFrom]))
      : value;
  };
  const objects = JSON.parse(JSON.stringify(parseAllDocuments(yaml, { version: '1.1' })), normalize);
  return Object.fromEntries(objects.map((each) => [`${each.kind}/${each.metadata.name}`, each]));
}

describe('the Helm chart', { skip: missingKubernetes }, () => {
  test('renders the plain manifests with a cluster secret, and no Secret', () => {
    assert.deepEqual(
      objectsOf(render('options:')),
      objectsOf(run('kubectl', ['kustomize', 'deploy/kubernetes/secret'])),
    );
  });

  test('renders the same monitoring', () => {
    const rendered = objectsOf(render('monitoring: { podMonitor: true, prometheusRule: true }'));
    const plain = objectsOf(run('kubectl', ['kustomize', 'deploy/kubernetes/monitoring']));
    for (const name of ['PodMonitor/quorate', 'PrometheusRule/quorate'])
      assert.deepEqual(rendered[name].spec, plain[name].spec);
  });

  test('has the version of the release, and passes the linter of Helm', () => {
    const { version } = JSON.parse(readFileSync(join(root, 'package.json'), 'utf8'));
    assert(run('helm', ['show', 'chart', 'deploy/helm/quorate']).includes(`\nversion: ${version}\n`));
    assert.match(run('helm', ['lint', '--strict', 'deploy/helm/quorate']), /0 chart\(s\) failed/);
  });

  test('takes the values of the guide', () => {
    const values = `${new Guide('deploy/helm/README.md').block('keySecret')}  allow-plaintext: true\n`;
    const { spec } = objectsOf(render(values, 'shop'))['StatefulSet/shop-quorate'];
    const [{ image, env, envFrom, volumeMounts }] = spec.template.spec.containers;
    assert.equal(image, 'registry.example.com/quorate:1.0');
    assert.partialDeepStrictEqual(env, {
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: 'https://$(POD_NAME).shop-quorate:2380',
      QUORATE_BACKUP_URL: 's3://backups/quorate',
      QUORATE_BACKUP_KEY_FILE: '/backup/backup.key',
      QUORATE_QUOTA_BACKEND_BYTES: '4294967296',
      QUORATE_ALLOW_PLAINTEXT: 'true',
    });
    assert.deepEqual(envFrom, [{ secretRef: { name: 'quorate-bucket' } }]);
    assert.equal(volumeMounts['/backup'].name, 'backup');
    assert.equal(spec.volumeClaimTemplates[0].spec.storageClassName, 'fast');
  });

  test('mounts the CA of a private S3 server, and renders the same twice', () => {
    const values = new Guide('deploy/helm/README.md').block('company-ca');
    const rendered = render(values);
    assert.equal(render(values), rendered);
    const { containers, volumes } = objectsOf(rendered)['StatefulSet/quorate'].spec.template.spec;
    assert.equal(containers[0].env.AWS_CA_BUNDLE, '/company-ca/ca.crt');
    assert.equal(containers[0].volumeMounts['/company-ca'].name, 'company-ca');
    assert.deepEqual(volumes.at(-1), { name: 'company-ca', configMap: { name: 'company-ca' } });
  });

  test('narrows the NetworkPolicy, which still admits the members', () => {
    const values = new Guide('deploy/helm/README.md').block('allowExternal');
    const { ingress, podSelector } = objectsOf(render(values))['NetworkPolicy/quorate'].spec;
    assert.deepEqual(
      ingress.map(({ from }) => from),
      [
        [{ podSelector }, { podSelector: { matchLabels: { 'quorate-client': 'true' } } }],
        [{ podSelector }],
        [{ namespaceSelector: { matchLabels: { 'kubernetes.io/metadata.name': 'monitoring' } } }],
      ],
    );
  });

  test('leaves out what a team brings itself', () => {
    const objects = objectsOf(
      render(`
      networkPolicy: { enabled: false }
      podDisruptionBudget: { enabled: false }
      podSecurityContext: { enabled: false }
      serviceAccount: { create: false, name: ours }`),
    );
    assert.doesNotMatch(Object.keys(objects).join(), /NetworkPolicy|PodDisruptionBudget|ServiceAccount/);
    const { spec } = objects['StatefulSet/quorate'].spec.template;
    assert.deepEqual(spec.securityContext, {});
    assert.partialDeepStrictEqual(spec, { serviceAccountName: 'ours', automountServiceAccountToken: true });
    assert.equal(objects['RoleBinding/quorate'].subjects[0].name, 'ours');
  });

  test('takes the customary values, and keeps their labels out of the selectors', () => {
    const objects = objectsOf(
      render(`
      fullnameOverride: store
      commonLabels: { team: shop }
      podLabels: { tier: data }
      minReadySeconds: 10
      containerSecurityContext: { readOnlyRootFilesystem: false }
      service: { type: NodePort, nodePort: 30379, annotations: { a: b } }
      podDisruptionBudget: { minAvailable: 2 }
      monitoring: { podMonitor: true }`),
    );
    for (const { metadata, spec } of Object.values(objects)) {
      assert.equal(metadata.labels.team, 'shop');
      assert.doesNotMatch(JSON.stringify({ ...spec, template: null }), /team|tier|maxUnavailable/);
    }
    const securityContext = { readOnlyRootFilesystem: false, allowPrivilegeEscalation: false };
    const template = {
      metadata: { labels: { team: 'shop', tier: 'data' } },
      spec: { containers: [{ securityContext }] },
    };
    assert.partialDeepStrictEqual(objects, {
      'StatefulSet/store': { spec: { minReadySeconds: 10, template } },
      'Service/store-client': {
        metadata: { annotations: { a: 'b' } },
        spec: { type: 'NodePort', ports: [{ nodePort: 30379 }] },
      },
      'PodDisruptionBudget/store': { spec: { minAvailable: 2 } },
      'PodMonitor/quorate-store': {},
    });
  });

  test('refuses wrong values by their name', () => {
    for (const [values, name] of [
      ['replicaCount: 3', /replicaCount/],
      ['replicas:', /replicas/],
      ['replicas: 10', /replicas/],
      ['image: { tag: 1.10 }', /tag/],
      ['image: { repository: }', /repository/],
      ['storage: { size: 10GB }', /size/],
      ['options: { logLevel: warn }', /logLevel/],
      ['fullnameOverride: My_Store', /fullnameOverride/],
      ['podLabels: { app.kubernetes.io/name: shop }', /podLabels cannot change/],
      ['extraEnv: [{ name: PORT, value: 1 }]', /extraEnv/],
      ['extraEnv: [{ name: QUORATE_DATA_DIR, value: /x }]', /extraEnv has QUORATE_DATA_DIR/],
      ['networkPolicy: { extraIngress: [{ podSelector: {} }] }', /podSelector/],
    ] as const)
      assert.throws(() => render(values), name);
  });
});
