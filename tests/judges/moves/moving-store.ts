import { join } from 'node:path';
import { TestCluster } from '../../system/harness/test-cluster.ts';
import { EtcdProcess } from '../../compatibility/harness/etcd-process.ts';
import type { EtcdRelease } from '../../compatibility/harness/etcd-release.ts';
import { quorateSucceeds, startFrom } from './restore.ts';

/**
 * One endpoint, behind which there is etcd, then a cluster of Quorate, then a new etcd. Its clients keep running. The
 * endpoint is closed before the data is copied, so no acknowledged write is left behind.
 */
export class MovingStore implements AsyncDisposable {
  readonly #release: EtcdRelease;
  readonly #cluster: TestCluster;
  #etcd: EtcdProcess;

  private constructor(release: EtcdRelease, cluster: TestCluster, etcd: EtcdProcess) {
    this.#release = release;
    this.#cluster = cluster;
    this.#etcd = etcd;
  }

  static async start(release: EtcdRelease): Promise<MovingStore> {
    const cluster = await TestCluster.prepare({ secure: false });
    const { endpoint } = cluster.member(0);
    return new MovingStore(release, cluster, await EtcdProcess.start({ release, endpoint }));
  }

  get endpoint(): string {
    return this.#etcd.endpoint;
  }

  /** A directory for files of the test. */
  get directory(): string {
    return this.#cluster.directory;
  }

  async moveToQuorate(): Promise<void> {
    await this.#etcd.stop();
    await startFrom(this.#etcd.database, this.#cluster);
  }

  async moveToEtcd(): Promise<void> {
    const snapshot = join(this.directory, 'back.db');
    await this.#cluster.member(0).kill();
    await this.#cluster.catchUp();
    const source = `--endpoints=${this.#cluster.member(1).endpoint}`;
    await quorateSucceeds('snapshot', 'save', snapshot, '--format=etcd', source);
    await Promise.all(this.#cluster.members.map((member) => member.kill()));
    await this.#etcd[Symbol.asyncDispose]();
    this.#etcd = await EtcdProcess.start({ release: this.#release, snapshot, endpoint: this.endpoint });
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#etcd[Symbol.asyncDispose]();
    await this.#cluster[Symbol.asyncDispose]();
  }
}
