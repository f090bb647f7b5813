import { advice, flag, flags, joinAdvice, type Wording } from '@quorate/text';
import { BackupError } from '../format/backup-error.ts';
import { type Catalog, type Chain, lastObjectOf } from '../format/catalog.ts';
import { endOf, reachable, type RestoreRecord, undisputed } from '../format/restore-record.ts';
import type { ChainFilter, Target } from './choose-span.ts';

/** What a bucket shows of one cluster. */
export type ClusterLife = {
  readonly id: bigint;
  readonly chains: readonly Chain[];
  /** Null if it was not restored, or if the record has expired. */
  readonly origin: RestoreRecord | null;
  /** The highest revision that it is known to have reached, and the time of its last object. */
  readonly revision: number;
  readonly endMs: number;
};

const namedMax = 5;

/** The clusters in a bucket, and which has taken the place of which. The order does not depend on any clock. */
export class Lineage {
  readonly clusters: readonly ClusterLife[];
  readonly #records: readonly RestoreRecord[];
  /** The records whose replaced cluster has shown no sign of life since. */
  readonly #successions: readonly RestoreRecord[];

  constructor(catalog: Catalog) {
    const chainsOf = Map.groupBy(catalog.chains, ({ clusterId }) => clusterId);
    const origins = new Map(catalog.restores.map((record) => [record.clusterId, record]));
    this.clusters = [...new Set([...chainsOf.keys(), ...origins.keys()])].map((id) => {
      const [chains, origin] = [chainsOf.get(id) ?? [], origins.get(id) ?? null];
      const ends = chains.map(lastObjectOf);
      const revision = Math.max(origin?.startRevision ?? 0, ...ends.map((end) => end.revision));
      return { id, chains, origin, revision, endMs: ends.at(-1)?.wallMs ?? origin?.wallMs ?? 0 };
    });
    this.#records = catalog.restores;
    this.#successions = undisputed(catalog.restores).filter(
      ({ replacedId, replacedEnd }) =>
        endOf(chainsOf.get(replacedId)?.map(lastObjectOf).at(-1)) <= replacedEnd,
    );
  }

  /** The clusters that restores connect with one, including that one. */
  relativesOf(clusterId: bigint): readonly ClusterLife[] {
    const ids = reachable(this.#records, [clusterId], 'both');
    return this.clusters.filter(({ id }) => ids.has(id));
  }

  /** Those of `clusters` that none of them has replaced, directly or through others. */
  latest(clusters: readonly ClusterLife[]): readonly ClusterLife[] {
    const ids = new Set(clusters.map(({ id }) => id));
    const direct = this.#successions.flatMap((one) => (ids.has(one.clusterId) ? one.replacedId : []));
    const replaced = reachable(this.#successions, direct, 'earlier');
    return clusters.filter(({ id }) => !replaced.has(id));
  }

  /** The one cluster that a target means. There must be at least one. Throws a BackupError. */
  choose(target: Target, nowMs: number): ClusterLife {
    // A cluster without objects matters only if it has replaced another. A drill whose folder was deleted has not.
    const clusters = this.clusters.filter(
      ({ id, chains }) => chains.length > 0 || this.#successions.some(({ clusterId }) => clusterId === id),
    );
    const related = new Set(this.relativesOf(clusters[0]?.id ?? 0n));
    if (!clusters.every((cluster) => related.has(cluster))) {
      throw choice('ambiguous', 'the backup has several clusters', clusters);
    }
    const found = clusters.length === 1 ? clusters : this.#candidates(clusters, target, nowMs);
    const [only, other] = found;
    if (only === undefined) throw choice('moment', 'no cluster in the backup has this moment', clusters);
    if (other === undefined) return this.#restorable(only);
    const reasons = {
      newest: 'neither has replaced the other, as when one went on running after the other was restored',
      time: 'they ran at the same time, or their clocks disagree',
      revision: 'each has given out this revision',
      index: 'each counts its own indexes',
    };
    throw choice('ambiguous', `the backup has several clusters, and ${reasons[target.kind]}`, found);
  }

  #candidates(clusters: readonly ClusterLife[], target: Target, nowMs: number): readonly ClusterLife[] {
    switch (target.kind) {
      case 'newest':
        return this.latest(clusters);
      case 'index':
        return clusters;
      case 'revision': {
        const { revision } = target;
        const having = clusters.filter(
          (one) => (one.origin?.startRevision ?? 0) <= revision && revision <= one.revision,
        );
        // Without a bump, a cluster begins with a revision of its source, which has the same keys in both.
        return having.filter(
          ({ origin }) =>
            origin?.sourceRevision !== revision || !having.some(({ id }) => id === origin.sourceId),
        );
      }
      case 'time': {
        const startMs = ({ origin }: ClusterLife): number => origin?.wallMs ?? 0;
        const begun = clusters.filter((one) => startMs(one) <= target.wallMs);
        const writing = begun.filter(({ endMs }) => endMs > target.wallMs);
        // A start in the future is by a wrong clock, so that cluster may have served since the last write of the others.
        const possible = clusters.filter(
          (one) => startMs(one) <= target.wallMs || (writing.length === 0 && startMs(one) > nowMs),
        );
        return [...new Set([...writing, ...this.latest(begun), ...this.latest(possible)])];
      }
    }
  }

  /** A cluster that ended before its first snapshot has the state of its source, unless the bucket shows otherwise. */
  #restorable(cluster: ClusterLife): ClusterLife {
    const { id, chains, origin, revision } = cluster;
    if (origin === null || chains.some(({ spans }) => spans.length > 0)) return cluster;
    const hadObjects = this.#records.some(
      (one) => one.replacedId === id && one.replacedEnd !== endOf(undefined),
    );
    if (hadObjects && chains.length === 0) {
      throw new BackupError(
        'missing',
        `cluster ${id.toString(16)} had this moment, but its backup was deleted`,
      );
    }
    const source = this.clusters.find((one) => one.id === origin.sourceId);
    const hasWrites = revision > origin.startRevision;
    if (!hasWrites && source?.revision === origin.sourceRevision && source.chains.length > 0) return source;
    const began = flags({
      cluster: origin.sourceId.toString(16),
      ...(origin.sourceRevision === 0 ? {} : { revision: origin.sourceRevision }),
    });
    const lost = hasWrites ? `, so its writes up to revision ${revision} cannot be restored` : '';
    throw new BackupError(
      'missing',
      advice`the restored cluster ${id.toString(16)} has no snapshot in the backup${lost}. It began with the state of ${began}`,
    );
  }
}

/** Narrows `chains`, which the filter has left, to the cluster that a target means. Throws a BackupError. */
export function followLine(
  catalog: Catalog,
  chains: readonly Chain[],
  filter: ChainFilter,
  target: Target,
  nowMs = Date.now(),
): readonly Chain[] {
  if (filter.clusterId !== undefined) return chains;
  const narrowed = filter.chain === undefined ? catalog : { ...catalog, chains, restores: [] };
  return new Lineage(narrowed).choose(target, nowMs).chains;
}

/** Such as `restored from revision 7 of cluster c1`. */
export function describeOrigin({ sourceId, sourceRevision }: RestoreRecord): string {
  const source = `cluster ${sourceId.toString(16)}`;
  return sourceRevision === 0
    ? `recovered from ${source}`
    : `restored from revision ${sourceRevision} of ${source}`;
}

function choice(
  code: 'ambiguous' | 'moment',
  problem: string,
  clusters: readonly ClusterLife[],
): BackupError {
  const named = clusters
    .toSorted((a, b) => a.endMs - b.endMs)
    .slice(-namedMax)
    .map(({ id, chains, origin, revision, endMs }): Wording => {
      const start = chains.flatMap(({ spans }) => spans)[0]?.start;
      const has =
        start === undefined
          ? 'no snapshot'
          : `revision ${start.revision} (${new Date(start.wallMs).toISOString()}) to revision ${revision} (${new Date(endMs).toISOString()})`;
      return `Cluster ${id.toString(16)}${origin === null ? '' : `, ${describeOrigin(origin)},`} has ${has}`;
    });
  const first = code === 'moment' ? problem : advice`${problem}: choose one with ${flag('cluster')}`;
  const more = clusters.length > namedMax ? [`${clusters.length - namedMax} more are older`] : [];
  return new BackupError(code, joinAdvice([first, ...named, ...more], '. '));
}
