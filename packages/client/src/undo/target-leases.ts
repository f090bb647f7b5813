import { isEphemeralLease } from '@quorate/protocol';
import { type Cluster, wallTimeOf, type Entry, hasCode } from './entries.ts';
import type { TargetState } from './target-state.ts';

/** The only cluster version at which the lease of a TTL ends with its last key. */
export const forgetfulVersion = 4;

/**
 * What has become of the lease that a key had.
 *
 * - `granted`: the cluster has it, and a client may be renewing it.
 * - `ttl`: the cluster has it, and it only gives keys their TTL.
 * - `forgotten`: it is a TTL that has time left, and only the target state knows it.
 * - `ended`: it has expired or was revoked.
 * - `unknown`: it is gone, and may be a TTL that has time left.
 */
export type LeaseFate =
  | { readonly kind: 'granted'; readonly isEphemeral: boolean }
  | { readonly kind: 'ttl' | 'forgotten'; readonly endsAtMs: number }
  | { readonly kind: 'ended' | 'unknown' };

/** Finds out what has become of the leases of a target state, and of the present keys. */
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
    const ids = [...new Set(entries.map(({ lease }) => lease))].filter((id) => id !== 0n);
    return new Map(await Promise.all(ids.map(async (id) => [id, await this.#fateOf(id)] as const)));
  }

  async #fateOf(lease: bigint): Promise<LeaseFate> {
    const { client, call } = this.#cluster;
    const askedMs = wallTimeOf(this.#cluster);
    const status = await client.leaseStatus(lease, call);
    if (status?.forKeys === true) return { kind: 'ttl', endsAtMs: askedMs + status.remainingSeconds * 1000 };
    if (status !== null) return { kind: 'granted', isEphemeral: isEphemeralLease(status) };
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
