import type { MemberDiagnosis, MemberStatus } from '@quorate/client';
import { levelOf, limits, notJoinedReason } from '@quorate/text/findings';
import { formatBytes } from '../format/units.ts';
import {
  Check,
  doctorLimits,
  type ExaminedMember,
  type Finding,
  runsUnasked,
  type Surroundings,
} from './examination.ts';
import { adviceByPeers, adviceForOtherTimeline, adviceForPeer, adviceForRunning } from './silence-advice.ts';

/** Checks one member. `nameOf` returns the name of any member. `committed` is an index that it should have applied. */
export function checkMember(
  member: ExaminedMember,
  nameOf: (id: bigint) => string,
  committed = 0,
  surroundings: Surroundings = { members: [], hasSecret: false },
): readonly Finding[] {
  const { name, status, diagnosis, problem, endpoint } = member;
  if (runsUnasked(member, surroundings.members)) {
    const text =
      'answers the other members. It has no client URL: to examine it, run the command on its host';
    return [new Check('reachable', name).ok(text), ...checkService(member)];
  }
  if (status === null) return [checkSilent(member, surroundings)];
  const findings = [
    new Check('reachable', name).ok(`answers at ${endpoint}`),
    ...checkService(member),
    checkSpace(name, status),
    checkProgress(name, status, committed),
  ];
  if (diagnosis === null) {
    const text = `could not be examined: ${problem ?? 'no answer'}`;
    const advice = 'Run the command again, or upgrade the member.';
    return [...findings, new Check('diagnosis', name).found('warning', text, advice)];
  }
  return [
    ...findings,
    ...checkDisk(name, diagnosis.disk),
    ...checkPeers(member, diagnosis, nameOf, surroundings),
    checkClock(name, diagnosis, nameOf),
    ...checkPlaintext(name, diagnosis),
    ...showPriority(name, diagnosis),
    ...(diagnosis.concerns ?? []).map(({ check, isFailure, text, advice }) =>
      // A line of the log may quote a caller, who must not control the terminal.
      new Check(check, name).found(
        isFailure ? 'failure' : 'warning',
        text.replaceAll(/\p{Cc}/gu, ' '),
        advice,
      ),
    ),
  ];
}

function checkSilent(member: ExaminedMember, { members, hasSecret }: Surroundings): Finding {
  const { name, endpoint, problem } = member;
  const waiting = notJoinedReason(problem ?? '');
  const where = endpoint === null ? '' : ` at ${endpoint}`;
  const text = waiting === null ? `does not answer${where}: ${problem}` : `waits to join${where}: ${waiting}`;
  const replace = hasSecret
    ? 'If its data is lost, start it as usual: it joins again by itself. If its host is lost, use "quorate member remove", and start a new one with the secret.'
    : 'If it is lost for good, use "quorate member remove" and then "quorate member add".';
  const advice =
    adviceForRunning(member, hasSecret) ??
    adviceForOtherTimeline(member, members) ??
    adviceByPeers(member, members) ??
    `Start the member and read its log. ${replace}`;
  return new Check('reachable', name).found('failure', text, advice);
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

function checkPlaintext(name: string, { plaintextUrls }: MemberDiagnosis): readonly Finding[] {
  if (plaintextUrls.length === 0) return [];
  const text = `no TLS at ${plaintextUrls.join(', ')}: anyone on the network can read and change everything`;
  const advice =
    'Make certificates with "quorate certs create" and use https:// URLs, unless you trust the network completely.';
  return [new Check('tls', name).found('warning', text, advice)];
}

function checkSpace(name: string, { databaseInUseBytes, quotaBytes }: MemberStatus): Finding {
  if (quotaBytes === 0)
    return new Check('quota', name).ok(`${formatBytes(databaseInUseBytes)} in use, no quota`);
  const text = `${formatBytes(databaseInUseBytes)} of ${formatBytes(quotaBytes)} in use`;
  const severity = levelOf(databaseInUseBytes / quotaBytes, limits.quotaUsed);

  const advice =
    'Delete keys and compact, or raise --quota-backend-bytes, before the cluster refuses writes that need space.';
  return new Check('quota', name).found(severity, text, advice);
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

function checkDisk(name: string, disk: MemberDiagnosis['disk']): readonly Finding[] {
  const { dataDirectory, freeBytes, totalBytes, flushMs, problem } = disk;
  if (problem !== null) {
    const advice = `Check the volume of ${dataDirectory} and access to it, on the host of ${name}. If the disk is lost, replace the member.`;
    return [new Check('disk', name).found('failure', problem, advice)];
  }
  const median = flushMs.toSorted((a, b) => a - b)[Math.floor(flushMs.length / 2)] ?? 0;
  const slowest = Math.max(...flushMs);
  const flushText = `a flush takes ${median.toFixed(1)} ms, at most ${slowest.toFixed(1)} ms`;
  const flush = levelOf(median, doctorLimits.flushMs);
  const roomText =
    totalBytes === 0
      ? 'the file system reports no size'
      : `${formatBytes(freeBytes)} of ${formatBytes(totalBytes)} free`;
  const room = totalBytes === 0 ? 'ok' : levelOf(1 - freeBytes / totalBytes, limits.diskUsed);
  const flushAdvice = 'Every write waits for a flush: use a faster local disk that no other program uses.';
  const roomAdvice = `Free space on the disk of ${dataDirectory}: a member stops when its disk is full.`;
  return [
    new Check('flush', name).found(flush, flushText, flushAdvice),
    new Check('disk', name).found(room, roomText, roomAdvice),
  ];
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
