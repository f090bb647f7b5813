import { alarmAdvice, notJoinedReason, silentAlarmAdvice } from '@quorate/text/findings';
import { checkBackup } from './backup-findings.ts';
import type { ClusterFacts, MemberFacts } from './facts.ts';
import { Check, counted, type Finding, partiesBy } from './finding.ts';
import { checkQuotas } from './quota-fill.ts';
import { checkSettings } from './settings.ts';

/** A rule in this list reaches both `quorate doctor` and the console. */
const rules: readonly ((facts: ClusterFacts) => Finding | readonly Finding[])[] = [
  checkLeader,
  checkQuorum,
  checkReleases,
  checkAlarms,
  checkBackup,
  checkSettings,
  checkUpgrade,
  ({ quotas = [] }) => checkQuotas(quotas),
];

/** Judges the cluster as a whole. */
export function judgeCluster(facts: ClusterFacts): readonly Finding[] {
  return rules.flatMap((rule) => rule(facts));
}

/** The advice if a member knows a leader, although that leader or a majority does not answer. */
export function unreachableAdvice(route: string): string {
  return `A member knows a leader, so a majority may be running. Check that ${route} of all members, and look again: they may just have started or failed.`;
}

export function checkLeader({ members, route }: ClusterFacts): Finding {
  const check = new Check('leader');
  const leaders = members.filter(({ isLeader }) => isLeader);
  const [leader, second] = leaders;
  if (leader === undefined) {
    const followed = members.filter(({ id }) => members.some((each) => each.leader === id));
    const unseen = followed.find(({ servesUnseen }) => servesUnseen);
    if (unseen !== undefined) return check.ok(`${unseen.name} leads`);
    const silent = followed.find((each) => each.leader === undefined);
    if (silent !== undefined)
      return check.found('failure', `the leader ${silent.name} does not answer`, unreachableAdvice(route));
    const advice =
      'An election takes seconds, but a majority of the voters must run and reach each other: see the other findings. If a majority is lost for good, see "quorate help recover".';
    return check.found('failure', 'no member leads', advice);
  }
  if (second !== undefined) {
    const text = `${leaders.map(({ name }) => name).join(' and ')} both say that they lead`;
    return check.found(
      'warning',
      text,
      'One of them is cut off, or the leader has just changed: look again.',
    );
  }
  const alone = members.filter((each) => each.leader === 0n);
  if (alone.length === 0) return check.ok(`${leader.name} leads in term ${leader.term}`);
  const text = `${leader.name} leads, but no leader is known to ${alone.map(({ name }) => name).join(', ')}`;
  const advice =
    alone.find(({ otherTimeline }) => otherTimeline)?.otherTimeline ??
    'Read their logs. Check the network between the peer ports, and the certificates of the members.';
  return check.found('warning', text, advice);
}

function checkQuorum({ members, hasSecret, route }: ClusterFacts): Finding {
  const check = new Check('quorum');
  const voters = members.filter(({ isLearner }) => !isLearner);
  const running = voters.filter(({ silence }) => silence === null);
  const up = running.filter(({ isOut }) => !isOut).length;
  const majority = Math.floor(voters.length / 2) + 1;
  const spare = up - majority;
  const verb = `${up < running.length ? 'serve' : 'answer'}${up === 1 ? 's' : ''}`;
  const text = `${up} of ${counted(voters.length, 'voter')} ${verb}, ${majority} ${majority === 1 ? 'is' : 'are'} needed`;
  if (spare < 0) {
    const mayRun = voters.filter(
      ({ silence, isOut }) => silence && !isOut && notJoinedReason(silence.problem) === null,
    );
    const advice =
      spare + mayRun.length >= 0 && members.some(({ leader = 0n }) => leader !== 0n)
        ? unreachableAdvice(route)
        : 'Start members until a majority runs. The cluster refuses writes until then.';
    return check.found('failure', text, advice);
  }
  if (voters.length === 1) {
    const advice = `${howToGrow(voters, hasSecret)}: a cluster of three survives the loss of one.`;
    return check.found('warning', `${text}: if this member is lost, the cluster is lost`, advice);
  }
  if (spare === 0 && up < voters.length) {
    const advice = 'Bring the missing members back, or replace them, before you stop another one.';
    return check.found('warning', `${text}: if one more is lost, writes stop`, advice);
  }
  if (voters.length % 2 === 1) return check.ok(`${text}: ${counted(spare, 'more member')} may be lost`);
  const half = voters.length / 2;
  const risk = `writes stop when ${half} of these ${voters.length} voters ${half === 1 ? 'is' : 'are'} lost, just as they would with only ${counted(voters.length - 1, 'voter')}`;
  const advice = `Use an odd number of voters: with ${voters.length + 1}, writes go on after the loss of ${half}.`;
  return check.found('warning', `${text}: ${risk}`, advice);
}

function howToGrow(voters: readonly MemberFacts[], hasSecret: boolean): string {
  // Only an embedded member can do without a port for clients or for peers. Without the latter, nobody can join it.
  const isEmbedded = voters.some(
    ({ clientUrls, settings }) =>
      clientUrls.length === 0 ||
      settings?.some(({ name, effect }) => name === 'listen-peer-urls' && effect === 'not set'),
  );
  if (isEmbedded) return 'See "Grow from one member to three" in docs/guides/embedded-operations.md';
  return hasSecret
    ? 'Start two more members with the secret, and all three in --initial-cluster'
    : 'Add members with "quorate member add"';
}

function checkReleases({ members }: ClusterFacts): Finding {
  const check = new Check('versions');
  const releases = partiesBy(members, ({ release = null }) => release);
  if (releases.size <= 1) return check.ok(`all run ${releases.first ?? 'an unknown version'}`);
  const advice =
    'Complete the upgrade: restart the members one by one with the newest release, and the leader last.';
  return check.found('warning', `members run different releases (${releases.text})`, advice);
}

function checkAlarms({ members, alarms = [], largest = '' }: ClusterFacts): Finding | readonly Finding[] {
  if (alarms === null)
    return new Check('alarms').found('failure', 'no member returned the alarms', 'See the other findings.');
  if (alarms.length === 0) return new Check('alarms').ok('none');
  return alarms.map(({ type, memberId }) => {
    const owner = members.find(({ id }) => id === memberId);
    const check = new Check('alarms', memberId === 0n ? null : (owner?.name ?? memberId.toString(16)));
    const onSpace = owner?.silence
      ? silentAlarmAdvice(owner.exactName ?? owner.name)
      : `${largest} ${alarmAdvice.NOSPACE}`.trimStart();
    return check.found('failure', type, type === 'NOSPACE' ? onSpace : alarmAdvice[type]);
  });
}

function checkUpgrade({ upgrade = null }: ClusterFacts): Finding | readonly Finding[] {
  const check = new Check('cluster version');
  if (upgrade === null) return [];
  if (typeof upgrade === 'string') return check.found('warning', `unknown: ${upgrade}`, 'Look again.');
  return upgrade.advice ? check.found('warning', upgrade.text, upgrade.advice) : check.ok(upgrade.text);
}
