import { RangeRequest, type RangeResponse } from '@quorate/protocol';
import { type Cluster, hasCode, type Pair, pagesAt, type ReadPage, rangeOf } from './entries.ts';

export type TargetMoment = {
  readonly revision: number;
  /** A time at which the revision was the latest. Null if unknown. */
  readonly atMs: number | null;
  /** The time that the user asked for. Null if the user asked for a revision. */
  readonly askedMs: number | null;
};

export type TargetDescription = TargetMoment & { readonly source: 'history' | 'backup' };

/**
 * What a backup knows of a lease that the cluster does not have. `endsAtMs` is the end of a TTL by this machine's
 * clock. `ended` means that the lease is not a TTL with time left.
 */
export type TargetLease = { readonly endsAtMs: number } | 'ended' | 'unknown';

/** The state that an undo goes back to. */
export type TargetState = {
  readonly description: TargetDescription;
  /** The number of keys with the prefix in this state. */
  readonly count: number;
  readonly read: ReadPage;
  /** Throws if the pair shows that this is not the cluster's past. */
  readonly check?: (pair: Pair) => void;
  readonly leaseOf?: (id: bigint) => Promise<TargetLease>;
};

export interface TargetStateSource {
  /** Called again if the history was compacted during the comparison. */
  open(): Promise<TargetState>;
}

/** Returns a target state that is read from the cluster's history, or null if the revision is compacted. */
export async function pastInHistory(
  cluster: Cluster,
  prefix: Uint8Array,
  moment: TargetMoment,
): Promise<TargetState | null> {
  const { revision } = moment;
  try {
    const { count } = await cluster.client.rangePage(
      { prefix },
      { ...cluster.call, revision, countOnly: true },
    );
    return { description: { ...moment, source: 'history' }, count, read: pagesAt(cluster, revision) };
  } catch (error) {
    if (hasCode(error, 'compacted')) return null;
    throw error;
  }
}

/** `range` reads a store into which the backup was restored. */
export async function targetStateInStore(
  prefix: Uint8Array,
  moment: TargetMoment,
  range: (request: RangeRequest) => Promise<RangeResponse>,
): Promise<TargetState> {
  const ask = ({ from, to = Uint8Array.of(0) }: Parameters<ReadPage>[0], rest: Partial<RangeRequest>) =>
    range(RangeRequest.create({ key: from, rangeEnd: to, ...rest }));
  const read: ReadPage = async (keys, limit) => {
    const { kvs, more } = await ask(keys, { limit });
    return { items: kvs, more };
  };
  const { count } = await ask(rangeOf(prefix), { countOnly: true });
  return { description: { ...moment, source: 'backup' }, count, read };
}
