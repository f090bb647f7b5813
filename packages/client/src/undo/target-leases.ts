import { type Cluster, wallTimeOf, type Entry, hasCode } from './entries.ts';
import type { TargetState } from './target-state.ts';

/** The only cluster version at which the lease of a TTL ends with its last key. */
export const forgetfulVersion = 4;

/**
 * What has become of the lease that a key had.
 *
 * - `alive`: the cluster has it. `endsAtMs` is 0 unless it is a TTL.
 * - `forgotten`: it is a TTL that has time left, and only the target state knows it.
 * - `ended`: it has expired or was revoked.
 * - `unknown`: it is gone, and may be a TTL that has time left.
 */
export type LeaseFate =
  | { readonly kind: 'alive' | 'forgotten'; readonly endsAtMs: number }
  | { readonly kind: 'ended' | 'unknown' };

/** Whether the entry belongs to a lock or an election. Such a key ends with the id of its lease. */
export function isLock({ key, lease }: Entry): boolean {
  return (
    lease !== 0n &&
    Buffer.from(key)
      .toString('latin1')
      .endsWith(`/${lease.toString(16)}`)
  );
}

/** Finds out what has become of the leases of a target state. */
export class TargetLeases {
  readonly #cluster: Cluster;
  readonly #target: TargetState;
  #mayHaveForgotten: Promise<boolean> | null = null;

  constructor(cluster: Cluster, past: TargetState) {
    this.#cluster = cluster;
    this.#target = past;
  }

  /** Looks up the leases of the entries concurrently. The result is keyed by lease id. */
  async fatesOf(entries: readonly Entry[]): Promise<Map<bigint, LeaseFate>> {
    const leased = new Map(entries.filter(({ lease }) => lease !== 0n).map((entry) => [entry.lease, entry]));
    return new Map(
      await Promise.all([...leased].map(async ([id, entry]) => [id, await this.#fateOf(entry)] as const)),
    );
  }

  async #fateOf(entry: Entry): Promise<LeaseFate> {
    const { lease } = entry;
    const { client, call } = this.#cluster;
    const askedMs = wallTimeOf(this.#cluster);
    const status = await client.leaseStatus(lease, call);
    if (status !== null) {
      return {
        kind: 'alive',
        endsAtMs: status.forKeys === true ? askedMs + status.remainingSeconds * 1000 : 0,
      };
    }
    if (isLock(entry)) return { kind: 'ended' };
    // From version 5 on, the cluster knows the leases of all keys in its history.
    const isInHistory = this.#target.description.source === 'history';
    if (isInHistory && !(await (this.#mayHaveForgotten ??= this.#isForgetful()))) return { kind: 'ended' };
    const known = (await this.#target.leaseOf?.(lease)) ?? 'unknown';
    if (typeof known === 'string') return { kind: known };
    return known.endsAtMs > wallTimeOf(this.#cluster) ? { kind: 'forgotten', ...known } : { kind: 'ended' };
  }

  async #isForgetful(): Promise<boolean> {
    const { client, call } = this.#cluster;
    try {
      const { version, version4EndRevision = 0 } = await client.clusterVersion(call);
      return version === forgetfulVersion || this.#target.description.revision < version4EndRevision;
    } catch (error) {
      if (hasCode(error, 'unimplemented')) return false;
      throw error;
    }
  }
}
