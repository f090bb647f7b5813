import { formatDate } from '@quorate/text';
import { levelOf, type Limits } from '@quorate/text/findings';
import type { BackupState, ClusterFacts, MemberFacts } from './facts.ts';
import { Check, type Finding, partiesBy } from './finding.ts';

const check = new Check('backup');
/** A change waits a few seconds for its upload, and a first snapshot takes longer. */
const ageLimitsMs: Limits = { warning: 30_000, failure: 300_000 };

/** Judges the continuous backup. Finds nothing in a cluster without one. */
export function checkBackup(cluster: ClusterFacts): readonly Finding[] {
  const members = cluster.members.filter(({ backup }) => backup !== undefined);
  if (members.every(({ backup }) => backup === null)) return [];
  // A deposed leader may still think that it is the writer.
  const [leader] = members.filter(({ isLeader }) => isLeader).sort((a, b) => (b.term ?? 0) - (a.term ?? 0));
  return [
    ...(leader === undefined ? [] : [judgeWriter(leader)]),
    ...members.flatMap((member) => judgeFollower(member, leader?.backup?.ageMs ?? 0)),
    ...compareOptions(members),
  ];
}

function judgeWriter({ name, backup = null }: MemberFacts): Finding {
  if (backup === null) {
    const text = `no backup is written, because the leader ${name} has no --backup-url`;
    return check.found('failure', text, 'Restart it with the backup options of the other members.');
  }
  const { url, ageMs, oldest, newest, problem } = backup;
  const byAge = levelOf(ageMs, ageLimitsMs);
  const held =
    oldest === null || newest === null
      ? null
      : `revisions ${oldest.revision} to ${newest.revision} (${formatDate(oldest.timeMs)} to ${formatDate(newest.timeMs)})`;
  if (byAge === 'ok' && problem === null) {
    if (held !== null) return check.ok(`the backup in ${url} holds ${held}`);
    const text = `the backup in ${url} is starting, and may not have the latest state yet`;
    return check.found('warning', text, `Wait until ${name} has found or uploaded a snapshot.`);
  }
  const lack = ageMs < 1_000 ? 'has failed' : describeLag(backup);
  const cause = problem === null ? '' : `: ${problem}`;
  const remedy = problem === null ? 'Check the speed of the bucket' : 'Fix the cause';
  const advice = `${remedy}, and read the log of ${name}, which retries by itself.${held === null ? '' : ` The backup holds ${held}.`}`;
  return check.found(byAge === 'ok' ? 'warning' : byAge, `the backup in ${url} ${lack}${cause}`, advice);
}

function describeLag({ ageMs, isAgeExact }: BackupState): string {
  const age = ageMs < 120_000 ? `${Math.floor(ageMs / 1_000)} s` : `${Math.floor(ageMs / 60_000)} min`;
  return `lacks the changes of the last ${age}${isAgeExact === true ? '' : ' at least'}`;
}

/** A follower reads the bucket, too, so its wrong credentials show before it leads. */
function judgeFollower({ name, isLeader, backup }: MemberFacts, writerAgeMs: number): readonly Finding[] {
  if (isLeader || !backup) return [];
  if (backup.problem === null) {
    if (backup.ageMs < ageLimitsMs.warning || writerAgeMs >= ageLimitsMs.warning) return [];
    const text = `the backup that ${name} sees in ${backup.url} ${describeLag(backup)}`;
    const advice = 'Check that a member leads, and that all members share this place.';
    return [check.found('warning', text, advice)];
  }
  const text = `${name} cannot use the backup: ${backup.problem}`;
  return [check.found('warning', text, 'Fix the cause: this member writes the backup when it leads.')];
}

/** Any member may lead next, and then writes the backup with its own options. */
function compareOptions(members: readonly MemberFacts[]): readonly Finding[] {
  const { size, text } = partiesBy(members, ({ backup }) => (backup ? optionsOf(backup) : 'no backup'));
  const advice = 'Give all members the same options: whichever leads writes the backup with its own.';
  if (size === 1) return [];
  return [check.found('warning', `the members differ in their backup options (${text})`, advice)];
}

function optionsOf({ url, keyId, retentionMs }: BackupState): string {
  return `${url}, ${keyId === null ? 'no key' : `key ${keyId}`}, kept for ${retentionMs / 3_600_000}h`;
}
