import assert from 'node:assert/strict';
import { type Chain, readCatalog } from '@quorate/backup';
import { MemoryBucket } from '@quorate/backup/testing';
import { type BackupReader, type ChainFilter, verifyChain } from '@quorate/backup/reader';
import type { CommandBody } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import type { BackupLimits, BackupOptions } from '../options/backup-options.ts';
import type { Replica } from '../replica.ts';
import { openMemoryReader, plainSealer } from './plain-backup.ts';
import { ReplicaCluster, type ReplicaClusterOptions } from './replica-cluster.ts';

export type BackedUpOptions = Partial<
  Pick<ReplicaClusterOptions, 'members' | 'seed' | 'raft' | 'clockAheadMs' | 'versionPolicy'>
> & {
  /** The content of the bucket, which another cluster may share. */
  readonly objects?: Map<string, Uint8Array>;
  readonly retentionMs?: number;
  /** False begins the backup before the cluster version is raised, as in a cluster with old data. */
  readonly isRaised?: boolean;
  readonly identity?: ReplicaClusterOptions['identity'];
  readonly limits?: Partial<BackupLimits>;
  readonly replicaLimits?: ReplicaClusterOptions['limits'];
  /** Overrides the backup options of one member. Null gives the member no backup. */
  readonly differs?: (member: number) => Partial<BackupOptions> | null;
};

const limits: Partial<BackupLimits> = {
  segmentEveryMs: 30,
  markEveryMs: 10,
  lookEveryMs: 100,
  tidyEveryMs: 100,
  stallMs: 200,
  retryMaxMs: 40,
  snapshotRetryMaxMs: 40,
  stopMaxMs: 50,
};

/**
 * A cluster with a continuous backup whose periods are short, and whose log keeps only the tail that the backup needs.
 */
export class BackedUpCluster extends ReplicaCluster {
  readonly bucket: MemoryBucket;

  /** No member is started. */
  constructor(options: BackedUpOptions) {
    super({
      members: options.members ?? 3,
      seed: options.seed ?? 100,
      ...(options.clockAheadMs === undefined ? {} : { clockAheadMs: options.clockAheadMs }),
      ...(options.versionPolicy === undefined ? {} : { versionPolicy: options.versionPolicy }),
      raft: options.raft ?? {},
      limits: options.replicaLimits ?? {},
      compaction: { entries: 3, tailEntries: 0 },
      identity: options.identity ?? {},
      backup: (member) => {
        const own = options.differs === undefined ? {} : options.differs(member);
        const { retentionMs = 3_600_000 } = options;
        const common = { bucket: this.bucket, sealer: plainSealer(), retentionMs };
        return own === null ? undefined : { ...common, limits: { ...limits, ...options.limits }, ...own };
      },
    });
    this.bucket = new MemoryBucket(this.clock, options.objects);
  }

  /** Resolves when member 1 leads, and its first write is in the bucket. */
  static async begin(options: BackedUpOptions = {}): Promise<BackedUpCluster> {
    const cluster = new BackedUpCluster(options);
    for (const id of cluster.ids) await cluster.open(id);
    await cluster.lead(1);
    if (options.isRaised !== false)
      await cluster.clock.finish(cluster.member(1).clusterVersion.raiseBeforeServing(cluster.#call));
    await cluster.put();
    await cluster.shipped();
    return cluster;
  }

  async lead(member: number): Promise<void> {
    const leader = await this.awaitLeader();
    await this.clock.finish(leader.transferLeadership(this.member(member).status().memberId, this.#call));
  }

  async propose(body: CommandBody): Promise<void> {
    await this.clock.finish((await this.awaitLeader()).propose(body, this.#call));
  }

  async put(count = 1): Promise<void> {
    const put = PutRequest.create({ key: Buffer.from('key'), value: Buffer.alloc(900) });
    for (let made = 0; made < count; made += 1) await this.propose({ $case: 'put', put });
  }

  /** Moves the clock until the leader says that all is in the bucket. */
  async shipped(): Promise<Replica> {
    const leader = await this.awaitLeader();
    await this.clock.until(
      () =>
        leader.backupStatus()?.state === 'shipping' &&
        leader.backupStatus()?.ageMs === 0 &&
        leader.backupStatus()?.revision === leader.store.revision,
    );
    return leader;
  }

  async chains(): Promise<readonly Chain[]> {
    return (await readCatalog(new MemoryBucket(undefined, this.bucket.objects))).chains;
  }

  /** A reader of what the bucket has now, without its faults. */
  reader(key = 0, filter: ChainFilter = {}): Promise<BackupReader> {
    return openMemoryReader(new MemoryBucket(undefined, this.bucket.objects), {
      sealer: plainSealer(key),
      ...filter,
    });
  }

  /** The revision that each chain restores, which must verify. `keys` are the chains' encryption keys. */
  async restored(keys: readonly number[] = []): Promise<number[]> {
    const revisions: number[] = [];
    for (const [at, chain] of (await this.chains()).entries()) {
      const reader = await this.reader(keys[at], { chain: chain.chain });
      const observer = { progress: () => undefined, warn: assert.fail };
      assert.deepEqual((await verifyChain(reader, chain, observer.progress)).problems, []);
      await using scratchStore = await reader.openStore(await reader.locate({ kind: 'newest' }), observer);
      revisions.push(scratchStore.store.revision);
    }
    return revisions;
  }

  get #call(): { readonly deadlineMs: number } {
    return { deadlineMs: this.clock.monotonicMs() + 5_000 };
  }
}
