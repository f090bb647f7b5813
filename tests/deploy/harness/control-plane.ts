import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { generateKeyPairSync } from 'node:crypto';
import { closeSync, existsSync, openSync } from 'node:fs';
import { mkdir, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { CertificateAuthority } from '@quorate/certificates';
import { type CommandResult, endWithTests, killChild, runCommand } from '../../system/harness/command.ts';
import { eventually } from '../../system/harness/eventually.ts';
import { freePorts } from '../../system/harness/free-ports.ts';

/** `.ci/run` installs Kubernetes here. */
export const programs = join(import.meta.dirname, '../../../node_modules/.cache/kubernetes/bin');

/** A value for `skip` of tests that need Kubernetes: false if it is installed, else a reason. */
export const missingKubernetes: string | false = ['kube-apiserver', 'helm'].every((name) =>
  existsSync(join(programs, name)),
)
  ? false
  : `Kubernetes is not installed: micromamba create -p ${join(programs, '..')} -c conda-forge kubernetes-server kubernetes-client kubernetes-helm`;

/** These controllers make and delete the pods of a StatefulSet. The others would wait for nodes that do not exist. */
const controllers = [
  'statefulset-controller',
  'serviceaccount-controller',
  'disruption-controller',
  'garbage-collector-controller',
  'namespace-controller',
];

export type ControlPlaneOptions = {
  /** An address of this machine that pods can reach. */
  readonly host: string;
  /** The client URLs of the store. */
  readonly storeUrls: readonly string[];
  /** A temporary directory, in which the control plane makes its own. */
  readonly directory: string;
  /** Additional flags of the API server. */
  readonly flags?: readonly string[];
};

/** The API server and the controllers of Kubernetes. Pods are made and removed, but nobody runs them: see `NodeAgent`. */
export class ControlPlane implements AsyncDisposable {
  /** The directory for files of the test. */
  readonly directory: string;
  /** The CA of the API server's certificate. */
  readonly authority: string;
  readonly port: number;
  /** The HTTP address of `kubectl proxy`, which has all rights. */
  readonly url: string;
  readonly #parts = new AsyncDisposableStack();

  private constructor(directory: string, authority: string, [port = 0, proxyPort = 0]: readonly number[]) {
    this.directory = join(directory, 'kubernetes');
    this.authority = authority;
    this.port = port;
    this.url = `http://127.0.0.1:${proxyPort}`;
  }

  static async start(options: ControlPlaneOptions): Promise<ControlPlane> {
    const authority = CertificateAuthority.create();
    const plane = new ControlPlane(options.directory, authority.certificate, await freePorts(2));
    try {
      await mkdir(plane.directory);
      await plane.#writeFiles(authority, options.host);
      plane.#startServer(options);
      await plane.#startClients();
    } catch (error) {
      await plane[Symbol.asyncDispose]();
      throw error;
    }
    return plane;
  }

  /** Runs `kubectl` with all rights, which must succeed. Returns its output. */
  async kubectl(...args: readonly string[]): Promise<string> {
    const { code, stdout, stderr } = await this.tryKubectl(...args);
    assert.equal(code, 0, `kubectl ${args.join(' ')}: ${stderr}`);
    return stdout;
  }

  async tryKubectl(...args: readonly string[]): Promise<CommandResult> {
    return runCommand(join(programs, 'kubectl'), [`--kubeconfig=${this.#file('config')}`, ...args]);
  }

  /**
   * Sends a request to the API. Resolves to the answer, or to null if the object does not exist. A request
   * about an object that has changed meanwhile also resolves to null, and the caller reads the object again.
   */
  async request<Answer>(method: string, path: string, body?: object): Promise<Answer | null> {
    const type = method === 'PATCH' ? 'application/strategic-merge-patch+json' : 'application/json';
    const response = await fetch(`${this.url}${path}`, {
      method,
      headers: { 'content-type': type },
      ...(body === undefined ? {} : { body: JSON.stringify(body) }),
    });
    const answer = await response.text();
    if (response.status === 404 || response.status === 409) return null;
    assert(response.ok, `${method} ${path}: ${response.status} ${answer}`);
    return JSON.parse(answer) as Answer;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#parts.disposeAsync();
  }

  #file(name: string): string {
    return join(this.directory, name);
  }

  async #writeFiles(authority: CertificateAuthority, host: string): Promise<void> {
    const server = authority.issueMember({
      name: 'kube-apiserver',
      peerUrl: `https://127.0.0.1:${this.port}`,
      hosts: [host],
    });
    const tokens = generateKeyPairSync('rsa', {
      modulusLength: 2048,
      publicKeyEncoding: { type: 'spki', format: 'pem' },
      privateKeyEncoding: { type: 'pkcs8', format: 'pem' },
    });
    const config = {
      ...{ apiVersion: 'v1', kind: 'Config', 'current-context': 'test' },
      clusters: [
        {
          name: 'test',
          cluster: {
            server: `https://127.0.0.1:${this.port}`,
            'certificate-authority': this.#file('ca.crt'),
          },
        },
      ],
      users: [{ name: 'admin', user: { token: 'admin' } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'admin' } }],
    };
    const files = {
      'ca.crt': this.authority,
      'server.crt': server.certificate,
      'server.key': server.key,
      'tokens.pub': tokens.publicKey,
      'tokens.key': tokens.privateKey,
      'users.csv': 'admin,admin,1,system:masters\n',
      config: JSON.stringify(config),
    };
    for (const [name, content] of Object.entries(files)) await writeFile(this.#file(name), content);
  }

  #startServer({ host, storeUrls, flags = [] }: ControlPlaneOptions): void {
    this.#spawn('kube-apiserver', [
      `--etcd-servers=${storeUrls.join(',')}`,
      ...[`--secure-port=${this.port}`, `--advertise-address=${host}`],
      ...[
        `--tls-cert-file=${this.#file('server.crt')}`,
        `--tls-private-key-file=${this.#file('server.key')}`,
      ],
      `--token-auth-file=${this.#file('users.csv')}`,
      '--authorization-mode=RBAC',
      '--service-account-issuer=https://kubernetes.default.svc',
      `--service-account-key-file=${this.#file('tokens.pub')}`,
      `--service-account-signing-key-file=${this.#file('tokens.key')}`,
      '--service-cluster-ip-range=10.96.0.0/16',
      ...flags,
    ]);
  }

  async #startClients(): Promise<void> {
    await eventually('the API server is ready', async () => this.kubectl('get', '--raw=/readyz'));
    this.#spawn('kube-controller-manager', [
      `--kubeconfig=${this.#file('config')}`,
      `--controllers=${controllers.join(',')}`,
      ...['--leader-elect=false', '--secure-port=0'],
    ]);
    const port = new URL(this.url).port;
    this.#spawn('kubectl', [`--kubeconfig=${this.#file('config')}`, 'proxy', `--port=${port}`]);
    await eventually('the proxy and the default account are there', async () => {
      const path = '/api/v1/namespaces/default/serviceaccounts/default';
      assert.notEqual(await this.request('GET', path), null);
    });
  }

  #spawn(program: string, args: readonly string[]): void {
    const output = openSync(this.#file(`${program}.log`), 'a');
    const child = spawn(join(programs, program), args, { stdio: ['ignore', output, output] });
    closeSync(output);
    endWithTests(child);
    this.#parts.defer(async () => killChild(child));
  }
}
