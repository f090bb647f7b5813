import {
  type BackupFinding,
  backupFindings,
  settingDifferences,
  upgradeStage,
} from '@quorate/admin/findings';
import { type Level, levelOf, limits, silentAlarmAdvice } from '@quorate/text/findings';
import type { ClusterReport, MemberReport } from '../../api/cluster-report.ts';
import type { Versions } from '../../api/versions.ts';
import { counted, formatBytes, formatSpan } from '../../components/units.ts';
import {
  hasHungDisk,
  hasStarted,
  isAnswering,
  leaderOf,
  lonelyReporterOf,
  nameOf,
  shownNameOf,
  type Quorum,
  quorumOf,
  spareOf,
} from './quorum.ts';

/** How the cluster is, in a sentence. */
export type Health = {
  readonly level: Level;
  readonly sentence: string;
  /** What follows from it, or what to do. */
  readonly explanation: string;
};

/** Something that deserves attention, and what to do about it. */
export type Remark = { readonly level: Exclude<Level, 'ok'>; readonly text: string; readonly advice: string };

/** Members warn as long before a certificate expires. */
const certificateWarningMs = 30 * 86_400_000;

export function healthOf(report: ClusterReport): Health {
  const { members } = report;
  const quorum = quorumOf(members);
  const leader = leaderOf(report);
  const isLost = spareOf(quorum) < 0;
  if (leader === null || isLost) return failureOf(quorum, isLost, lonelyReporterOf(report));
  const alarms = members.flatMap((member) => member.alarms);
  if (alarms.includes('STALE')) {
    const explanation = 'No member serves until an administrator decides which data to keep.';
    return { level: 'failure', sentence: 'The cluster lacks acknowledged writes.', explanation };
  }
  if (alarms.includes('CORRUPT')) {
    const explanation =
      'A member whose data differs from that of the others serves nothing until it is repaired.';
    return { level: 'failure', sentence: 'The data of a member is damaged.', explanation };
  }
  if (alarms.length > 0) {
    const explanation =
      'The cluster refuses writes that need space. Reads and deletions work, and so do locks and leaders while the members have a reserve.';
    return { level: 'failure', sentence: 'The cluster has no space left.', explanation };
  }
  const health = workingOf(quorum, leader, members);
  const level = worstOf([health, ...findingsOnBackup(report)].map((each) => each.level));
  if (level === health.level) return health;
  const sentence =
    health.level === 'ok' ? 'The cluster works, but its backup needs attention.' : health.sentence;
  return { ...health, level, sentence };
}

function failureOf(quorum: Quorum, isLost: boolean, lonely: string | null): Health {
  const { voters, answering, needed } = quorum;
  if (!isLost) {
    const explanation = 'The members are electing one. That takes seconds, and writes wait until then.';
    return { level: 'failure', sentence: 'No member leads.', explanation };
  }
  const answers = answering === 1 ? 'answers' : 'answer';
  return {
    level: 'failure',
    sentence: `The cluster cannot write${lonely === null ? '' : `, or ${lonely} is cut off from it`}.`,
    explanation: `Only ${answering} of ${counted(voters, 'voter')} ${answers}, and writes need ${needed}. Check the network between the members, and start them until enough run. If too many are lost for good, see "quorate help recover".`,
  };
}

function workingOf(quorum: Quorum, leader: MemberReport, members: readonly MemberReport[]): Health {
  const silent = members.filter((member) => hasStarted(member) && !isAnswering(member));
  const hung = members.filter(hasHungDisk);
  const spare = spareOf(quorum);
  const leads = isAnswering(leader)
    ? `${shownNameOf(leader)} leads.`
    : `The others still follow ${shownNameOf(leader)}. If it is down, writes wait until they have elected a new leader.`;
  if (quorum.voters === 1) {
    const explanation = 'If it is lost, the data is lost. Three voters survive the loss of one.';
    return { level: 'warning', sentence: 'The cluster works, but has only one voter.', explanation };
  }
  if (silent.length + hung.length > 0) {
    const names = listed([
      ...silent.map(shownNameOf),
      ...hung.map((member) => `the disk of ${shownNameOf(member)}`),
    ]);
    const answers = silent.length + hung.length === 1 ? 'does not answer' : 'do not answer';
    const explanation =
      spare === 0
        ? 'One more failure stops writes.'
        : `${counted(spare, 'more voter')} may fail before writes stop.`;
    return {
      level: 'warning',
      sentence: `The cluster works, but ${names} ${answers}.`,
      explanation: `${explanation} ${leads}`,
    };
  }
  if (spare === 0) {
    const explanation = `One failure stops writes, because both voters are needed. Add a voter. ${leads}`;
    return { level: 'warning', sentence: 'The cluster works, but no member may fail.', explanation };
  }
  const explanation = `${leads} ${counted(spare, 'voter')} may fail, and the cluster goes on.`;
  return { level: 'ok', sentence: 'The cluster is healthy.', explanation };
}

/** What deserves attention beside the alarms, the most urgent first. */
export function remarksOn(report: ClusterReport, nowMs: number): readonly Remark[] {
  const { members } = report;
  const lonely = lonelyReporterOf(report);
  const remarks = [
    ...members.flatMap((member) => remarksOnMember(member, nowMs, lonely, members.length === 1)),
    ...remarksOnAll(members),
  ];
  return remarks.toSorted(
    (one, other) => Number(other.level === 'failure') - Number(one.level === 'failure'),
  );
}

/** What the continuous backup holds, and what is wrong with it, in the words of `quorate doctor`. */
export function findingsOnBackup(report: ClusterReport): readonly BackupFinding[] {
  const leader = leaderOf(report);
  const members = report.members.flatMap((member) =>
    member.state === null
      ? []
      : { name: shownNameOf(member), isLeader: member === leader, backup: member.state.backup },
  );
  const text = leader?.state?.backupLoss;
  const advice = '"quorate backup list" shows what is left. The log of the leader may have the cause.';
  return [
    ...backupFindings(members),
    ...(text === undefined ? [] : [{ level: 'warning', text, advice } as const]),
  ];
}

/** The findings as sentences. A member's name keeps its case. */
export function linesOnBackup(report: ClusterReport): readonly BackupFinding[] {
  return findingsOnBackup(report).map(({ text, ...finding }) => {
    const isNamed = report.members.some((member) => text.startsWith(`${shownNameOf(member)} `));
    return {
      ...finding,
      text: `${isNamed ? text.charAt(0) : text.charAt(0).toUpperCase()}${text.slice(1)}.`,
    };
  });
}

/** Says what an upgrade waits for, if one is under way. */
export function remarksOnVersion({ clusterVersion, members, delayMs }: Versions): readonly Remark[] {
  const { text, advice } = upgradeStage(clusterVersion, members, formatSpan(delayMs));
  return advice === null ? [] : [{ level: 'warning', text: `The cluster version is ${text}.`, advice }];
}

function remarksOnMember(
  member: MemberReport,
  nowMs: number,
  lonely: string | null,
  isSingle: boolean,
): readonly Remark[] {
  const { state, problem, peerUrls } = member;
  const name = shownNameOf(member);
  const remarks: Remark[] = [];
  const add = (level: Level, text: string, advice: string): void => {
    if (level !== 'ok') remarks.push({ level, text, advice });
  };
  if (!hasStarted(member)) {
    add(
      'warning',
      `The new member at ${peerUrls.join(', ')} has not started yet.`,
      'An administrator finds its start command in its row below, or can remove it.',
    );
  } else if (state === null && lonely !== null) {
    add(
      'failure',
      `${lonely} does not reach ${name}: ${problem}.`,
      'Look whether it runs, and read its log.',
    );
  } else if (state === null) {
    add(
      'failure',
      `${name} does not answer: ${problem}.`,
      'Start it and read its log. If it is lost for good, remove it and add another one.',
    );
  }
  if (state === null) return remarks;
  const { sizeInUseBytes, sizeMaxBytes, diskFreeBytes, diskTotalBytes, certificatesUntilMs } = state;
  add(
    hasHungDisk(member) ? 'failure' : 'ok',
    `The disk of ${name} hangs: a write to the log has had no answer for ${formatSpan(state.diskHungMs)}.`,
    `Check the volume of its data directory. If the disk is lost, ${isSingle ? 'restore a backup' : 'remove the member and add another one'}.`,
  );
  // The alarm says it already.
  const isKnown = sizeMaxBytes === 0 || member.alarms.includes('NOSPACE');
  const used = isKnown ? 0 : sizeInUseBytes / sizeMaxBytes;
  add(
    levelOf(used, limits.quotaUsed),
    `${name} uses ${percent(used)} of its quota.`,
    'Delete keys and compact, or raise --quota-backend-bytes, before the cluster refuses writes that need space.',
  );
  const diskUsed = diskTotalBytes === 0 ? 0 : 1 - diskFreeBytes / diskTotalBytes;
  add(
    levelOf(diskUsed, limits.diskUsed),
    `The disk of ${name} has only ${formatBytes(diskFreeBytes)} left.`,
    'Free space there: a member stops when its disk is full.',
  );
  if (certificatesUntilMs !== null && certificatesUntilMs - nowMs < certificateWarningMs) {
    const leftMs = certificatesUntilMs - nowMs;
    add(
      leftMs < 0 ? 'failure' : 'warning',
      `A certificate of ${name} ${leftMs < 0 ? 'has expired' : `expires in ${formatSpan(leftMs)}`}.`,
      'Renew it with "quorate certs renew", and copy the files. The member uses them without a restart.',
    );
  }
  return remarks;
}

function remarksOnAll(members: readonly MemberReport[]): readonly Remark[] {
  const states = members.flatMap((member) =>
    member.state === null ? [] : [{ member, state: member.state }],
  );
  const versions = Map.groupBy(states, ({ state }) => state.version);
  const remarks: Remark[] = [];
  if (versions.size > 1) {
    const parties = [...versions].map(
      ([version, group]) => `${version} on ${listed(group.map(({ member }) => shownNameOf(member)))}`,
    );
    remarks.push({
      level: 'warning',
      text: `The members run different releases: ${parties.join(', ')}.`,
      advice: 'Complete the upgrade: restart them one by one with the newest release, and the leader last.',
    });
  }
  const configured = states.map(({ member, state }) => ({
    name: shownNameOf(member),
    settings: state.settings ?? [],
  }));
  for (const { text, advice } of settingDifferences(configured)) {
    remarks.push({ level: 'warning', text: `The option ${text}.`, advice });
  }
  for (const member of members.filter((each) => !isAnswering(each) && each.alarms.includes('NOSPACE'))) {
    const text = 'The alarm NOSPACE will not clear itself.';
    remarks.push({ level: 'failure', text, advice: silentAlarmAdvice(nameOf(member)) });
  }
  const exposed = states.filter(({ state }) => state.plaintextUrls.length > 0);
  if (exposed.length > 0) {
    const places = exposed.map(
      ({ member, state }) => `${shownNameOf(member)} (${state.plaintextUrls.join(', ')})`,
    );
    remarks.push({
      level: 'warning',
      text: `Anyone on the network can read and change everything: there is no TLS on ${listed(places)}.`,
      advice:
        'Make certificates with "quorate certs create" and use https:// URLs, unless you trust the network completely.',
    });
  }
  const { voters } = quorumOf(members);
  if (voters > 2 && voters % 2 === 0) {
    remarks.push({
      level: 'warning',
      text: `The cluster has ${voters} voters, which survive no more failures than ${voters - 1}.`,
      advice: 'Add a voter, or remove one.',
    });
  }
  return remarks;
}

export function worstOf(levels: readonly Level[]): Level {
  if (levels.includes('failure')) return 'failure';
  return levels.includes('warning') ? 'warning' : 'ok';
}

export function percent(part: number): string {
  return `${Math.floor(part * 100)} %`;
}

/** `m1`, `m1 and m2`, or `m1, m2 and m3`. */
function listed(names: readonly string[]): string {
  const last = names.at(-1) ?? '';
  return names.length < 2 ? last : `${names.slice(0, -1).join(', ')} and ${last}`;
}
