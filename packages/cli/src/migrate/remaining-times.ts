import { createHash } from 'node:crypto';
import type { Source } from '@quorate/backup/source';
import type { Lease } from '@quorate/kv';
import type { ClusterReader } from './cluster-reader.ts';

/**
 * Leases of up to this TTL begin anew. Locks and elections have such leases. Their holders may renew them in etcd until it
 * stops, and then count on the whole TTL.
 */
const restartedMaxSeconds = 60;
const callsAtOnce = 128;

/** What is left of the leases in a running etcd. Its snapshot lacks that, so each lease would begin its TTL anew. */
export class RemainingTimes {
  readonly #etcd: ClusterReader;
  #times: ReadonlyMap<bigint, number> | null = null;

  constructor(etcd: ClusterReader) {
    this.#etcd = etcd;
  }

  /** Gives the times to an opened snapshot. They are read once, because all members must begin with the same data. */
  async appliedTo(snapshot: Source): Promise<Source> {
    if (snapshot.kind !== 'etcd') return snapshot;
    this.#times ??= await this.#read([...snapshot.etcd.leases()]);
    if (this.#times.size === 0) return snapshot;
    snapshot.etcd.setRemainingTimes(this.#times);
    // The cluster's id depends on the digest. A member that is restored from the bare file has other data, and must not join.
    const hash = createHash('sha256').update(snapshot.digest);
    for (const [id, remainingMs] of this.#times) hash.update(` ${id}:${remainingMs}`);
    return { ...snapshot, digest: hash.digest('hex') };
  }

  async #read(leases: readonly Lease[]): Promise<ReadonlyMap<bigint, number>> {
    const ids = leases.filter(({ ttlSeconds }) => ttlSeconds > restartedMaxSeconds).map(({ id }) => id);
    const times = new Map<bigint, number>();
    for (let start = 0; start < ids.length; start += callsAtOnce) {
      const asked = ids.slice(start, start + callsAtOnce);
      const statuses = await this.#etcd.read((client, call) =>
        Promise.all(asked.map((id) => client.leaseStatus(id, call))),
      );
      // etcd rounds down, and no lease may end early. One that has ended since the snapshot gets the least time.
      for (const [index, id] of asked.entries())
        times.set(id, ((statuses[index]?.remainingSeconds ?? 0) + 1) * 1000);
    }
    return times;
  }
}
