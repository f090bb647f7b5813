import { advice, flags, type Wording } from '@quorate/text';
import type { Catalog } from '../format/catalog.ts';
import { type ClusterLife, Lineage } from './lineage.ts';

export type RestoreRequest = {
  /** The state that is restored. */
  readonly sourceId: bigint;
  readonly revision: number;
  readonly bumpRevision: number;
  /** Whether the new cluster has only one member. */
  readonly isAlone: boolean;
  /** The id of the new cluster. `attempt` counts from 0, and must change it. */
  idOf(bumpRevision: number, attempt: number): bigint;
};

export type RestorePlan = {
  readonly clusterId: bigint;
  /** The requested bump, or a multiple of it. */
  readonly bumpRevision: number;
  /** The clusters besides the source whose place the new one takes. */
  readonly replaces: readonly bigint[];
  readonly warnings: readonly Wording[];
};

/** What a restore or a recovery adds to the revision by default. It covers 11 days of 1,000 lost writes a second. */
export const defaultBumpRevision = 1_000_000_000;

/** Revisions must stay safe integers, also after later bumps. */
export const bumpRevisionMax = 1e15;

/**
 * Keeps a restored cluster clear of the ids and revisions that earlier restores have used. It uses only the request and the
 * listing, so members that are restored separately agree.
 */
export function planRestore(catalog: Catalog, request: RestoreRequest): RestorePlan {
  const lineage = new Lineage(catalog);
  const others = lineage.relativesOf(request.sourceId).filter(({ id }) => id !== request.sourceId);
  const latest = lineage.latest(lineage.relativesOf(request.sourceId)).filter((one) => others.includes(one));
  // The other members may already run. This one must then get what they got, before their cluster was in the bucket.
  const before = (cluster: ClusterLife) =>
    avoid(
      others.filter((other) => other !== cluster),
      request,
    );
  const running = request.isAlone ? undefined : latest.find((one) => before(one).clusterId === one.id);
  const { clusterId, bumpRevision } = running === undefined ? avoid(others, request) : before(running);
  const start = request.revision + bumpRevision;
  const highest = lineage.clusters.reduce((a, b) => (b.revision > a.revision ? b : a));
  const unknown = latest.find(({ chains, revision }) => chains.length === 0 && revision >= start);
  const enough = defaultBumpRevision * stepsBeyond(highest.revision - request.revision, defaultBumpRevision);
  const remedy = advice`restore again with ${flags({ 'bump-revision': enough })}`;
  const warnings: Wording[] = [];
  if (running !== undefined) {
    warnings.push(
      advice`cluster ${clusterId.toString(16)} was restored with the same options, and has reached revision ${running.revision}. If its other members run and this one never has, start it. Otherwise ${remedy}, or revisions and fencing tokens are given out again`,
    );
  } else if (highest.revision > start) {
    warnings.push(
      advice`the new cluster goes on from revision ${start}, but cluster ${highest.id.toString(16)} has reached ${highest.revision}, so revisions and fencing tokens are given out again. To avoid that, ${remedy}`,
    );
  } else if (unknown !== undefined) {
    warnings.push(
      advice`cluster ${unknown.id.toString(16)} was restored and ran, but has no backup. If it took writes, their revisions and fencing tokens are given out again. To avoid that, ${remedy}`,
    );
  }
  const replaces = latest.filter((one) => one !== running).map(({ id }) => id);
  return { clusterId, bumpRevision, replaces, warnings };
}

function avoid(
  others: readonly ClusterLife[],
  request: RestoreRequest,
): Pick<RestorePlan, 'clusterId' | 'bumpRevision'> {
  const step = request.bumpRevision;
  const used = others.reduce((most, { revision }) => Math.max(most, revision - request.revision), 0);
  const bumpRevision = step === 0 ? 0 : step * stepsBeyond(used, step);
  const taken = new Set(others.map(({ id }) => id));
  let attempt = 0;
  while (taken.has(request.idOf(bumpRevision, attempt))) attempt += 1;
  return { clusterId: request.idOf(bumpRevision, attempt), bumpRevision };
}

/** Leaves a whole step for writes that the backup lacks. Rounding lets members agree although a last upload came between them. */
function stepsBeyond(used: number, step: number): number {
  return 1 + Math.ceil(Math.max(0, used) / step);
}
