import type { Finding } from '@quorate/admin/findings';
import { alarmAdvice, type Level } from '@quorate/text/findings';
import type { ClusterReport } from '../../api/cluster-report.ts';
import { hasStarted, isAnswering, leaderOf, lonelyReporterOf, shownNameOf } from './quorum.ts';

/** How the cluster is, in a sentence. */
export type Health = { readonly level: Level; readonly sentence: string; readonly explanation: string };

/** The most serious first. */
const alarmHeadlines = [
  ['STALE', 'The cluster lacks acknowledged writes, and serves nothing.'],
  ['CORRUPT', 'The data of a member is damaged. It serves nothing until it is repaired.'],
  ['NOSPACE', 'The cluster has no space left. It refuses writes that need space.'],
] as const;

/** Sums up the findings. It judges nothing: its level is that of the worst finding. */
export function healthOf(report: ClusterReport, findings: readonly Finding[]): Health {
  const { members } = report;
  const isSingle = members.length === 1;
  const subject = isSingle ? 'The store' : 'The cluster';
  const level = worstOf(findings);
  const explanation = isSingle ? '' : findings.flatMap((each) => goodNewsOf(each) ?? []).join(' ');
  const said = (sentence: string): Health => ({ level, sentence, explanation });
  if (findings.some(({ check, severity }) => check === 'quorum' && severity === 'failure')) {
    const lonely = lonelyReporterOf(report);
    return said(`${subject} cannot write${lonely === null ? '' : `, or ${lonely} is cut off from it`}.`);
  }
  if (leaderOf(report) === null) return said(isSingle ? 'The store is starting.' : 'No member leads.');
  const alarm = alarmHeadlines.find(([type]) => members.some(({ alarms }) => alarms.includes(type)));
  if (alarm !== undefined) return said(alarm[1]);
  const works = `${subject} ${isSingle ? 'is running' : 'works'}`;
  if (level === 'ok') return said(isSingle ? `${works}.` : 'The cluster is healthy.');
  const silent = members.filter((member) => hasStarted(member) && !isAnswering(member)).map(shownNameOf);
  if (silent.length > 0)
    return said(`${works}, but ${silent.join(', ')} ${silent.length === 1 ? 'does' : 'do'} not answer.`);
  const isPast = findings.every((each) => each.severity === 'ok' || isPastLoss(report, each));
  return said(isPast ? `${subject} and its backup work.` : `${works}, but needs attention.`);
}

/** The checks whose findings are shown even if they are ok. The page has the term elsewhere. */
function goodNewsOf({ check, severity, text }: Finding): string | null {
  if (severity !== 'ok') return null;
  if (check === 'leader') return `${text.replace(/ in term \d+$/, '')}.`;
  return check === 'quorum' || check === 'backup' ? `${text.charAt(0).toUpperCase()}${text.slice(1)}.` : null;
}

/** The findings that need attention, the most urgent first. Each problem is there once, with all members that have it. */
export function remarksOn({ members }: ClusterReport, findings: readonly Finding[]): readonly Finding[] {
  const isFull = members.some(({ alarms }) => alarms.includes('NOSPACE'));
  // Each alarm has a notice of its own, with the advice and the figures.
  const noticed = Object.values(alarmAdvice);
  const open = findings
    .filter(({ advice }) => advice !== null && !noticed.includes(advice))
    .filter(({ check }) => !isFull || check !== 'quota')
    .toSorted((one, other) => Number(other.severity === 'failure') - Number(one.severity === 'failure'));
  // A rule, a member's listing and its log may all quote one error of the backup.
  const errors = members.flatMap(({ state }) => state?.backup?.problem ?? []);
  const problemOf = ({ text }: Finding): string => errors.find((error) => text.includes(error)) ?? text;
  return open
    .filter((finding) => open.find((each) => problemOf(each) === problemOf(finding)) === finding)
    .map((finding) => {
      const names = open.flatMap(({ text, member }) => (text === finding.text ? (member ?? []) : []));
      return { ...finding, member: names.join(', ') || null };
    });
}

/** The name of the check in `quorate doctor`, and the members. */
export function labelOf({ check, member }: Finding): string {
  return member === null ? check : `${check} (${member})`;
}

/** Whether the finding says only that the backup has lost earlier moments. */
export function isPastLoss({ members }: ClusterReport, { text }: Finding): boolean {
  return members.some(({ state }) => state?.backupLoss === text);
}

export function worstOf(findings: readonly Finding[]): Level {
  if (findings.some(({ severity }) => severity === 'failure')) return 'failure';
  return findings.some(({ severity }) => severity === 'warning') ? 'warning' : 'ok';
}
