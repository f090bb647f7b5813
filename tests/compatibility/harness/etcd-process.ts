import { join } from 'node:path';
import { succeed } from '../../system/harness/command.ts';
import { freePorts } from '../../system/harness/free-ports.ts';
import { TemporaryDirectory } from '../../system/harness/temporary-directory.ts';
import { debianEtcd, type EtcdRelease } from './etcd-release.ts';
import { RunningCommand } from './running-command.ts';

export type EtcdOptions = {
  /** Default: that of Debian. */
  readonly release?: EtcdRelease;
  /** A file that `etcdutl snapshot restore` makes the data from. Default: the store is empty. */
  readonly snapshot?: string | undefined;
  /** Where it serves clients, as host and port. Default: a free loopback port. */
  readonly endpoint?: string;
  /** Default: a free port. */
  readonly peerPort?: number;
  /** With these, clients reach it by `https`. */
  readonly tlsFlags?: readonly string[];
  readonly flags?: readonly string[];
};

/** A member of etcd alone, with its data in a temporary directory. */
export class EtcdProcess implements AsyncDisposable {
  /** As host and port. */
  readonly endpoint: string;
  readonly #options: Required<EtcdOptions>;
  readonly #directory: TemporaryDirectory;
  readonly #peerUrl: string;
  #command: RunningCommand | null = null;

  private constructor(options: Required<EtcdOptions>, directory: TemporaryDirectory) {
    this.endpoint = options.endpoint;
    this.#options = options;
    this.#directory = directory;
    this.#peerUrl = `http://127.0.0.1:${options.peerPort}`;
  }

  /** Starts it, and waits until it serves clients. */
  static async start(options: EtcdOptions = {}): Promise<EtcdProcess> {
    const [one = 0, other = 0] = await freePorts(2);
    const { endpoint = `127.0.0.1:${one}`, peerPort = other } = options;
    const { release = debianEtcd, snapshot, tlsFlags = [], flags = [] } = options;
    const directory = await TemporaryDirectory.create();
    const etcd = new EtcdProcess({ release, snapshot, endpoint, peerPort, tlsFlags, flags }, directory);
    try {
      if (snapshot !== undefined) {
        await succeed(release.etcdutl, ['snapshot', 'restore', snapshot, ...etcd.#identity]);
      }
      await etcd.restart();
    } catch (error) {
      await etcd[Symbol.asyncDispose]();
      throw error;
    }
    return etcd;
  }

  /** The file of its data, which can be read when it has stopped. */
  get database(): string {
    return join(this.#directory.path, 'etcd/member/snap/db');
  }

  /** Stops it cleanly. */
  async stop(): Promise<void> {
    await this.#command?.stop();
  }

  /** Kills it if it runs, starts it with its data, and waits until it serves clients. */
  async restart(): Promise<void> {
    await this.#command?.[Symbol.asyncDispose]();
    const { release, tlsFlags, flags } = this.#options;
    const clientUrl = `${tlsFlags.length === 0 ? 'http' : 'https'}://${this.endpoint}`;
    this.#command = new RunningCommand(release.etcd, [
      ...this.#identity,
      `--listen-client-urls=${clientUrl}`,
      `--advertise-client-urls=${clientUrl}`,
      `--listen-peer-urls=${this.#peerUrl}`,
      '--bcrypt-cost=5',
      // A member alone waits for one election, and cannot lose it.
      ...['--heartbeat-interval=20', '--election-timeout=100'],
      ...tlsFlags,
      ...flags,
    ]);
    await this.#command.prints(/ready to serve client requests/);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#command?.[Symbol.asyncDispose]();
    await this.#directory[Symbol.asyncDispose]();
  }

  get #identity(): readonly string[] {
    return [
      `--data-dir=${join(this.#directory.path, 'etcd')}`,
      `--initial-advertise-peer-urls=${this.#peerUrl}`,
      `--initial-cluster=default=${this.#peerUrl}`,
    ];
  }
}
