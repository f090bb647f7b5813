import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { mkdir, readFile, rename, symlink, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, before, describe, test } from 'node:test';
import { CertificateDirectory } from '@quorate/certificates';
import { QuorateClient } from '@quorate/client';
import { BackgroundWriter } from '../system/harness/background-writer.ts';
import { eventually, HopelessError } from '../system/harness/eventually.ts';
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

  /** Runs `kubectl` to change the pods. Resolves when `down` was replaced, and the update waits for it. */
  async function updateUntilStuckAt(down: string, ...change: readonly string[]): Promise<void> {
    const outdated = node.pods;
    const others = outdated.filter(({ name }) => name !== down);
    assert.equal(others.length, 2);
    const logs = async (): Promise<readonly string[]> =>
      Promise.all(others.map(async ({ name }) => readFile(node.logFile(name), 'utf8')));
    const earlier = await logs();
    await plane.kubectl(...change);
    await eventually(`the update waits for ${down}`, async () => {
      const now = await logs();
      const stopped = others.find((pod) => !node.pods.includes(pod));
      if (stopped !== undefined) throw new HopelessError(`${stopped.name} was stopped while ${down} is down`);
      assert(!outdated.includes(node.pod(down)));
      assert(now.some((log, index) => log.includes(`waits for ${down} to be ready`, earlier[index]?.length)));
    });
    await writer.progress(20);
    const fields = '-o=jsonpath={range .items[*]}{.metadata.uid}{.metadata.deletionTimestamp},{end}';
    assert.equal(
      await plane.kubectl('get', 'pods', ...others.map(({ name }) => name), fields),
      others.map(({ options }) => `${options.resource.metadata.uid},`).join(''),
    );
  }

  async function awaitUpdate(): Promise<void> {
    const readme = new Guide('deploy/kubernetes/README.md');
    await readme.succeeds(setUp + readme.block('kubectl wait').replaceAll('shop', 'default'));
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

    const inShop = `${setUp}kubectl() { command kubectl --namespace=shop "$@"; }\n`;
    await nodejs.succeeds(`${inShop}kubectl apply --validate=strict -f web.yaml`);
    const webPods = async (): Promise<readonly string[]> => {
      const uids = '-o=jsonpath={.items[*].metadata.uid}';
      return (await plane.kubectl('get', 'pods', '--namespace=shop', '--selector=app=web', uids)).split(' ');
    };
    await eventually('the pods exist', async () => assert.equal((await webPods()).length, 3));
    const outdated = await webPods();
    await nodejs.succeeds(inShop + nodejs.block('Eviction'));
    for (const uid of await webPods()) assert(!outdated.includes(uid));

    const store = new Guide('docs/operating/kubernetes.md', shop);
    await writeFile(join(shop, 'kubeadm.yaml'), store.block('kind: ClusterConfiguration'));
    // Without a version, kubeadm would ask the internet for the newest one.
    const pin = 'echo "kubernetesVersion: $(kubeadm version -o short)" >> kubeadm.yaml';
    await store.succeeds(`${setUp}${pin}\nkubeadm config validate --config kubeadm.yaml`);
    // It parses the flags, and prints its version.
    await store.succeeds(
      `${setUp}kube-apiserver ${store.block('--etcd-servers').replaceAll('\n', ' ')} --version`,
    );
  });

  test('is applied over an installation of release 0.3.0', { skip: missingRelease('b32d652b') }, async () => {
    const guide = new Guide('docs/operating/upgrades.md', plane.directory);
    await guide.succeeds(`git -C ${manifests}/../.. archive b32d652b deploy/kubernetes | tar x`);
    for (const [namespace, overlay, side, strategy] of [
      ['client-side', 'secret', '--server-side=false', 'OnDelete'],
      ['server-side', 'tls', '--server-side', 'OnDelete'],
      ['single', 'development', '--server-side', 'RollingUpdate'],
    ] as const) {
      const apply = async (folder: string): Promise<string> =>
        plane.kubectl('apply', `--namespace=${namespace}`, side, '-k', join(folder, overlay));
      await plane.kubectl('create', 'namespace', namespace);
      await apply(join(plane.directory, 'deploy/kubernetes'));
      if (namespace === 'server-side') {
        await guide.succeeds(setUp + guide.block('kubectl patch').replace('shop', namespace));
      }
      await apply(manifests);
      const type = '-o=jsonpath={.spec.updateStrategy.type}';
      assert.equal(
        await plane.kubectl('get', `--namespace=${namespace}`, 'statefulset/quorate', type),
        strategy,
      );
    }
  });

  test('founds a cluster of three members', async () => {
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

  test('keeps its majority in an update while one pod is not ready, and finishes it afterwards', async () => {
    const before = await members(3);
    const outdated = node.pods;
    {
      using _down = await node.keepDown('quorate-0');
      await plane.kubectl('wait', 'pod/quorate-0', '--for=condition=Ready=false', '--timeout=10m');
      await updateUntilStuckAt('quorate-0', 'rollout', 'restart', 'statefulset/quorate');
    }
    await awaitUpdate();
    assert.deepEqual(await members(3), before);
    assert(node.pods.every((pod) => !outdated.includes(pod)));
    await writer.progress(20);
    assert.deepEqual(writer.failures, []);
  });

  test('loses only one pod to a bad image, and gets it back by an undo', async () => {
    const before = await members(3);
    await updateUntilStuckAt('quorate-2', 'set', 'image', 'statefulset/quorate', 'quorate=missing');
    await plane.kubectl('rollout', 'undo', 'statefulset/quorate');
    await awaitUpdate();
    assert.deepEqual(await members(3), before);
    assert.deepEqual(writer.failures, []);
  });

  test('keeps its members when it is scaled to 0', async () => {
    const before = await members(3);
    await plane.kubectl('scale', 'statefulset/quorate', '--replicas=0');
    await eventually('no pod runs', () => assert.equal(node.pods.length, 0));
    await scale(3);
    assert.deepEqual(await members(3), before);
  });

  test('goes on when a container is killed, and replaces a member whose volume is lost', async () => {
    const before = await members(3);
    node.pod('quorate-0').kill();
    await writer.progress(20);
    assert.deepEqual(await members(3), before);
    await plane.kubectl('scale', 'statefulset/quorate', '--replicas=0');
    await eventually('no pod runs', () => assert.equal(node.pods.length, 0));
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

  test('is restored by the guide', async () => {
    await writer.stop();
    const bucket = await writeSmallBackup(plane.directory);
    const guide = new Guide('docs/operating/restore.md');
    const [idle, restore, start] = guide.blocks('kubectl patch', 'kubectl exec', 'rollout undo');
    await guide.succeeds(setUp + idle);
    await eventually('the pods are idle', () =>
      assert.equal(node.pods.filter(({ container }) => container.command !== undefined).length, 3),
    );
    // No kubelet serves `kubectl exec`.
    const calls = await guide.succeeds(`kubectl() { echo "$2|$6"; }\n${restore}`);
    for (const [name, script] of calls
      .trim()
      .split('\n')
      .map((call) => call.split('|'))) {
      const pod = node.pod(name);
      const { from } = pod.options.mounts.find(({ to }) => to === '/tmp') ?? assert.fail();
      await guide.succeeds(`cp -r --no-preserve=mode ${bucket} ${from}`);
      await pod.exec(script.replace('s3://backups/quorate', 'file:///tmp/bucket'));
    }
    await guide.succeeds(setUp + start);
    await members(3);
    assert.equal((await client.get('color'))?.text(), 'blue');
    const member = node.pod('quorate-1');
    const { from } = member.options.mounts.find(({ to }) => to === '/tmp') ?? assert.fail();
    await guide.succeeds(`cp -r --no-preserve=mode ${bucket} ${from}`);
    await member.exec('quorate backup verify file:///tmp/bucket');
  });

  test('grows with TLS and with users who must log in', async () => {
    await plane.kubectl('delete', '-k', join(manifests, 'base'));
    await eventually('no pod runs', () => assert.equal(node.pods.length, 0));
    for (const pod of ['quorate-0', 'quorate-1', 'quorate-2']) await node.loseVolume(pod);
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
    // The key of the authority stays outside of the cluster.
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

  test('grows and shrinks with a cluster secret', async () => {
    await plane.kubectl('delete', '--ignore-not-found', '-k', join(manifests, 'tls'));
    await eventually('no pod runs', () => assert.equal(node.pods.length, 0));
    for (const ordinal of [0, 1, 2, 3]) await node.loseVolume(`quorate-${ordinal}`);
    const file = (name: string): string => join(plane.directory, name);
    await new Guide('deploy/kubernetes/README.md', plane.directory).succeeds(
      'quorate secret create cluster.secret\nquorate certs create --client app --cluster-secret-file cluster.secret --dir app',
    );
    await plane.kubectl(
      'create',
      'secret',
      'generic',
      'quorate-secret',
      `--from-file=${file('cluster.secret')}`,
    );
    await plane.kubectl('apply', '-k', join(manifests, 'secret'));
    const tls = {
      ca: file('app/ca.crt'),
      cert: file('app/app.crt'),
      key: file('app/app.key'),
      serverName: 'quorate-client.default.svc',
    };
    client = parts.use(new QuorateClient({ endpoints: node.endpoint, timeoutMs: requestTimeoutMs, tls }));
    for (const count of [3, 4, 3]) {
      await plane.kubectl('scale', 'statefulset/quorate', `--replicas=${count}`);
      await members(count);
    }
    for (const serverName of serviceNames('default')) {
      await using named = new QuorateClient({
        ...{ endpoints: node.endpoint, timeoutMs: requestTimeoutMs },
        tls: { ...tls, serverName },
      });
      assert.equal((await named.members()).length, 3, serverName);
    }
  });
});
