import { Check, type Finding } from '@quorate/admin/findings';
import type { Level } from '@quorate/text/findings';
import type { MemberState } from '../../api/cluster-report.ts';
import { shownName } from '../../components/shown-name.ts';
import { counted, formatBytes, formatSpan } from '../../components/units.ts';
import { endOf, type Job } from '../live/jobs/job-api.ts';
import { isPastLoss, worstOf } from './health.ts';
import type { ClusterView } from './use-cluster.ts';

/** The answer to one question of a store's owner. The level is null if there is nothing to judge. */
export type Answer = {
  readonly level: Level | null;
  readonly headline: string;
  readonly details: readonly string[];
  /** What the banner says about it. */
  readonly remarks?: readonly Finding[];
};

const failedShownMax = 3;
const errorMaxLength = 200;

/** A single member is a choice, so its page does not warn that it is the only voter. */
export function withoutLoneVoter(findings: readonly Finding[]): readonly Finding[] {
  return findings.filter(({ check, severity }) => check !== 'quorum' || severity === 'failure');
}

export function backupAnswer({ report, findings, receivedMs }: ClusterView, state: MemberState): Answer {
  const { backup } = state;
  if (backup === null) return withoutContinuousBackup(state);
  const present = findings.filter((each) => each.check === 'backup' && !isPastLoss(report, each));
  const { url, ageMs, newest, problem } = backup;
  const details =
    newest === null
      ? [url]
      : [`Its newest change is ${formatSpan(Math.max(0, receivedMs - newest.timeMs))} old.`, url];
  const answer = { level: worstOf(present), details };
  if (problem !== null) return { ...answer, headline: 'Failing' };
  if (newest === null) return { ...answer, headline: 'Starting' };
  const isBehind = present.some(({ member, severity }) => member === null && severity !== 'ok');
  if (isBehind) return { ...answer, headline: `${formatSpan(ageMs)} behind` };
  return {
    ...answer,
    headline: ageMs === 0 && newest.revision >= state.revision ? 'Up to date' : 'On schedule',
  };
}

/** Only administrators get the settings, and so learn of snapshots in a `backup-dir`. */
function withoutContinuousBackup({ settings = [] }: MemberState): Answer {
  const folder = settings.find(({ name }) => name === 'backup-dir')?.argument;
  if (folder !== undefined && folder !== '') {
    const details = ['A restore loses the writes since the last one, whose age is not known here.', folder];
    return { level: null, headline: 'Snapshots only', details };
  }
  const isKnown = folder !== undefined;
  const text = `no ${isKnown ? '' : 'continuous '}backup is configured`;
  const advice = 'Set backupUrl in openMember, or --backup-url on a server.';
  return {
    level: 'warning',
    headline: isKnown ? 'None' : 'Not continuous',
    details: [
      isKnown
        ? 'The member saves no copy of its data.'
        : 'Only administrators see whether snapshots are saved.',
    ],
    remarks: [new Check('backup').found('warning', text, advice)],
  };
}

export function spaceAnswer(state: MemberState, findings: readonly Finding[]): Answer {
  const { sizeBytes, sizeInUseBytes, sizeMaxBytes, diskFreeBytes, diskTotalBytes } = state;
  const quota = sizeMaxBytes === 0 ? '' : ` of ${formatBytes(sizeMaxBytes)}`;
  const data = `${formatBytes(sizeInUseBytes)}${quota} in use, ${formatBytes(sizeBytes)} on disk.`;
  const disk = `The disk has ${formatBytes(diskFreeBytes)} of ${formatBytes(diskTotalBytes)} free.`;
  return {
    level: worstOf(
      findings.filter(({ check, text }) => check === 'quota' || check === 'disk' || text === 'NOSPACE'),
    ),
    headline: sizeMaxBytes === 0 ? 'No quota' : `${Math.floor((100 * sizeInUseBytes) / sizeMaxBytes)} % full`,
    details: diskTotalBytes === 0 ? [data] : [data, disk],
  };
}

/** `doubts` say why `jobs` may not be all jobs. */
export function jobsAnswer(jobs: readonly Job[], doubts: readonly string[]): Answer {
  const failed = jobs.filter((job) => endOf(job) === 'failed' || endOf(job) === 'abandoned');
  if (jobs.length === 0)
    return { level: null, headline: doubts.length === 0 ? 'None' : 'None found', details: doubts };
  if (failed.length === 0) {
    const details = [`The latest runs of ${counted(jobs.length, 'job')}.`, ...doubts];
    return { level: 'ok', headline: 'None failed', details };
  }
  const more = failed.length - failedShownMax;
  const text = `the latest run of ${counted(failed.length, 'scheduled job')} failed`;
  return {
    level: 'warning',
    headline: `${failed.length} of ${jobs.length} failed`,
    details: [
      ...failed.slice(0, failedShownMax).map(failureOf),
      ...(more > 0 ? [`${more} more.`] : []),
      ...doubts,
    ],
    remarks: [new Check('jobs').found('warning', text, '')],
  };
}

function failureOf({ namespace, name, latestRun }: Job): string {
  const error = typeof latestRun?.error === 'string' ? latestRun.error : 'the run did not finish';
  const shown = error.length > errorMaxLength ? `${error.slice(0, errorMaxLength)}…` : error;
  return `${shownName(namespace + name)}: ${shown}`;
}
