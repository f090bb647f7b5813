import { type Level, levelOf, type Limits } from '@quorate/text/findings';

export type BackupMoment = { readonly revision: number; readonly timeMs: number };

/** packages/protocol/proto/quorate/v1/reports.proto explains the fields. */
export type BackupState = {
  readonly url: string;
  readonly keyId: string | null;
  readonly retentionMs: number;
  readonly isWriter: boolean;
  readonly ageMs: number;
  readonly isAgeExact?: boolean | undefined;
  readonly oldest: BackupMoment | null;
  readonly newest: BackupMoment | null;
  readonly problem: string | null;
};

/** A member that has answered. `backup` is null if it has no `--backup-url`. */
export type BackupMember = {
  readonly name: string;
  readonly isLeader: boolean;
  readonly backup: BackupState | null;
};

/** `text` begins in lower case and has no full stop. `advice` is empty if the level is `ok`. */
export type BackupFinding = { readonly level: Level; readonly text: string; readonly advice: string };

/** A change waits a few seconds for its upload, and a first snapshot takes longer. */
const ageLimitsMs: Limits = { warning: 30_000, failure: 300_000 };

/** Judges the continuous backup, for `quorate doctor` and the console. Finds nothing in a cluster without one. */
export function backupFindings(members: readonly BackupMember[]): readonly BackupFinding[] {
  if (members.every(({ backup }) => backup === null)) return [];
  const leader = members.find(({ isLeader }) => isLeader);
  return [
    ...(leader === undefined ? [] : [judgeWriter(leader)]),
    ...members.flatMap((member) => judgeFollower(member, leader?.backup?.ageMs ?? 0)),
    ...compareOptions(members),
  ];
}

function judgeWriter({ name, backup }: BackupMember): BackupFinding {
  if (backup === null) {
    const text = `no backup is written, because the leader ${name} has no --backup-url`;
    return { level: 'failure', text, advice: 'Restart it with the backup options of the other members.' };
  }
  const { url, ageMs, oldest, newest, problem } = backup;
  const byAge = levelOf(ageMs, ageLimitsMs);
  const held =
    oldest === null || newest === null
      ? null
      : `revisions ${oldest.revision} to ${newest.revision} (${utc(oldest)} to ${utc(newest)})`;
  if (byAge === 'ok' && problem === null) {
    if (held !== null) return { level: 'ok', text: `the backup in ${url} holds ${held}`, advice: '' };
    const text = `the backup in ${url} is starting, and may not have the latest state yet`;
    return { level: 'warning', text, advice: `Wait until ${name} has found or uploaded a snapshot.` };
  }
  const lack = ageMs < 1_000 ? 'has failed' : describeLag(backup);
  const cause = problem === null ? '' : `: ${problem}`;
  const remedy = problem === null ? 'Check the speed of the bucket' : 'Fix the cause';
  return {
    level: byAge === 'ok' ? 'warning' : byAge,
    text: `the backup in ${url} ${lack}${cause}`,
    advice: `${remedy}, and read the log of ${name}, which retries by itself.${held === null ? '' : ` The backup holds ${held}.`}`,
  };
}

function describeLag({ ageMs, isAgeExact }: BackupState): string {
  const age = ageMs < 120_000 ? `${Math.floor(ageMs / 1_000)} s` : `${Math.floor(ageMs / 60_000)} min`;
  return `lacks the changes of the last ${age}${isAgeExact === true ? '' : ' at least'}`;
}

/** A follower reads the bucket, too, so its wrong credentials show before it leads. */
function judgeFollower(
  { name, isLeader, backup }: BackupMember,
  writerAgeMs: number,
): readonly BackupFinding[] {
  if (isLeader || backup === null) return [];
  if (backup.problem === null) {
    if (backup.ageMs < ageLimitsMs.warning || writerAgeMs >= ageLimitsMs.warning) return [];
    const text = `the backup that ${name} sees in ${backup.url} ${describeLag(backup)}`;
    return [
      { level: 'warning', text, advice: 'Check that a member leads, and that all members share this place.' },
    ];
  }
  const text = `${name} cannot use the backup: ${backup.problem}`;
  return [{ level: 'warning', text, advice: 'Fix the cause: this member writes the backup when it leads.' }];
}

/** Any member may lead next, and then writes the backup with its own options. */
function compareOptions(members: readonly BackupMember[]): readonly BackupFinding[] {
  const groups = Map.groupBy(members, ({ backup }) => (backup === null ? 'no backup' : optionsOf(backup)));
  if (groups.size === 1) return [];
  const parties = [...groups].map(([text, group]) => `${group.map(({ name }) => name).join(', ')}: ${text}`);
  return [
    {
      level: 'warning',
      text: `the members differ in their backup options (${parties.join('; ')})`,
      advice: 'Give all members the same options: whichever leads writes the backup with its own.',
    },
  ];
}

function optionsOf({ url, keyId, retentionMs }: BackupState): string {
  return `${url}, ${keyId === null ? 'no key' : `key ${keyId}`}, kept for ${retentionMs / 3_600_000}h`;
}

/** As `quorate backup restore --at` takes it. */
function utc({ timeMs }: BackupMoment): string {
  return new Date(timeMs).toISOString().replace(/\.\d+Z$/, 'Z');
}
