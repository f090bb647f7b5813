import { type Level, levelOf, limits } from '@quorate/text/findings';
import type { ClusterReport, MemberState } from '../../api/cluster-report.ts';
import { shownName } from '../../components/shown-name.ts';
import { counted, formatBytes, formatSpan } from '../../components/units.ts';
import { endOf, type Job } from '../live/jobs/job-api.ts';
import { type Health, healthOf, linesOnBackup, percent, type Remark, worstOf } from './health.ts';

/** The answer to one question of a store's owner. The level is null if there is nothing to judge. */
export type Answer = {
  readonly level: Level | null;
  readonly headline: string;
  readonly details: readonly string[];
  /** What the banner says about it. */
  readonly remarks?: readonly Remark[];
};

const failedShownMax = 3;
const errorMaxLength = 200;

/** Whether a store with one member runs. Its level is that of the most urgent remark. */
export function singleHealthOf(report: ClusterReport, remarks: readonly Remark[]): Health {
  const [member] = report.members;
  if ((member?.state?.diskHungMs ?? 0) > 0)
    return { level: 'failure', sentence: 'The store cannot write.', explanation: '' };
  if (member?.state?.leader === null)
    return { level: 'warning', sentence: 'The store is starting.', explanation: 'Writes wait until then.' };
  if (member?.alarms.length !== 0) return healthOf(report);
  const level = worstOf(remarks.map((remark) => remark.level));
  const sentence = level === 'ok' ? 'The store is running.' : 'The store is running, but needs attention.';
  return { level, sentence, explanation: '' };
}

export function backupAnswer(report: ClusterReport, state: MemberState, nowMs: number): Answer {
  const { backup } = state;
  if (backup === null) return withoutContinuousBackup(state);
  const remarks = linesOnBackup(report).flatMap(({ level, ...line }) =>
    level === 'ok' ? [] : [{ level, ...line }],
  );
  const level = worstOf(remarks.map((remark) => remark.level));
  const { url, ageMs, newest, problem } = backup;
  const details =
    newest === null
      ? [url]
      : [`Its newest change is ${formatSpan(Math.max(0, nowMs - newest.timeMs))} old.`, url];
  const answer = { level, details, remarks };
  if (problem !== null) return { ...answer, headline: 'Failing' };
  if (newest === null) return { ...answer, headline: 'Starting' };
  if (state.backupLoss !== undefined) return { ...answer, headline: 'Earlier moments lost' };
  if (level !== 'ok') return { ...answer, headline: `${formatSpan(ageMs)} behind` };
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
  const text = `No ${isKnown ? '' : 'continuous '}backup is configured.`;
  const advice = 'Set backupUrl in openMember, or --backup-url on a server.';
  return {
    level: 'warning',
    headline: isKnown ? 'None' : 'Not continuous',
    details: [
      isKnown
        ? 'The member saves no copy of its data.'
        : 'Only administrators see whether snapshots are saved.',
    ],
    remarks: [{ level: 'warning', text, advice }],
  };
}

/** `remarksOn` has the remarks on quota and disk. */
export function spaceAnswer(state: MemberState, alarms: readonly string[]): Answer {
  const { sizeBytes, sizeInUseBytes, sizeMaxBytes, diskFreeBytes, diskTotalBytes } = state;
  const used = sizeMaxBytes === 0 ? 0 : sizeInUseBytes / sizeMaxBytes;
  const diskUsed = diskTotalBytes === 0 ? 0 : 1 - diskFreeBytes / diskTotalBytes;
  const quota = sizeMaxBytes === 0 ? '' : ` of ${formatBytes(sizeMaxBytes)}`;
  const data = `${formatBytes(sizeInUseBytes)}${quota} in use, ${formatBytes(sizeBytes)} on disk.`;
  const disk = `The disk has ${formatBytes(diskFreeBytes)} of ${formatBytes(diskTotalBytes)} free.`;
  return {
    level: alarms.includes('NOSPACE')
      ? 'failure'
      : worstOf([levelOf(used, limits.quotaUsed), levelOf(diskUsed, limits.diskUsed)]),
    headline: sizeMaxBytes === 0 ? 'No quota' : `${percent(used)} full`,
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
  const text = `The latest run of ${counted(failed.length, 'scheduled job')} failed.`;
  return {
    level: 'warning',
    headline: `${failed.length} of ${jobs.length} failed`,
    details: [
      ...failed.slice(0, failedShownMax).map(failureOf),
      ...(more > 0 ? [`${more} more.`] : []),
      ...doubts,
    ],
    remarks: [{ level: 'warning', text, advice: '' }],
  };
}

function failureOf({ namespace, name, latestRun }: Job): string {
  const error = typeof latestRun?.error === 'string' ? latestRun.error : 'the run did not finish';
  const shown = error.length > errorMaxLength ? `${error.slice(0, errorMaxLength)}…` : error;
  return `${shownName(namespace + name)}: ${shown}`;
}
