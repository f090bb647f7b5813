import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { chown, mkdir, rm, writeFile } from 'node:fs/promises';
import { createServer, connect, type Server } from 'node:net';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually, HopelessError } from '../../system/harness/eventually.ts';
import { closeServer, portOf } from '../../system/harness/free-ports.ts';
import type { ControlPlane } from './control-plane.ts';
import type { PodNetwork } from './pod-network.ts';
import type { PodResource } from './pod-resource.ts';
import { type Mount, Pod } from './pod.ts';

const pauseMs = 200;
const namesBytes = 1_024;

/**
 * Does what kubelet, kube-proxy and the name server of Kubernetes do for the pods of one StatefulSet: runs their
 * containers as processes on this machine, keeps their volumes, tells whether they are ready, and gives them names.
 */
export class NodeAgent implements AsyncDisposable {
  /** The namespace whose pods it runs. Change it only while none runs. */
  namespace = 'default';
  readonly #plane: ControlPlane;
  readonly #network: PodNetwork;
  readonly #running = new Map<string, Pod>();
  readonly #stopping = new Map<string, Promise<void>>();
  /** The names of the pods that serve clients. */
  readonly #ready = new Set<string>();
  /** The names of the pods whose containers may not run. */
  readonly #keptDown = new Set<string>();
  /** The names of the pods whose node has no power. */
  readonly #dead = new Set<string>();
  readonly #service: Server;
  readonly #work: Promise<void>;
  #failure: unknown = null;
  #isClosed = false;
  #turn = 0;

  private constructor(plane: ControlPlane, network: PodNetwork) {
    this.#plane = plane;
    this.#network = network;
    this.#service = createServer((socket) => {
      // The service quorate-client: a connection goes to any member that is ready.
      const ready = [...this.#running.values()].filter(({ name }) => this.#ready.has(name));
      const pod = ready[this.#turn++ % ready.length];
      const port = pod?.container.ports?.find(({ name }) => name === 'client')?.containerPort;
      if (pod === undefined || port === undefined) {
        socket.destroy();
        return;
      }
      const target = connect(port, pod.options.address);
      for (const [one, other] of [[socket, target] as const, [target, socket] as const]) {
        one.pipe(other);
        one.on('error', () => other.destroy());
        // A socket with unread bytes would otherwise stay open, and keep the service from closing.
        one.on('close', () => other.destroySoon());
      }
    });
    writeFileSync(this.#names, '');
    this.#work = this.#watch(this.#run());
  }

  static async start(plane: ControlPlane, network: PodNetwork): Promise<NodeAgent> {
    const agent = new NodeAgent(plane, network);
    await new Promise<void>((resolve) => {
      agent.#service.listen(0, '127.0.0.1', resolve);
    });
    return agent;
  }

  /** The address of the service for clients. */
  get endpoint(): string {
    return `127.0.0.1:${portOf(this.#service)}`;
  }

  /** The pods that run, also those that are stopping. */
  get pods(): readonly Pod[] {
    if (this.#failure !== null) throw new HopelessError('the agent has failed', { cause: this.#failure });
    return [...this.#running.values()];
  }

  /** Defines `kubectl` in a Bash script, so that `kubectl exec` reaches the pods that run now. No kubelet serves that. */
  get kubectlWithExec(): string {
    const quote = (word: string): string => `'${word.replaceAll("'", `'\\''`)}'`;
    const cases = this.pods.map(
      (pod) => `'${pod.name} --') ${pod.commandPrefix.map(quote).join(' ')} "\${@:3}";;`,
    );
    return `kubectl() {
      if [ "$1" != exec ]; then command kubectl "$@"; return; fi
      shift
      case $1 in -i | -it) shift;; esac
      case "$1 $2" in ${cases.join('\n')} *) echo "no pod $1" >&2; return 1;; esac
    }\n`;
  }

  pod(name: string): Pod {
    const found = this.pods.find((pod) => pod.name === name);
    if (found === undefined) throw new Error(`the pod ${name} does not run`);
    return found;
  }

  /** Deletes what is on the volume of a pod, which must not run. */
  async loseVolume(pod: string): Promise<void> {
    await rm(this.#volume(`data-${pod}`), { recursive: true, force: true });
  }

  /** Stops the container of a pod, and starts none in pods of that name, until the result is disposed of. */
  async keepDown(name: string): Promise<Disposable> {
    this.#keptDown.add(name);
    this.#ready.delete(name);
    await this.pod(name).stop();
    return {
      [Symbol.dispose]: () => {
        this.#keptDown.delete(name);
        for (const [uid, pod] of this.#running)
          if (pod.name === name && !this.#stopping.has(uid)) pod.start();
      },
    };
  }

  /** Kills a pod, and tells Kubernetes nothing more about it, until the result is disposed of. So it still counts as ready. */
  async cutPower(name: string): Promise<Disposable> {
    const pod = this.pod(name);
    this.#dead.add(name);
    await pod.destroy();
    return {
      [Symbol.dispose]: () => {
        this.#dead.delete(name);
        pod.start();
      },
    };
  }

  logFile(pod: string): string {
    return join(this.#plane.directory, `${pod}.log`);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    await this.#work;
    await Promise.all([...this.#running.values()].map(async (pod) => pod.destroy()));
    await Promise.all(this.#stopping.values());
    await closeServer(this.#service);
  }

  /** Keeps the failure of work in the background for the test. */
  async #watch(work: Promise<void>): Promise<void> {
    await work.catch((error: unknown) => {
      this.#failure ??= error;
    });
  }

  /** Like a kubelet, it tries again if the API server is overloaded, or closes a connection. */
  async #request<Answer>(method: string, path: string, body?: object): Promise<Answer | null> {
    return eventually(`${method} ${path}`, async () => this.#plane.request<Answer>(method, path, body));
  }

  async #run(): Promise<void> {
    while (!this.#isClosed) {
      const found = await this.#request<{ readonly items: readonly PodResource[] }>(
        'GET',
        `${this.#path}/pods`,
      );
      assert(found !== null);
      // A pod that is deleted without a grace period is gone before the agent sees it terminate.
      for (const [uid, { options }] of this.#running) {
        if (!found.items.some(({ metadata }) => metadata.uid === uid)) this.#beginStop(options.resource);
      }
      for (const resource of found.items) await this.#tend(resource);
      await sleep(pauseMs);
    }
  }

  /** Brings one pod closer to what Kubernetes wants. */
  async #tend(resource: PodResource): Promise<void> {
    const { name, uid, deletionTimestamp } = resource.metadata;
    const pod = this.#running.get(uid);
    if (this.#dead.has(name)) return;
    if (resource.spec.nodeName === undefined) {
      const target = { apiVersion: 'v1', kind: 'Node', name: 'this-machine' };
      await this.#request('POST', `${this.#path}/pods/${name}/binding`, { metadata: { name }, target });
    } else if (deletionTimestamp !== undefined) {
      // The shortest grace period also ends a hook that runs already.
      if (resource.metadata.deletionGracePeriodSeconds === 1) await pod?.destroy();
      this.#beginStop(resource);
    } else if (pod !== undefined) {
      await this.#report(resource, pod);
    } else if (![...this.#running.values()].some((earlier) => earlier.name === name)) {
      await this.#start(resource);
    }
  }

  async #start(resource: PodResource): Promise<void> {
    const { name, uid } = resource.metadata;
    const mounts = await this.#mounts(resource);
    if (mounts === null) return;
    const pod = new Pod({
      ...{ resource, mounts, ...this.#network.join() },
      logFile: this.logFile(name),
      environment: {
        KUBERNETES_SERVICE_HOST: this.#network.host,
        KUBERNETES_SERVICE_PORT: String(this.#plane.port),
      },
    });
    this.#running.set(uid, pod);
    this.#writeNames();
    if (!this.#keptDown.has(name)) pod.start();
  }

  #beginStop(resource: PodResource): void {
    const { uid } = resource.metadata;
    if (!this.#stopping.has(uid)) this.#stopping.set(uid, this.#watch(this.#stop(resource)));
  }

  async #stop({ metadata: { name, uid } }: PodResource): Promise<void> {
    const pod = this.#running.get(uid);
    this.#ready.delete(name);
    await pod?.runPreStop();
    await pod?.stop();
    this.#running.delete(uid);
    if (pod !== undefined) this.#network.leave(pod.options.namespace);
    this.#writeNames();
    const options = { gracePeriodSeconds: 0, preconditions: { uid } };
    await this.#request('DELETE', `${this.#path}/pods/${name}`, options);
  }

  /** Tells Kubernetes whether the pod is ready. */
  async #report({ metadata: { name }, status }: PodResource, pod: Pod): Promise<void> {
    const isReady = await pod.isReady();
    if (isReady) this.#ready.add(name);
    else this.#ready.delete(name);
    const known = status.conditions?.find(({ type }) => type === 'Ready')?.status;
    if (known === (isReady ? 'True' : 'False')) return;
    const conditions = ['Ready', 'ContainersReady'].map((type) => ({
      ...{ type, status: isReady ? 'True' : 'False', lastTransitionTime: new Date().toISOString() },
    }));
    const podIP = pod.options.address;
    await this.#request('PATCH', `${this.#path}/pods/${name}/status`, {
      status: { phase: 'Running', podIP, podIPs: [{ ip: podIP }], conditions },
    });
  }

  /** Null if the account of the pod is gone, as when the manifests have just been deleted. */
  async #mounts({ metadata: { name, uid }, spec }: PodResource): Promise<readonly Mount[] | null> {
    const account = join(this.#plane.directory, `account-${name}`);
    await mkdir(account, { recursive: true });
    const path = `${this.#path}/serviceaccounts/${spec.serviceAccountName}/token`;
    const granted = await this.#request<{ readonly status: { readonly token: string } }>('POST', path, {
      spec: {},
    });
    if (granted === null) return null;
    const files = { token: granted.status.token, 'ca.crt': this.#plane.authority, namespace: this.namespace };
    for (const [file, content] of Object.entries(files)) await writeFile(join(account, file), content);
    const mounts = [{ from: this.#names, to: '/etc/hosts' }];
    for (const mount of spec.containers.flatMap(({ volumeMounts = [] }) => volumeMounts)) {
      const volume = spec.volumes?.find((each) => each.name === mount.name);
      if (volume?.projected !== undefined) {
        // Kubernetes adds this volume to every pod, for the credentials of its account.
        mounts.push({ from: account, to: mount.mountPath });
        continue;
      }
      const claim = volume?.persistentVolumeClaim?.claimName;
      const from = join(this.#volume(claim ?? `${mount.name}-${uid}`), mount.subPath ?? '');
      await mkdir(from, { recursive: true });
      if (volume?.secret !== undefined) await this.#writeSecret(volume.secret.secretName, from);
      await chown(from, spec.securityContext.runAsUser, spec.securityContext.runAsGroup);
      mounts.push({ from, to: mount.mountPath });
    }
    return mounts;
  }

  async #writeSecret(name: string, directory: string): Promise<void> {
    const path = `${this.#path}/secrets/${name}`;
    const secret = await this.#request<{ readonly data: Readonly<Record<string, string>> }>('GET', path);
    for (const [file, content] of Object.entries(secret?.data ?? {})) {
      await writeFile(join(directory, file), Buffer.from(content, 'base64'));
    }
  }

  #volume(claim: string): string {
    return join(this.#plane.directory, 'volumes', this.namespace, claim);
  }

  get #path(): string {
    return `/api/v1/namespaces/${this.namespace}`;
  }

  get #names(): string {
    return join(this.#plane.directory, 'hosts');
  }

  /** Gives each pod its name in the headless service. Containers see the change, because the file stays the same. */
  #writeNames(): void {
    const lines = [...this.#running.values()].map(
      ({ name, options }) => `${options.address} ${name}.${options.resource.spec.subdomain}\n`,
    );
    // The file is overwritten and never truncated, because a lookup at that moment would find no name.
    writeFileSync(this.#names, `127.0.0.1 localhost\n${lines.join('')}`.padEnd(namesBytes, '\n'), {
      flag: 'r+',
    });
  }
}
