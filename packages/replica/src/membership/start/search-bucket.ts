import {
  BackupError,
  type BackupObject,
  type Bucket,
  BucketError,
  type ChainId,
  chainPrefix,
  chainStartMs,
  clusterPrefix,
  bootstrapRecordPrefix,
  timelinesPrefix,
  timelineOf,
  type ListOptions,
  objectName,
  parseBootstrapRecord,
  parseTimelineRecord,
  parseObjectName,
  parseRecordName,
  reachable,
  restoresPrefix,
  type Sealer,
  undisputed,
} from '@quorate/backup';
import { SnapshotFileDecoder, type SnapshotHeader, StorageError } from '@quorate/storage';
import { emptyRevision, isOfInitialMembers, type OwnBackup, type BackupQuery } from './own-backup.ts';

type Source = { readonly bucket: Bucket; readonly sealer: Sealer };

/**
 * The maximum number of log segments that a search lists in one backup chain. A chain consists of snapshots and the log
 * segments that follow them. The limit equals the number of objects that S3 lists in one request. Up to twenty times as
 * many segments may follow a chain's newest snapshot. A search may therefore miss the newest segments, so it finds only
 * a lower bound for the chain's latest revision.
 */
const segmentsMax = 1_000;
/** How many clusters are examined concurrently. */
const clustersAtOnce = 8;

/**
 * Searches the bucket for a backup of the cluster that was bootstrapped with `search.initialMembers`. The search also
 * covers clusters that were restored or recovered from that cluster. See "Bootstrap records" in
 * packages/backup/src/format/FORMAT.md. Lists at most `segmentsMax` segments of a backup chain, because listing a whole
 * chain takes seconds. Rejects with a BucketError.
 */
export async function searchBucket(source: Source, search: BackupQuery): Promise<OwnBackup | null> {
  const scan = new BucketScan(source, search);
  const { clusterId: bootstrapId } = search.initialMembers;
  const [clusters, restores, named] = await Promise.all([
    scan.list('', parseCluster, { folders: true }),
    scan.list(restoresPrefix, parseRecordName),
    scan.list(bootstrapRecordPrefix(bootstrapId), parseBootstrapRecord),
  ]);
  const newestOf = async (ids: readonly bigint[]): Promise<OwnBackup | null> => {
    const own = [...reachable(restores, ids, 'later')].filter((id) => clusters.includes(id));
    const isReplaced = (id: bigint): boolean =>
      undisputed(restores).some((record) => record.replacedId === id && own.includes(record.clusterId));
    for (const clusterId of [...own.filter((id) => !isReplaced(id)), ...own.filter(isReplaced)]) {
      const revision = await scan.revisionOf(clusterId);
      if (revision <= emptyRevision) continue;
      const related = reachable(restores, [clusterId], 'both');
      const isShared = clusters.some((id) => !related.has(id));
      return { kind: 'url', source: source.bucket.url, clusterId, revision, isShared };
    }
    return null;
  };
  const known = [bootstrapId, ...named.map(({ clusterId }) => clusterId)];
  let found = await newestOf(known);
  const others = clusters.filter((id) => !known.includes(id));
  for (let at = 0; found === null && at < others.length; at += clustersAtOnce) {
    const some = others.slice(at, at + clustersAtOnce);
    const verdicts = await Promise.all(some.map(async (id) => scan.hasInitialMember(id)));
    found = await newestOf(some.filter((_, index) => verdicts[index]));
  }
  return found;
}

function parseCluster(name: string): bigint | null {
  return /^[0-9a-f]{16}\/$/.test(name) ? BigInt(`0x${name.slice(0, -1)}`) : null;
}

class BucketScan {
  readonly #source: Source;
  readonly #search: BackupQuery;

  constructor(source: Source, search: BackupQuery) {
    this.#source = source;
    this.#search = search;
  }

  async list<Item>(
    prefix: string,
    parse: (name: string) => Item | null,
    { max = Infinity, ...options }: ListOptions & { readonly max?: number } = {},
  ): Promise<Item[]> {
    const items: Item[] = [];
    for await (const { name } of this.#source.bucket.list(prefix, options, this.#search.signal)) {
      const item = parse(name);
      if (item !== null && items.push(item) >= max) break;
    }
    return items;
  }

  /**
   * Finds the cluster's newest backup chain that contains writes, and returns a lower bound for the latest revision in
   * that chain. Returns `emptyRevision` if no chain contains writes.
   */
  async revisionOf(clusterId: bigint): Promise<number> {
    for (const chain of await this.#chainsOf(clusterId)) {
      const snapshot = await this.#newestSnapshot(chain);
      const prefix = chainPrefix(chain, 'segment');
      const after = prefix + String(snapshot?.index ?? 0).padStart(16, '0');
      const segments = await this.list(prefix, parseObjectName, { after, max: segmentsMax });
      const { revision = emptyRevision } = this.#newestOf(segments) ?? snapshot ?? {};
      if (revision <= emptyRevision) continue;
      // `#chainsOf` leaves out the chains of this member's running cluster, but a race can let one through:
      // 1. `#chainsOf` found no record that ties the chain to this cluster's history id, and so kept the chain.
      // 2. The cluster then wrote that record, and uploaded its first writes to the chain.
      // 3. The listing above saw those writes, which now look like lost data.
      // The cluster always stores the record before it uploads writes. So call `#chainsOf` again: this time it sees the
      // record, and leaves the chain out.
      const stillCounts =
        this.#search.running === undefined ||
        (await this.#chainsOf(clusterId)).some((each) => each.chain === chain.chain);
      if (stillCounts) return revision;
    }
    return emptyRevision;
  }

  /** Whether a cluster's newest snapshot lists one of the initial members. */
  async hasInitialMember(clusterId: bigint): Promise<boolean> {
    for (const chain of await this.#chainsOf(clusterId)) {
      const snapshot = await this.#newestSnapshot(chain);
      if (snapshot === undefined) continue;
      const header = await this.#headerOf(objectName(snapshot));
      return header !== null && isOfInitialMembers(header, this.#search.initialMembers);
    }
    return false;
  }

  /**
   * The backup chains of `clusterId`, newest first. If this member's cluster is already running, the result omits the
   * chains that the running cluster may have written. A chain is omitted if it began after that cluster's bootstrap, or
   * if a timeline record ties the chain to that cluster's history id.
   */
  async #chainsOf(clusterId: bigint): Promise<readonly ChainId[]> {
    const prefix = clusterPrefix(clusterId);
    const folders = await this.list(prefix, (name) => name.slice(prefix.length, -1), { folders: true });
    const chains = folders
      .filter((chain) => !Number.isNaN(chainStartMs(chain)))
      .map((chain) => ({ clusterId, chain }))
      .reverse();
    const { running } = this.#search;
    if (running === undefined) return chains;
    const earlier = chains.filter(({ chain }) => chainStartMs(chain) < running.bootstrappedMs);
    if (earlier.length === 0 || running.historyId === undefined) return earlier;
    const records = await this.list(timelinesPrefix(clusterId), parseTimelineRecord);
    return earlier.filter((chain) => timelineOf(records, chain) !== running.historyId);
  }

  async #newestSnapshot(chain: ChainId): Promise<BackupObject | undefined> {
    return this.#newestOf(await this.list(chainPrefix(chain, 'snapshot'), parseObjectName));
  }

  #newestOf(objects: readonly BackupObject[]): BackupObject | undefined {
    const { writtenBeforeMs = Infinity } = this.#search;
    return objects.findLast(({ wallMs }) => wallMs < writtenBeforeMs);
  }

  /**
   * Reads a snapshot's header. Null if this member cannot read it: other clusters in a shared bucket may have other
   * encryption keys, permissions and releases.
   */
  async #headerOf(name: string): Promise<SnapshotHeader | null> {
    const { bucket, sealer } = this.#source;
    const decoder = new SnapshotFileDecoder(name);
    try {
      for await (const bytes of sealer.open(name, bucket.read(name, this.#search.signal))) {
        decoder.push(bytes);
        if (decoder.header !== null) break;
      }
      return decoder.header;
    } catch (error) {
      const isRefused = error instanceof BucketError && error.code !== 'unavailable';
      if (isRefused || error instanceof BackupError || error instanceof StorageError) return null;
      throw error;
    }
  }
}
