import { advice, flags, type Wording } from '@quorate/text';
import type { Catalog } from '../format/catalog.ts';
import { type ClusterLife, Lineage } from './lineage.ts';

export type RestoreRequest = {
  /** The state that is restored. */
  readonly sourceId: bigint;
  readonly revision: number;
  /** The bump that the user has given. */
  readonly bumpRevision?: number | undefined;
  /** Whether the new cluster has only one member. */
  readonly isAlone: boolean;
  /** The result of `revisionAt` for the present time. It counts only if `isAlone`, because hosts would disagree on it. */
  readonly clockRevision?: number | undefined;
  /** The id of the new cluster. `attempt` counts from 0, and must change it. */
  idOf(bumpRevision: number, attempt: number): bigint;
};

export type RestorePlan = {
  readonly clusterId: bigint;
  /** The requested bump, a multiple of it, or the distance to the clock's revision. */
  readonly bumpRevision: number;
  /** The clusters besides the source whose place the new one takes. */
  readonly replaces: readonly bigint[];
  readonly warnings: readonly Wording[];
};

/** What a restore or a recovery adds where the clock cannot decide. It covers 11 days of 1,000 lost writes a second. */
export const defaultBumpRevision = 1_000_000_000;

/** Revisions must stay safe integers, also after later bumps. */
export const bumpRevisionMax = 1e15;

/**
 * The revision at which a cluster begins if one process restores or recovers it at this time: 100 for each millisecond
 * since 2027 began. A store that makes under 100,000 revisions a second stays below it, so a later restore begins above
 * all revisions of an earlier one, without a record of that one. It is negative before 2027. It is undefined after 2057,
 * when it would reach 15 digits, which Lua prints rounded.
 */
export function revisionAt(wallMs: number): number | undefined {
  return wallMs < Date.UTC(2058, 0) ? 100 * Math.floor(wallMs - Date.UTC(2027, 0)) : undefined;
}

/** Begins the refusal of a restore or recovery that has neither a bump nor a result of `revisionAt`. */
export const lateClock = "this host's clock is past the year 2057, so it cannot choose the new revision";

/**
 * Keeps a restored cluster clear of the ids and revisions that earlier restores have used. It uses only the request and the
 * listing, so members that are restored separately agree. `catalog` is undefined if there is no continuous backup to read.
 */
export function planRestore(catalog: Catalog | undefined, request: RestoreRequest): RestorePlan {
  if (catalog === undefined || catalog.chains.length === 0)
    return { ...avoid([], request), replaces: [], warnings: [] };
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
  const used = others.reduce((most, { revision }) => Math.max(most, revision - request.revision), 0);
  const bumpRevision = chooseBump(used, request);
  const taken = new Set(others.map(({ id }) => id));
  let attempt = 0;
  while (taken.has(request.idOf(bumpRevision, attempt))) attempt += 1;
  return { clusterId: request.idOf(bumpRevision, attempt), bumpRevision };
}

/** `used` is how far earlier restores are known to have gone beyond the restored revision. */
function chooseBump(used: number, request: RestoreRequest): number {
  const { revision, bumpRevision: step = defaultBumpRevision, clockRevision = 0 } = request;
  if (step === 0) return 0;
  const toClock = request.isAlone ? clockRevision - revision : 0;
  // The default is no minimum: it could lead above the clock's revision, and a second restore would then begin there too.
  if (toClock > 0 && used === 0 && request.bumpRevision === undefined) return toClock;
  return Math.max(toClock, step * stepsBeyond(used, step));
}

/** Leaves a whole step for writes that the backup lacks. Rounding lets members agree although a last upload came between them. */
function stepsBeyond(used: number, step: number): number {
  return 1 + Math.ceil(Math.max(0, used) / step);
}
