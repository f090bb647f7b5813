import { sizeText } from '@quorate/text';
import { levelOf, limits, notJoinedReason } from '@quorate/text/findings';
import type { ClusterFacts, MemberFacts } from './facts.ts';
import { Check, type Finding } from './finding.ts';

/** A rule in this list reaches both `quorate doctor` and the console. So does each concern of a member. */
const rules = [checkSilence, checkSpace, checkDisk, checkPlaintext, showConcerns];

/** Judges one member of the cluster. */
export function judgeMember(member: MemberFacts, cluster: ClusterFacts): readonly Finding[] {
  return rules.flatMap((rule) => rule(member, cluster) ?? []);
}

function checkSilence({ name, silence }: MemberFacts, { hasSecret }: ClusterFacts): Finding | null {
  if (silence === null) return null;
  const { problem, where, advice } = silence;
  const waiting = notJoinedReason(problem);
  const text = waiting === null ? `does not answer${where}: ${problem}` : `waits to join${where}: ${waiting}`;
  const replace = hasSecret
    ? 'If its data is lost, start it as usual: it joins again by itself. If its host is lost, use "quorate member remove", and start a new one with the secret.'
    : 'If it is lost for good, use "quorate member remove" and then "quorate member add".';
  const usual = `Start the member and read its log. ${replace}`;
  return new Check('reachable', name).found('failure', text, advice ?? usual);
}

function checkSpace({ name, databaseInUseBytes: usedBytes, quotaBytes = 0 }: MemberFacts): Finding | null {
  if (usedBytes === undefined) return null;
  const check = new Check('quota', name);
  if (quotaBytes === 0) return check.ok(`${sizeText(usedBytes)} in use, no quota`);
  const text = `${sizeText(usedBytes)} of ${sizeText(quotaBytes)} in use`;
  const advice =
    'Delete keys and compact, or raise --quota-backend-bytes, before the cluster refuses writes that need space.';
  return check.found(levelOf(usedBytes / quotaBytes, limits.quotaUsed), text, advice);
}

function checkDisk({ name, disk }: MemberFacts, { members }: ClusterFacts): Finding | null {
  if (disk === undefined) return null;
  const check = new Check('disk', name);
  const { dataDirectory, freeBytes, totalBytes, problem } = disk;
  if (problem !== null) {
    const remedy = members.length === 1 ? 'restore a backup' : 'replace the member';
    const advice = `Check the volume of ${dataDirectory} and access to it, on the host of ${name}. If the disk is lost, ${remedy}.`;
    return check.found('failure', problem, advice);
  }
  if (totalBytes === 0) return check.ok('the file system reports no size');
  const text = `${sizeText(freeBytes)} of ${sizeText(totalBytes)} free`;
  const advice = `Free space on the disk of ${dataDirectory}: a member stops when its disk is full.`;
  return check.found(levelOf(1 - freeBytes / totalBytes, limits.diskUsed), text, advice);
}

function checkPlaintext({ name, plaintextUrls = [] }: MemberFacts): Finding | null {
  if (plaintextUrls.length === 0) return null;
  const text = `no TLS at ${plaintextUrls.join(', ')}: anyone on the network can read and change everything`;
  const advice =
    'Make certificates with "quorate certs create" and use https:// URLs, unless you trust the network completely.';
  return new Check('tls', name).found('warning', text, advice);
}

function showConcerns({ name, concerns = [] }: MemberFacts): readonly Finding[] {
  // A line of the log may quote a caller, who must not control the terminal.
  return concerns.map(({ check, isFailure, text, advice }) =>
    new Check(check, name).found(isFailure ? 'failure' : 'warning', text.replace(/\p{Cc}/gu, ' '), advice),
  );
}
