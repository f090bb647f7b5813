import type { Alarm } from '@quorate/client';
import { backupFindings } from '@quorate/admin/findings';
import { alarmAdvice, silentAlarmAdvice } from '@quorate/text/findings';
import { counted, formatId } from '../format/units.ts';
import { checkSettings, checkSharedBackup } from './agreement-checks.ts';
import {
  answerToPeers,
  Check,
  type ExaminedMember,
  type Finding,
  partiesBy,
  runsUnasked,
} from './examination.ts';
import { checkHistory } from './history-check.ts';
import { checkIdentity } from './identity-check.ts';
import { waitingAdvice } from './running-advice.ts';
import { namesHungDisk } from './service.ts';
import { adviceForOtherTimeline, adviceForRunning } from './silence-advice.ts';
import type { Answer } from './survey.ts';

/** Checks the cluster as a whole. `alarms` is null if no member returned them. `largest` explains NOSPACE. */
export function checkCluster(
  members: readonly ExaminedMember[],
  alarms: readonly Alarm[] | null,
  largest = '',
  otherEndpoints: readonly Answer[] = [],
  hasSecret = false,
): readonly Finding[] {
  return [
    checkLeader(members),
    checkQuorum(members, hasSecret),
    ...checkIdentity(members, otherEndpoints, hasSecret),
    checkVersions(members),
    ...checkAlarms(members, alarms, largest),
    ...checkHistory(members),
    ...checkBackup(members),
    ...checkSharedBackup(members),
    ...checkSettings(members),
  ];
}

const unreachableAdvice =
  'A member knows a leader, so a majority may be running. Check that this host can reach the client URLs of all members, and run the command again: they may just have started or failed.';

/** Names the leader that an answering member follows, but that has not answered itself. Null if there is none. */
export function silentLeader(
  members: readonly Pick<ExaminedMember, 'member' | 'name' | 'status'>[],
): { readonly text: string; readonly advice: string } | null {
  const followed = new Set(members.map(({ status }) => status?.leader));
  const leader = members.find(({ member, status }) => status === null && followed.has(member.id));
  return leader ? { text: `the leader ${leader.name} does not answer`, advice: unreachableAdvice } : null;
}

export function checkLeader(members: readonly ExaminedMember[]): Finding {
  const check = new Check('leader');
  const leaders = members.filter(({ status }) => status?.isLeader === true);
  const [leader, second] = leaders;
  if (leader === undefined) {
    // At an address that members share, any of them answers for the leader. The leader may also have no address.
    const followed = new Set(members.map(({ status }) => status?.leader));
    const hidden = members.find((each) => {
      const { member, status, service } = each;
      const serves =
        service?.kind === 'serves' || (service?.kind === 'unknown' && runsUnasked(each, members));
      return followed.has(member.id) && status?.memberId !== member.id && serves;
    });
    if (hidden !== undefined) return check.ok(`${hidden.name} leads`);
    const { text, advice } = silentLeader(members) ?? {
      text: 'no member leads',
      advice:
        'A majority of the voters must run and reach each other: see the other findings. If a majority is lost for good, see "quorate help recover".',
    };
    return check.found('failure', text, advice);
  }
  if (second !== undefined) {
    const names = leaders.map(({ name }) => name).join(' and ');
    const text = `${names} both say that they lead`;
    const advice = 'One of them is cut off, or the leader has just changed: run the command again.';
    return check.found('warning', text, advice);
  }
  const alone = members.filter(({ status }) => status?.leader === 0n);
  if (alone.length > 0) {
    const advice =
      alone.map((member) => adviceForOtherTimeline(member, members)).find((each) => each !== null) ??
      'Read their logs. Check the network between the peer ports, and the certificates of the members.';
    return check.found(
      'warning',
      `${leader.name} leads, but no leader is known to ${alone.map(({ name }) => name).join(', ')}`,
      advice,
    );
  }
  return check.ok(`${leader.name} leads in term ${leader.status?.term}`);
}

function checkQuorum(members: readonly ExaminedMember[], hasSecret: boolean): Finding {
  const check = new Check('quorum');
  const voters = members.filter(({ member }) => !member.isLearner);
  // A member whose disk hangs answers the doctor, but not its leader.
  const isOut = ({ status, service }: ExaminedMember): boolean =>
    service?.kind === 'out' || status?.errors.some(namesHungDisk) === true;
  const up = voters.filter((voter) => !isSilent(voter, members) && !isOut(voter)).length;
  const majority = Math.floor(voters.length / 2) + 1;
  const spare = up - majority;
  const verb = voters.some((voter) => !isSilent(voter, members) && isOut(voter)) ? 'serve' : 'answer';
  const answer = up === 1 ? `${verb}s` : verb;
  const needed = majority === 1 ? 'is needed' : 'are needed';
  const text = `${up} of ${counted(voters.length, 'voter')} ${answer}, ${majority} ${needed}`;
  if (spare < 0) {
    const silent = voters.filter(
      (voter) =>
        isSilent(voter, members) && !isOut(voter) && adviceForRunning(voter, hasSecret) !== waitingAdvice,
    ).length;
    const advice =
      spare + silent >= 0 && members.some(({ status }) => status !== null && status.leader !== 0n)
        ? unreachableAdvice
        : 'Start members until a majority runs. The cluster refuses writes until then.';
    return check.found('failure', text, advice);
  }
  if (voters.length === 1) {
    const advice = `${howToGrow(voters, hasSecret)}: a cluster of three survives the loss of one.`;
    return check.found('warning', `${text}: if this member is lost, the cluster is lost`, advice);
  }
  if (spare === 0) {
    const advice = 'Bring the missing members back, or replace them, before you stop another one.';
    return check.found('warning', `${text}: if one more is lost, writes stop`, advice);
  }
  if (voters.length % 2 === 0) {
    const advice =
      'An even number of voters tolerates no more failures than the odd number below it: add or remove a voter.';
    return check.found('warning', text, advice);
  }
  return check.ok(`${text}: ${counted(spare, 'more member')} may be lost`);
}

function isSilent(member: ExaminedMember, members: readonly ExaminedMember[]): boolean {
  return member.status === null && !runsUnasked(member, members);
}

function howToGrow(voters: readonly ExaminedMember[], hasSecret: boolean): string {
  // Only an embedded member can do without a port for clients or for peers. Without the latter, nobody can join it.
  const isEmbedded = voters.some(
    ({ member, diagnosis }) =>
      member.clientUrls.length === 0 ||
      diagnosis?.settings?.some(({ name, effect }) => name === 'listen-peer-urls' && effect === 'not set'),
  );
  if (isEmbedded) return 'See "Grow from one member to three" in docs/guides/embedded-operations.md';
  return hasSecret
    ? 'Start two more members with the secret, and all three in --initial-cluster'
    : 'Add members with "quorate member add"';
}

function checkVersions(members: readonly ExaminedMember[]): Finding {
  const check = new Check('versions');
  const versions = partiesBy(members, (each) =>
    runsUnasked(each, members)
      ? answerToPeers(each.member.id, members)?.version || null
      : each.diagnosis && each.diagnosis.version,
  );
  if (versions.size <= 1) return check.ok(`all run ${versions.first ?? 'an unknown version'}`);
  const advice =
    'Complete the upgrade: restart the members one by one with the newest release, and the leader last.';
  return check.found('warning', `members run different releases (${versions.text})`, advice);
}

function checkBackup(members: readonly ExaminedMember[]): readonly Finding[] {
  const answering = members.flatMap(({ name, status, diagnosis }) =>
    diagnosis === null ? [] : { name, isLeader: status?.isLeader === true, backup: diagnosis.backup ?? null },
  );
  return backupFindings(answering).map(({ level, text, advice }) =>
    new Check('backup').found(level, text, advice),
  );
}

function checkAlarms(
  members: readonly ExaminedMember[],
  alarms: readonly Alarm[] | null,
  largest: string,
): readonly Finding[] {
  if (alarms === null) {
    return [new Check('alarms').found('failure', 'no member returned the alarms', 'See the other findings.')];
  }
  if (alarms.length === 0) return [new Check('alarms').ok('none')];
  return alarms.map(({ type, memberId }) => {
    const owner = members.find(({ member }) => member.id === memberId);
    const name = owner?.name ?? formatId(memberId);
    if (type === 'NOSPACE' && owner !== undefined && isSilent(owner, members)) {
      return new Check('alarms', name).found('failure', type, silentAlarmAdvice(name));
    }
    const advice = `${type === 'NOSPACE' ? largest : ''} ${alarmAdvice[type]}`.trimStart();
    return new Check('alarms', memberId === 0n ? null : name).found('failure', type, advice);
  });
}
