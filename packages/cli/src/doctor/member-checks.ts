import { Check, judgeMember, type Finding } from '@quorate/admin/findings';
import type { MemberDiagnosis, MemberStatus } from '@quorate/client';
import { levelOf, limits } from '@quorate/text/findings';
import { doctorLimits, type ExaminedMember, runsUnasked, type Surroundings } from './examination.ts';
import { clusterFacts, memberFacts } from './cluster-checks.ts';
import { adviceForOtherTimeline, adviceForPeer } from './silence-advice.ts';

/** Checks one member. `nameOf` returns the name of any member. `committed` is an index that it should have applied. */
export function checkMember(
  member: ExaminedMember,
  nameOf: (id: bigint) => string,
  committed = 0,
  surroundings: Surroundings = { members: [], hasSecret: false },
): readonly Finding[] {
  const { name, status, diagnosis, problem, endpoint } = member;
  const shared = judgeMember(memberFacts(member, surroundings), clusterFacts(surroundings));
  if (runsUnasked(member, surroundings.members)) {
    const text =
      'answers the other members. It has no client URL: to examine it, run the command on its host';
    return [new Check('reachable', name).ok(text), ...checkService(member), ...shared];
  }
  if (status === null) return shared;
  const findings = [
    new Check('reachable', name).ok(`answers at ${endpoint}`),
    ...checkService(member),
    checkProgress(name, status, committed),
  ];
  if (diagnosis === null) {
    const text = `could not be examined: ${problem ?? 'no answer'}`;
    const advice = 'Run the command again, or upgrade the member.';
    return [...findings, ...shared, new Check('diagnosis', name).found('warning', text, advice)];
  }
  return [
    ...findings,
    ...checkFlush(name, diagnosis.disk),
    ...checkPeers(member, diagnosis, nameOf, surroundings),
    checkClock(name, diagnosis, nameOf),
    ...showPriority(name, diagnosis),
    ...shared,
  ];
}

function checkService({ name, service }: ExaminedMember): readonly Finding[] {
  const check = new Check('service', name);
  if (service === undefined) return [];
  if (service.kind === 'serves') return [check.ok('follows the cluster, and has caught up')];
  if (service.kind === 'unknown') {
    return [
      check.found(
        'warning',
        service.reason,
        'Run the command where the client URL of the member leads to it.',
      ),
    ];
  }
  const advice =
    'Stop no other member, and correct the other findings first. If it has just started, run the command again soon. Otherwise read its log and that of the leader.';
  return [check.found('failure', `is out of service: it ${service.reason}`, advice)];
}

function showPriority(name: string, { leaderPriority = 0 }: MemberDiagnosis): readonly Finding[] {
  if (leaderPriority === 0) return [];
  const effect = leaderPriority > 0 ? 'preferred as the leader' : 'avoids leading';
  return [new Check('priority', name).ok(`${leaderPriority}: ${effect}`)];
}

function checkProgress(
  name: string,
  { appliedIndex, commitIndex }: MemberStatus,
  committed: number,
): Finding {
  const own = levelOf(commitIndex - appliedIndex, limits.appliedBehind);
  const severity = own === 'ok' ? levelOf(committed - appliedIndex, doctorLimits.lagEntries) : own;
  const text = `applied ${appliedIndex} of ${Math.max(commitIndex, committed)} committed entries`;
  const advice = 'The member is catching up, or its host is too slow: run the command again soon.';
  return new Check('progress', name).found(severity, text, advice);
}

function checkFlush(name: string, { flushMs, problem }: MemberDiagnosis['disk']): readonly Finding[] {
  if (problem !== null) return [];
  const median = flushMs.toSorted((a, b) => a - b)[Math.floor(flushMs.length / 2)] ?? 0;
  const text = `a flush takes ${median.toFixed(1)} ms, at most ${Math.max(...flushMs).toFixed(1)} ms`;
  const advice = 'Every write waits for a flush: use a faster local disk that no other program uses.';
  return [new Check('flush', name).found(levelOf(median, doctorLimits.flushMs), text, advice)];
}

function checkPeers(
  member: ExaminedMember,
  { peers }: MemberDiagnosis,
  nameOf: (id: bigint) => string,
  { members, hasSecret }: Surroundings,
): readonly Finding[] {
  const { name } = member;
  const unreached = peers.filter(({ problem }) => problem !== null);
  if (unreached.length > 0) {
    return unreached.map(({ memberId, problem }) => {
      const text = `does not reach ${nameOf(memberId)}: ${problem}`;
      const peer = members.find((each) => each.member.id === memberId);
      const advice =
        (peer && adviceForOtherTimeline(peer, members)) ??
        adviceForPeer(member, peer, {
          name: nameOf(memberId),
          problem: problem ?? '',
          hasSecret,
        });
      return new Check('peers', name).found('failure', text, advice);
    });
  }
  const slowest = Math.max(0, ...peers.map(({ roundTripMs }) => roundTripMs));
  const text = peers.length === 0 ? 'no other members' : `reaches all, within ${slowest.toFixed(1)} ms`;
  return [new Check('peers', name).ok(text)];
}

function checkClock(name: string, { peers }: MemberDiagnosis, nameOf: (id: bigint) => string): Finding {
  const reached = peers.filter(({ problem }) => problem === null);
  const furthest = reached.toSorted((a, b) => Math.abs(b.clockOffsetMs) - Math.abs(a.clockOffsetMs))[0];
  if (furthest === undefined) return new Check('clock', name).ok('no other clock to compare with');
  const offset = Math.max(0, Math.abs(furthest.clockOffsetMs) - furthest.roundTripMs / 2);
  const severity = levelOf(offset, doctorLimits.clockOffsetMs);
  const text = `at most ${offset.toFixed(0)} ms from the other clocks`;
  if (severity === 'ok') return new Check('clock', name).ok(text);
  const differs = `${offset.toFixed(0)} ms from the clock of ${nameOf(furthest.memberId)}`;
  const advice = 'Synchronize the clocks of the hosts with NTP, so that the times in logs can be compared.';
  return new Check('clock', name).found(severity, differs, advice);
}
