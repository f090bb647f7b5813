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
    const values = `${new Guide('deploy/helm/README.md').block('credentialsSecret')}  wait-for-backup: false\n`;
    const { spec } = objectsOf(render(values, 'shop'))['StatefulSet/shop-quorate'];
    const [{ image, env, envFrom, volumeMounts }] = spec.template.spec.containers;
    assert.equal(image, 'registry.example.com/quorate:1.0');
    assert.partialDeepStrictEqual(env, {
      QUORATE_INITIAL_ADVERTISE_PEER_URLS: 'https://$(POD_NAME).shop-quorate:2380',
      QUORATE_BACKUP_URL: 's3://backups/quorate',
      QUORATE_BACKUP_KEY_FILE: '/backup/backup.key',
      QUORATE_QUOTA_BACKEND_BYTES: '4294967296',
      QUORATE_WAIT_FOR_BACKUP: 'false',
    });
    assert.deepEqual(envFrom, [{ secretRef: { name: 'quorate-bucket' } }]);
    assert.equal(volumeMounts['/backup'].name, 'backup');
    assert.equal(spec.volumeClaimTemplates[0].spec.storageClassName, 'fast');
  });

  test('refuses wrong values by their name', () => {
    for (const [values, name] of [
      ['replicaCount: 3', /replicaCount/],
      ['replicas:', /replicas/],
      ['replicas: 10', /replicas/],
      ['image: { tag: 1.10 }', /tag/],
      ['storage: { size: 10GB }', /size/],
      ['options: { logLevel: warn }', /logLevel/],
    ] as const)
      assert.throws(() => render(values), name);
  });
});
