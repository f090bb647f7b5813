import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { CertificateDirectory } from '@quorate/certificates';
import { QuorateClient } from '@quorate/client';
import { BackgroundWriter } from '../system/harness/background-writer.ts';
import { eventually } from '../system/harness/eventually.ts';
import { Guide } from '../system/harness/guide.ts';
import { missingRelease } from '../system/harness/releases.ts';
import { writeSmallBackup } from '../system/harness/small-backup.ts';
import { requestTimeoutMs, TestCluster } from '../system/harness/test-cluster.ts';
import { ControlPlane, missingKubernetes, programs } from './harness/control-plane.ts';
import { NodeAgent } from './harness/node-agent.ts';
import { missingNetworks, PodNetwork } from './harness/pod-network.ts';

const manifests = join(import.meta.dirname, '../../deploy/kubernetes');

/** The names by which pods find the Service for clients. */
function serviceNames(namespace: string): readonly string[] {
  const domains = ['', `.${namespace}`, `.${namespace}.svc`, `.${namespace}.svc.cluster.local`];
  return domains.map((domain) => `quorate-client${domain}`);
}

/** Each test continues with the cluster of the test before it, while clients write through the service. */
describe('deploy/kubernetes', { skip: missingKubernetes || missingNetworks() }, () => {
  const parts = new AsyncDisposableStack();
  let plane: ControlPlane;
  let node: NodeAgent;
  let client: QuorateClient;
  let writer: BackgroundWriter;
  /** Begins a script that calls `kubectl`. */
  let setUp: string;

  before(async () => {
    const network = parts.use(PodNetwork.open());
    const store = parts.use(await TestCluster.start({ secure: false }));
    const storeUrls = store.members.map(({ clientUrl }) => clientUrl);
    plane = parts.use(
      await ControlPlane.start({ host: network.host, storeUrls, directory: store.directory }),
    );
    setUp = `export PATH=${programs}:$PATH KUBECONFIG=${join(plane.directory, 'config')}\n`;
    node = parts.use(await NodeAgent.start(plane, network));
    client = parts.use(new QuorateClient({ endpoints: node.endpoint, timeoutMs: requestTimeoutMs }));
  });
  after(async () => parts.disposeAsync());

  /** Waits until the members are the pods, all of them vote, and Kubernetes calls them ready. */
  async function members(count: number): Promise<ReadonlyMap<string, bigint>> {
    return eventually(`${count} members`, async () => {
      assert(node.pods.length >= count);
      const found = await client.members();
      assert.deepEqual(
        found.map(({ name, isLearner }) => `${name} ${isLearner}`).sort((a, b) => a.localeCompare(b)),
        Array.from({ length: count }, (_, ordinal) => `quorate-${ordinal} false`),
      );
      const ready = await plane.kubectl('get', 'statefulset/quorate', '-o=jsonpath={.status.readyReplicas}');
      assert.equal(ready, String(count));
      return new Map(found.map(({ name, id }) => [name, id]));
    });
  }

  async function scale(count: number): Promise<void> {
    await plane.kubectl('scale', 'statefulset/quorate', `--replicas=${count}`);
    await members(count);
    await eventually('the other pods are gone', () => assert.equal(node.pods.length, count));
    await writer.progress(20);
  }

  /** Makes a change. Resolves when the hook of that pod has said this. */
  async function untilHookSays(pod: string, text: RegExp, change: () => Promise<unknown>): Promise<void> {
    const log = async (): Promise<string> => readFile(node.logFile(pod), 'utf8');
    const { length } = await log();
    await change();
    await eventually(`${pod} says ${text}`, async () => assert.match((await log()).slice(length), text));
  }

  const noPodRuns = async () => eventually('no pod runs', () => assert.equal(node.pods.length, 0));

  async function awaitUpdate(): Promise<void> {
    const readme = new Guide('deploy/kubernetes/README.md');
    await readme.succeeds(setUp + readme.block('rollout status').replaceAll('shop', node.namespace));
  }

  const recovery = new Guide('docs/operating/recover-in-pods.md');
  const steps = {
    prepare: recovery.block('move_away()'),
    stop: recovery.block('createServer'),
    compare: recovery.block('inspect position'),
    choose: recovery.block('chosen=$name-2'),
    copy: recovery.block('snapshot save'),
    recover: recovery.block('quorate recover').replace('--data-dir', '--yes --data-dir'),
    restore: recovery.block('backup restore'),
    doctor: recovery.block('quorate doctor'),
    disarm: recovery.block('alarm disarm'),
    start: recovery.block('"command": null'),
  };

  /** Runs commands in the shell that the guide to recovery prepares. */
  async function follow(script: string): Promise<string> {
    const prepare = steps.prepare.replace('shop', node.namespace);
    return recovery.succeeds(setUp + node.kubectlWithExec + prepare + script);
  }

  /** Stops the members by the guide, runs the commands in the idle pods, and starts the members. */
  async function whileIdle(script: string): Promise<string> {
    const { length } = node.pods;
    await follow(steps.stop);
    await eventually('the pods are idle, alive and not ready', async () => {
      assert.equal(node.pods.filter(({ container }) => container.command !== undefined).length, length);
      for (const pod of node.pods) {
        assert((await fetch(`http://${pod.options.address}:2381/livez`, { method: 'HEAD' })).ok);
        assert(!(await pod.isReady()));
      }
    });
    const output = await follow(`${script}\n${steps.start}`);
    await eventually('the pods are back', () =>
      assert.equal(node.pods.filter(({ container }) => container.command === undefined).length, length),
    );
    return output;
  }

  /** Asserts that the last `count` folders that `move_away` has printed still have the data of a member. */
  async function assertKept(output: string, count: number): Promise<void> {
    const kept = [...output.matchAll(/^(quorate-\d):(.*)$/gm)].slice(-count);
    assert.equal(kept.length, count, output);
    for (const [, pod, folder] of kept) await node.pod(pod).exec(`quorate inspect position ${folder}`);
  }

  test('every overlay is valid', async () => {
    for (const overlay of ['base', 'development', 'secret', 'tls']) {
      const options = ['--dry-run=server', '--validate=strict', '--server-side'];
      await plane.kubectl('apply', ...options, '-k', join(manifests, overlay));
    }
  });

  // The node runs only pods of the default namespace, so the objects of the guides stay idle.
  test('the commands and manifests of the guides are accepted', async () => {
    const shop = join(plane.directory, 'shop');
    await mkdir(join(shop, 'somewhere/safe'), { recursive: true });
    await symlink(join(manifests, '../..'), join(plane.directory, 'quorate'));

    const readme = new Guide('deploy/kubernetes/README.md', shop);
    await writeFile(join(shop, 'kustomization.yaml'), readme.block('kind: Kustomization'));
    const commands = readme.blocks(
      'kubectl apply',
      'certs create',
      'generic quorate-certificates',
      'kubectl scale',
    );
    await readme.succeeds(`${setUp}${commands.join('')}`);
    const image = '-o=jsonpath={.spec.replicas} {.spec.template.spec.containers[0].image}';
    assert.equal(
      await plane.kubectl('get', '--namespace=shop', 'statefulset/quorate', image),
      '5 registry.example.com/quorate:1.0',
    );
    const certificate = new X509Certificate(await readFile(join(shop, 'certificates/quorate-4.crt')));
    for (const name of serviceNames('shop')) assert.equal(certificate.checkHost(name), name);

    const nodejs = new Guide('docs/guides/embedded-deployment.md', shop);
    await writeFile(join(shop, 'web.yaml'), nodejs.block('kind: StatefulSet'));
    await nodejs.succeeds(
      `${setUp}${nodejs.block('certs create')}kubectl apply --dry-run=server --validate=strict -f web.yaml`,
    );
    const secret = await plane.kubectl('get', 'secret/web-certs', '-o=jsonpath={.data}');
    assert.match(Object.keys(JSON.parse(secret)).join(), /^ca\.crt,(web-\d\.crt,web-\d\.key,?){3}$/);

    const store = new Guide('docs/operating/kubernetes-datastore.md', shop);
    await writeFile(join(shop, 'kubeadm.yaml'), store.block('kind: ClusterConfiguration'));
    // Without a version, kubeadm would ask the internet for the newest one.
    const pin = 'echo "kubernetesVersion: $(kubeadm version -o short)" >> kubeadm.yaml';
    await store.succeeds(`${setUp}${pin}\nkubeadm config validate --config kubeadm.yaml`);
    // It parses the flags, and prints its version.
    await store.succeeds(
      `${setUp}kube-apiserver ${store.block('--etcd-servers').replaceAll('\n', ' ')} --version`,
    );
  });

  for (const release of [
    'b32d652b',
    'a1962ada',
    '7efad291',
    '95920a2f',
    '919551ce',
    'fe71e518',
    '730d4367',
    'c562569a',
    'e526807e',
    '163389ee',
  ]) {
    test(`is applied over the manifests of ${release}`, { skip: missingRelease(release) }, async () => {
      const guide = new Guide('docs/operating/upgrades.md', plane.directory);
      await guide.succeeds(`git -C ${manifests}/../.. archive ${release} deploy/kubernetes | tar x`);
      for (const [overlay, side] of [
        ['secret', '--server-side=false'],
        ['tls', '--server-side'],
        ['development', '--server-side'],
      ] as const) {
        const namespace = `--namespace=${overlay}-${release}`;
        await plane.kubectl('create', 'namespace', `${overlay}-${release}`);
        for (const folder of [join(plane.directory, 'deploy/kubernetes'), manifests])
          await plane.kubectl('apply', namespace, side, '-k', join(folder, overlay));
        const applied = await plane.kubectl(
          'get',
          namespace,
          'statefulset/quorate',
          'role/quorate',
          '-o=json',
        );
        assert.equal(JSON.parse(applied).items[0].spec.updateStrategy.type, 'RollingUpdate');
        assert.doesNotMatch(applied, /emptyDir|eviction|quorate-updates-pods/);
      }
    });
  }

  test('bootstraps a cluster of three members', async () => {
    await plane.kubectl('apply', '-k', join(manifests, 'base'));
    await members(3);
    writer = new BackgroundWriter(client, 'load');
    parts.defer(async () => writer.stop());
    await writer.progress(20);
  });

  test('grows to five members at once, and shrinks to one and back, without a failed write', async () => {
    await scale(5);
    await scale(3);
    await scale(1);
    await scale(3);
    assert.deepEqual(writer.failures, []);
  });

  test('stops only one of two pods that are deleted together', async () => {
    const before = await members(3);
    const [first, second] = [node.pod('quorate-2'), node.pod('quorate-0')];
    await untilHookSays(second.name, /quorate-2 stops first/, async () =>
      plane.kubectl('delete', 'pod', first.name, second.name, '--wait=false'),
    );
    await eventually('both are gone', () =>
      assert(!node.pods.some((pod) => pod === first || pod === second)),
    );
    assert.deepEqual(await members(3), before);
    assert.deepEqual(writer.failures, []);
  });

  test('lets a pod stop when the majority is lost already', async () => {
    using _first = await node.keepDown('quorate-0');
    using _second = await node.keepDown('quorate-1');
    await untilHookSays('quorate-2', /need not wait: it has served nothing/, async () =>
      plane.kubectl('delete', 'pod/quorate-2'),
    );
  });

  test('keeps its members when it is scaled to 0', async () => {
    const before = await members(3);
    await plane.kubectl('scale', 'statefulset/quorate', '--replicas=0');
    await noPodRuns();
    await scale(3);
    assert.deepEqual(await members(3), before);
  });

  test('goes on when a container is killed, and replaces a member whose volume is lost', async () => {
    const before = await members(3);
    node.pod('quorate-0').kill();
    await writer.progress(20);
    assert.deepEqual(await members(3), before);
    await plane.kubectl('scale', 'statefulset/quorate', '--replicas=0');
    await noPodRuns();
    await node.loseVolume('quorate-1');
    await scale(3);
    const now = await members(3);
    assert.equal(now.get('quorate-0'), before.get('quorate-0'));
    assert.notEqual(now.get('quorate-1'), before.get('quorate-1'));
  });

  test('has every acknowledged write in the end', async () => {
    await writer.stop();
    const { items } = await client.rangePage({ prefix: '' });
    writer.assertContained(items.map((item) => `${item.keyText()}=${item.text()}`));
  });

  test('verifies a backup in a pod, which needs a writable /tmp', async () => {
    const bucket = await writeSmallBackup(plane.directory);
    const member = node.pod('quorate-1');
    const { from } = member.options.mounts.find(({ to }) => to === '/tmp') ?? assert.fail();
    await new Guide('docs/operating/restore.md').succeeds(`cp -r --no-preserve=mode ${bucket} ${from}`);
    await member.exec('quorate backup verify file:///tmp/bucket');
  });

  test('recovers from a lost majority by the guide, from a pod that is no initial member', async () => {
    await writer.stop();
    await client.put('color', 'green');
    await plane.kubectl('scale', 'statefulset/quorate', '--replicas=4');
    await members(4);
    const lose = `for i in 0 1; do kubectl exec quorate-$i -- sh -c 'rm -r /data/*'; done\n`;
    const choose = steps.choose.replace('$name-2', '$name-3');
    const output = await whileIdle(lose + steps.compare + choose + steps.recover + steps.copy);
    assert.match(output, /quorate-1 has no position.*\d{6}\.\d{12} +quorate-3/s);
    await members(4);
    assert.equal((await client.get('color'))?.text(), 'green');
    await assertKept(output, 2);
  });

  test('grows with TLS and with users who must log in', async () => {
    await plane.kubectl('delete', '-k', join(manifests, 'base'));
    await noPodRuns();
    for (const ordinal of [0, 1, 2, 3]) await node.loseVolume(`quorate-${ordinal}`);
    const certificates = join(plane.directory, 'certificates');
    const authority = join(plane.directory, 'authority');
    const directory = new CertificateDirectory(certificates);
    await directory.createAuthority();
    await directory.issue([
      { kind: 'client', name: 'root' },
      ...[0, 1, 2, 3].map((ordinal) => ({
        ...({ kind: 'member', name: `quorate-${ordinal}`, hosts: ['quorate-client'] } as const),
        peerUrl: `https://quorate-${ordinal}.quorate:2380`,
      })),
    ]);
    // The key of the CA stays outside of the cluster.
    await rename(join(certificates, 'ca.key'), authority);
    await plane.kubectl('create', 'secret', 'generic', 'quorate-certificates', `--from-file=${certificates}`);
    await plane.kubectl('apply', '-k', join(manifests, 'tls'));
    const file = (name: string): string => join(certificates, name);
    const tls = { ca: file('ca.crt'), cert: file('root.crt'), key: file('root.key') };
    client = parts.use(
      new QuorateClient({
        ...{ endpoints: `https://${node.endpoint}`, timeoutMs: requestTimeoutMs },
        tls: { ...tls, serverName: 'quorate-client' },
      }),
    );
    await members(3);
    await client.users.add('root', { password: 'secret' });
    await client.users.grantRole('root', 'root');
    await client.authentication.enable();
    await plane.kubectl('scale', 'statefulset/quorate', '--replicas=4');
    await members(4);
    await plane.kubectl('scale', 'statefulset/quorate', '--replicas=3');
    await members(3);
  });

  describe('the Helm chart', () => {
    let chart: Guide;
    let secret: string;
    const readSecret = async () => plane.kubectl('get', 'secret/quorate-secret', '-o=jsonpath={.data}');
    const upgrade = async (flags: string) =>
      chart.run(`${setUp}helm upgrade quorate deploy/helm/quorate --reuse-values ${flags}`);
    const mustUpgrade = async (flags: string) => {
      const { code, stderr } = await upgrade(flags);
      assert.equal(code, 0, stderr);
    };
    let install: () => Promise<string>;

    test('waits for three members, and its notes lead to a client', async () => {
      await plane.kubectl('delete', '--ignore-not-found', '-k', join(manifests, 'tls'));
      await noPodRuns();
      node.namespace = 'store';
      await plane.kubectl('config', 'set-context', 'test', '--namespace=store');
      const file = (name: string): string => join(plane.directory, 'helm', name);
      await mkdir(file(''));
      await symlink(join(manifests, '..'), file('deploy'));
      chart = new Guide('deploy/helm/README.md', file(''));
      const command = chart
        .block('helm install')
        .replace('shop', 'store')
        .replace(/--set .*/, '');
      install = async () => chart.succeeds(setUp + command);
      const notes = await install();
      assert.equal(
        await plane.kubectl('get', 'statefulset/quorate', '-o=jsonpath={.status.readyReplicas}'),
        '3',
      );
      secret = await readSecret();
      await chart.succeeds(setUp + notes.match(/^ {2}.*cluster\.secret.*/gm)?.join('\n'));
      const tls = { ca: file('certs/ca.crt'), cert: file('certs/app.crt'), key: file('certs/app.key') };
      for (const serverName of serviceNames('store')) {
        client = parts.use(
          new QuorateClient({
            endpoints: node.endpoint,
            timeoutMs: requestTimeoutMs,
            tls: { ...tls, serverName },
          }),
        );
        assert.equal((await client.members()).length, 3, serverName);
      }
      await client.users.add('root', { password: 'secret' });
      await client.users.add('app', { password: 'secret' });
      for (const user of ['root', 'app']) await client.users.grantRole(user, 'root');
      await client.authentication.enable();
      writer = new BackgroundWriter(client, 'load', 1);
      await writer.progress(20);
    });

    test('fails an atomic upgrade to a bad image, which costs one pod, and rolls back', async () => {
      const others = [node.pod('quorate-0'), node.pod('quorate-1')];
      const { code } = await upgrade('--atomic --timeout=20s --set image.repository=missing');
      assert.equal(code, 1);
      await awaitUpdate();
      await members(3);
      assert.equal(node.pod('quorate-2').container.image, 'quorate');
      assert(others.every((pod) => node.pods.includes(pod)));
      assert.deepEqual(writer.failures, []);
    });

    test('keeps the majority in an update beside a dead node, and finishes it afterwards', async () => {
      const before = await members(3);
      const outdated = node.pods;
      {
        using _dead = await node.cutPower('quorate-0');
        await untilHookSays('quorate-2', /waiting to stop quorate-2: .*quorate-0/, async () =>
          mustUpgrade('--set options.slow-request-threshold=1s'),
        );
        await writer.progress(200);
        assert.deepEqual(node.pods, outdated);
      }
      await awaitUpdate();
      assert.deepEqual(await members(3), before);
      assert(node.pods.every((pod) => !outdated.includes(pod)));
      assert.deepEqual(writer.failures, []);
    });

    test('grows and shrinks without a restart of the other pods', async () => {
      const staying = [node.pod('quorate-0'), node.pod('quorate-1')];
      for (const count of [4, 2, 3]) {
        await mustUpgrade(`--set replicas=${count}`);
        await members(count);
      }
      assert(staying.every((pod) => node.pods.includes(pod)));
      assert.deepEqual(writer.failures, []);
    });

    test('keeps the data and the secret through an uninstall', async () => {
      await writer.stop();
      const before = await members(3);
      await chart.succeeds(`${setUp}helm uninstall quorate --wait`);
      await noPodRuns();
      await install();
      assert.equal(await readSecret(), secret);
      assert.deepEqual(await members(3), before);
      const { items } = await client.rangePage({ prefix: '' });
      writer.assertContained(items.map((item) => `${item.keyText()}=${item.text()}`));
    });

    /** Sets two members back to a state in which `color` is `old`. Only quorate-2 knows that it is `new`. */
    async function raiseStale(): Promise<void> {
      await writer.stop();
      const inTwoPods = (script: string): string =>
        `for i in 0 1; do kubectl exec quorate-$i -- sh -ec '${script}'; done`;
      await client.put('color', 'old');
      await whileIdle(inTwoPods('mkdir /tmp/copy; cp -a /data/* /tmp/copy'));
      await members(3);
      await client.put('color', 'new');
      await node.pod('quorate-2').exec('quorate get color --endpoints https://quorate-2.quorate:2379');
      {
        using _real = await node.keepDown('quorate-2');
        {
          using _first = await node.keepDown('quorate-0');
          using _second = await node.keepDown('quorate-1');
          await follow(inTwoPods('rm -r /data/*; mv /tmp/copy/* /data; rmdir /tmp/copy'));
        }
        await eventually('the old copies serve', async () => client.put('branch', 'other'));
      }
      await eventually('the alarm is raised', async () => assert(!(await node.pod('quorate-0').isReady())));
      await eventually('doctor names the member', async () =>
        assert.match(await follow(`! ${steps.doctor}`), /STALE.*quorate-2/s),
      );
    }

    test('keeps the running side of the alarm STALE by the guide', async () => {
      await raiseStale();
      const output = await whileIdle('move_away quorate-2');
      await eventually('the alarm is cleared', async () => follow(steps.disarm));
      await members(3);
      assert.equal((await client.get('color'))?.text(), 'old');
      await assertKept(output, 1);
    });

    test('keeps the stopped side of the alarm STALE by the guide', async () => {
      await raiseStale();
      const output = await whileIdle(steps.choose + steps.recover);
      await members(3);
      assert.equal((await client.get('color'))?.text(), 'new');
      await assertKept(output, 2);
    });

    test('is restored beside its old data by the guide, and Helm upgrades it afterwards', async () => {
      await writer.stop();
      const bucket = await writeSmallBackup(join(plane.directory, 'helm'));
      const output = await whileIdle(
        `tar -cC ${bucket}/.. bucket | kubectl exec -i quorate-0 -- tar -xC /tmp
        ${steps.restore.replace('sh -c', 'env QUORATE_BACKUP_URL=file:///tmp/bucket sh -c')}`,
      );
      await members(3);
      assert.equal((await client.get('color'))?.text(), 'blue');
      // A field that kubectl owns would be a conflict for any later chart that changes it.
      const owned = '-o=jsonpath={.metadata.managedFields[*].manager}';
      assert.doesNotMatch(
        await plane.kubectl('get', 'statefulset/quorate', '--show-managed-fields', owned),
        /kubectl/,
      );
      await mustUpgrade('--wait --set options.quota-backend-bytes=8Gi');
      await awaitUpdate();
      await assertKept(output, 3);
    });

    test('stops all pods when the namespace is deleted', async () => {
      await untilHookSays('quorate-0', /need not wait: the namespace is deleted/, async () =>
        plane.kubectl('delete', 'namespace/store', '--wait=false'),
      );
      await noPodRuns();
    });
  });
});
