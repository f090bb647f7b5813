import type { LineExpiry } from './line-expiry.ts';

/** What a cluster says about a lease that exists. */
export type LeaseEnd = {
  /** Rounded down. */
  readonly remainingSeconds: number;
  readonly grantedSeconds: number;
  /** Whether it is only the TTL of keys. etcd never says so. */
  readonly isForKeys: boolean;
};

/** A lease with its end by the cluster's time. */
export type WallClockLease = LeaseEnd & { readonly endMs: number };

/** A cluster that is asked for its leases. */
export type LeaseSource = {
  /** The cluster's present time, in milliseconds since 1970. */
  dateMs(): Promise<number>;
  /** Leaves out the leases that have ended. */
  readLeases(ids: readonly bigint[]): Promise<ReadonlyMap<bigint, LeaseEnd>>;
};

/** The cluster that is exported. `Entry` is a key with its value, as the caller's client has it. */
export type ExpirySource<Entry> = LeaseSource & {
  /** 0 for none. */
  leaseOf(entry: Entry): bigint;
  /** The present entries of these keys in the same order, with null for those that are gone. */
  readAgain(entries: readonly Entry[]): Promise<readonly (Entry | null)[]>;
};

export type ExpiringEntry<Entry> = { readonly entry: Entry; readonly expiry: LineExpiry | null };

/** How often a key is read whose lease ends each time before the cluster is asked for it. */
const readsMax = 8;
/** The most leases that are asked for together, and so share one reading of the wall-clock time. */
const askedMax = 250;

/** Finds out when the keys of an export end, a page at a time, and counts what it leaves out. */
export class ExpiryReader<Entry> {
  /** `leased` counts the keys of granted leases. `unsettled` counts the keys that were left out because they got new leases too fast. */
  readonly counts = { leased: 0, unsettled: 0 };
  readonly #source: ExpirySource<Entry>;

  constructor(source: ExpirySource<Entry>) {
    this.#source = source;
  }

  /**
   * The entries to export, in their order. A lease may have ended since the page's revision, either with its key or because
   * the key was put again, as a sliding session is. Such a key is exported as it is now.
   */
  async read(page: readonly Entry[]): Promise<readonly ExpiringEntry<Entry>[]> {
    const source = this.#source;
    const found: (ExpiringEntry<Entry> | null)[] = page.map(() => null);
    let open = page.map((entry, index) => ({ entry, index }));
    for (let reads = 1; open.length > 0; reads += 1) {
      const leases = await readWallClockLeases(
        source,
        open.map(({ entry }) => source.leaseOf(entry)),
      );
      const ended: typeof open = [];
      for (const { entry, index } of open) {
        const lease = source.leaseOf(entry);
        const leaseEnd = leases.get(lease);
        if (lease === 0n) found[index] = { entry, expiry: null };
        else if (leaseEnd === undefined) ended.push({ entry, index });
        else {
          const { endMs, remainingSeconds: ttlSeconds, isForKeys } = leaseEnd;
          if (!isForKeys) this.counts.leased += 1;
          found[index] = { entry, expiry: { endMs, ttlSeconds, isLeased: !isForKeys } };
        }
      }
      const present = ended.length === 0 ? [] : await source.readAgain(ended.map(({ entry }) => entry));
      open = ended.flatMap(({ entry: former, index }, position) => {
        const entry = present[position] ?? null;
        // With the same lease, the key has expired and its deletion is under way.
        return entry === null || source.leaseOf(entry) === source.leaseOf(former) ? [] : [{ entry, index }];
      });
      if (reads === readsMax) this.counts.unsettled += open.splice(0).length;
    }
    return found.filter((each) => each !== null);
  }
}

/** Leaves out 0, and the leases that have ended. */
export async function readWallClockLeases(
  source: LeaseSource,
  leases: readonly bigint[],
): Promise<ReadonlyMap<bigint, WallClockLease>> {
  const ids = [...new Set(leases)].filter((id) => id !== 0n);
  const ends = new Map<bigint, WallClockLease>();
  for (let start = 0; start < ids.length; start += askedMax) {
    // The wall-clock time is read first, so that a slow answer cannot prolong a key.
    const dateMs = Math.floor(await source.dateMs());
    for (const [id, end] of await source.readLeases(ids.slice(start, start + askedMax)))
      ends.set(id, { ...end, endMs: dateMs + end.remainingSeconds * 1000 });
  }
  return ends;
}
