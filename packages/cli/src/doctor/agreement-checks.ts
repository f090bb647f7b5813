import { Check, type Finding } from '@quorate/admin/findings';
import type { ExaminedMember } from './examination.ts';

/** Finds members for which the same `--backup-url` is another place than for the leader. */
export function checkSharedBackup(members: readonly ExaminedMember[]): readonly Finding[] {
  const writer = members.find(({ status }) => status?.isLeader === true);
  const { backup, backupChain = '' } = writer?.diagnosis ?? {};
  if (writer === undefined || !backup?.newest || backupChain === '') return [];
  const advice =
    'Mount the same folder on all hosts, or name the same S3 server. Otherwise each leader begins a backup of its own, which may be lost with its host.';
  const text = `does not see the backup that ${writer.name} writes: ${backup.url} is not shared`;
  return members
    .filter(
      ({ diagnosis }) =>
        diagnosis?.backup?.url === backup.url && (diagnosis.backupChain ?? backupChain) !== backupChain,
    )
    .map(({ name }) => new Check('backup', name).found('failure', text, advice));
}
