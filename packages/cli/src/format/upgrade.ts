import type { ClusterVersion, MemberVersion } from '@quorate/client';
import { type UpgradeStage, upgradeStage } from '@quorate/admin/findings';
import { formatDuration } from '@quorate/server/duration';
import { formatId } from './units.ts';

/** Says how far an upgrade has come, and what to do next. */
export function stageOf({ version, members, delayMs }: ClusterVersion): UpgradeStage {
  const named = members.map((member) => ({ ...member, name: nameOf(member) }));
  return upgradeStage(version, named, formatDuration(delayMs));
}

export function nameOf({ id, name }: MemberVersion): string {
  return name === '' ? formatId(id) : name;
}
