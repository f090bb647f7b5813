import assert from 'node:assert/strict';
import { readFile, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { QuorateClient } from '@quorate/client';
import { eventually } from '../system/harness/eventually.ts';
import { freePorts } from '../system/harness/free-ports.ts';
import { Guide } from '../system/harness/guide.ts';
import { MemberProcess } from '../system/harness/member-process.ts';
import { TemporaryDirectory } from '../system/harness/temporary-directory.ts';
import { requestTimeoutMs, timeoutFlags } from '../system/harness/test-cluster.ts';

const page = 'docs/guides/etcd-programs.md';
const hosts = ['a.example', 'b.example', 'c.example'];

/** The cluster that the guide to etcd's programs assumes: three members with a secret, and authentication. */
export class ProgramsCluster implements AsyncDisposable {
  readonly guide: Guide;
  readonly #directory: TemporaryDirectory;
  readonly #members: readonly MemberProcess[];
  readonly #initialCluster: string;

  private constructor(directory: TemporaryDirectory, ports: readonly number[], flags: readonly string[]) {
    this.#directory = directory;
    this.guide = new Guide(page, directory.path);
    const plans = hosts.map((_, index) => {
      const [clientPort = 0, peerPort = 0] = ports.slice(index * 2);
      return { name: `n${index + 1}`, clientPort, peerPort };
    });
    this.#initialCluster = plans.map(({ name, peerPort }) => `${name}=https://127.0.0.1:${peerPort}`).join();
    this.#members = plans.map((plan) => {
      const dataDirectory = join(directory.path, plan.name);
      const args = [
        `--name=${plan.name}`,
        `--data-dir=${dataDirectory}`,
        `--cluster-secret-file=${join(directory.path, 'cluster.secret')}`,
        `--initial-cluster=${this.#initialCluster}`,
        `--listen-client-urls=https://127.0.0.1:${plan.clientPort}`,
        ...timeoutFlags(),
        ...flags,
      ];
      return new MemberProcess({
        ...plan,
        scheme: 'https',
        dataDirectory,
        logFile: `${dataDirectory}.log`,
        args,
      });
    });
    this.guide.useEndpoint(this.#members.map(({ endpoint }) => endpoint).join());
  }

  /** All members get the `flags`. */
  static async start(flags: readonly string[] = []): Promise<ProgramsCluster> {
    const cluster = new ProgramsCluster(await TemporaryDirectory.create(), await freePorts(6), flags);
    try {
      await cluster.run('quorate secret create cluster.secret\nquorate certs create --client root');
      await cluster.startMembers();
      await using root = cluster.connect();
      await root.users.add('root', { password: 'secret' });
      await root.users.grantRole('root', 'root');
      await root.authentication.enable();
    } catch (error) {
      await cluster[Symbol.asyncDispose]();
      throw error;
    }
    return cluster;
  }

  /** The commands run here, so it has the passwords and `certs`. */
  get directory(): string {
    return this.#directory.path;
  }

  /** A client with the certificate of root. */
  connect(): QuorateClient {
    const file = (name: string): string => join(this.directory, 'certs', name);
    return new QuorateClient({
      endpoints: this.#members.map(({ endpoint }) => endpoint),
      timeoutMs: requestTimeoutMs,
      tls: { ca: file('ca.crt'), cert: file('root.crt'), key: file('root.key') },
    });
  }

  /** Runs commands as root, and returns their output. */
  async run(commands: string): Promise<string> {
    return this.guide.succeeds(`export QUORATE_CLUSTER_SECRET_FILE=cluster.secret\n${commands}`);
  }

  /** Gives a program its user, quota and certificate, with its row of the guide's table. */
  async admit(name: string): Promise<void> {
    const text = await readFile(join(import.meta.dirname, '../..', page), 'utf8');
    const row = text.split('\n').find((line) => line.includes(`| \`${name}\` |`)) ?? assert.fail(name);
    const [, prefix, right, quota] = Array.from(row.matchAll(/`(.+?)`/g), ([, cell]) => cell);
    const variables = `name=${name} prefix=${prefix} right=${right} quota=${quota}`;
    await this.run(this.guide.block('quorate role add').replace(/^.*/, variables));
  }

  /** A block of settings from the guide, with the addresses and files of this cluster, and the login of `user`. */
  async settings(block: string, user: string): Promise<string> {
    const password = await readFile(join(this.directory, `${user}.password`), 'utf8');
    return block
      .replace(
        /(\w\.example):2379/g,
        (_, host: string) => this.#members[hosts.indexOf(host)]?.endpoint ?? assert.fail(host),
      )
      .replaceAll('/etc/quorate', join(this.directory, 'certs'))
      .replace(/(?<=username: |username = "|credentials )\w+/, user)
      .replace('PASSWORD', password.trim());
  }

  /** Follows the guide's steps for a new password. `restart` restarts the program with the user that it receives. */
  async changePassword(name: string, restart: (user: string) => Promise<void>): Promise<void> {
    const [add, remove] = this.guide.blocks('quorate user add $new', 'quorate user delete');
    const variables = `role=${name} old=${name} new=${name}-2`;
    await this.run(add.replace(/^.*/, variables));
    await restart(`${name}-2`);
    await this.run(`${variables}\n${remove}`);
  }

  /** Kills the members, and replaces their data with a snapshot file. Returns what the restore prints. */
  async restore(file: string): Promise<string> {
    for (const member of this.#members) {
      await member.kill();
      await rename(member.plan.dataDirectory, `${member.plan.dataDirectory}.old`);
    }
    return this.run(
      `quorate snapshot restore ${file} --name n1 --data-dir n1 --initial-cluster ${this.#initialCluster} 2>&1`,
    );
  }

  /** Starts all members, and waits until each one serves. */
  async startMembers(): Promise<void> {
    for (const member of this.#members) member.start();
    await using root = this.connect();
    await eventually('all members have a leader', async () => {
      for (const { endpoint } of this.#members) assert.notEqual((await root.status(endpoint)).leader, 0n);
    });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#members.map((member) => member.kill()));
    await this.#directory[Symbol.asyncDispose]();
  }
}
