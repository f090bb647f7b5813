import { planRestore, type RestorePlan } from '@quorate/backup/reader';
import type { Source } from '@quorate/backup/source';
import type { Identity } from '@quorate/storage';
import { restoredClusterId } from '../configuration/cluster-identity.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';

/**
 * Chooses the cluster id and the revision bump of a restored cluster. Earlier restores are taken into account only if
 * the source is a continuous backup, because no other source records them.
 */
export function planCluster(
  source: Source,
  initialMember: Pick<ServerConfiguration, 'clusterId' | 'members'>,
  bumpRevision: number,
): RestorePlan {
  const idOf = (bump: number, attempt: number): bigint =>
    restoredClusterId(
      initialMember.clusterId,
      attempt === 0 ? source.digest : `${source.digest} ${attempt}`,
      bump,
    );
  if (source.kind !== 'moment')
    return { clusterId: idOf(bumpRevision, 0), bumpRevision, replaces: [], warnings: [] };
  const { revision } = source.moment.rest ?? source.moment.point;
  const isAlone = initialMember.members.length === 1;
  return planRestore(source.reader.catalog, {
    sourceId: source.clusterId,
    revision,
    bumpRevision,
    isAlone,
    idOf,
  });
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
