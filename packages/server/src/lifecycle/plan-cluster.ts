import { planRestore, type RestorePlan, type RestoreRequest } from '@quorate/backup/reader';
import type { Source } from '@quorate/backup/source';
import { type Revocation, revisionOfSnapshot } from '@quorate/kv';
import type { Identity } from '@quorate/storage';
import { restoredClusterId } from '../configuration/cluster-identity.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';

/**
 * Chooses the cluster id and the revision bump of a restored cluster. Earlier restores are taken into account only if
 * the source is a continuous backup, because no other source records them.
 */
export async function planCluster(
  source: Source,
  initialMember: Pick<ServerConfiguration, 'clusterId' | 'members'>,
  { bumpRevision, clockRevision }: Pick<RestoreRequest, 'bumpRevision' | 'clockRevision'>,
  { leases }: Revocation,
): Promise<RestorePlan> {
  // Releases up to 2.0.0 revoke nothing. A member that they restore has other data, so it must not get the same id.
  const digest = leases === 0 ? source.digest : `${source.digest} revoked`;
  const idOf = (bump: number, attempt: number): bigint =>
    restoredClusterId(initialMember.clusterId, attempt === 0 ? digest : `${digest} ${attempt}`, bump);
  return planRestore(source.kind === 'moment' ? source.reader.catalog : undefined, {
    sourceId: source.clusterId ?? 0n,
    revision: await revisionOf(source),
    bumpRevision,
    isAlone: initialMember.members.length === 1,
    clockRevision,
    idOf,
  });
}

async function revisionOf(source: Source): Promise<number> {
  if (source.kind === 'moment') return (source.moment.rest ?? source.moment.point).revision;
  return source.kind === 'etcd' ? source.etcd.contentSummary.revision : revisionOfSnapshot(source.content());
}

/** The origin that a restored member stores in its identity, so that it can record the restore in its backup. */
export function originOf(
  { clusterId: sourceId }: Source,
  { bumpRevision, replaces }: RestorePlan,
  startRevision: number,
): Pick<Identity, 'origin' | 'restoredFrom'> {
  if (sourceId === null) return { restoredFrom: [] };
  return { origin: { sourceId, sourceRevision: startRevision - bumpRevision, startRevision, replaces } };
}
