import { planRestore, type RestorePlan } from '@quorate/backup/internal/reader';
import type { Source } from '@quorate/backup/internal/source';
import type { Identity } from '@quorate/storage';
import { restoredClusterId } from '../configuration/cluster-identity.ts';
import type { ServerConfiguration } from '../configuration/server-configuration.ts';

/** Chooses the id and the bump of a restored cluster. Only a continuous backup shows earlier restores. */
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

/** What a restored member keeps for the record in its backup. */
export function originOf(
  { clusterId: sourceId }: Source,
  { bumpRevision, replaces }: RestorePlan,
  startRevision: number,
): Pick<Identity, 'origin' | 'restoredFrom'> {
  if (sourceId === null) return { restoredFrom: [] };
  return { origin: { sourceId, sourceRevision: startRevision - bumpRevision, startRevision, replaces } };
}
