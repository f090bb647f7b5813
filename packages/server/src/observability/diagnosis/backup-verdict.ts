import type { BackupState, diagnostics } from '@quorate/protocol';
import type { ChainCheck } from '@quorate/replica';
import { formatDate } from '@quorate/text';

/** The result of a member's listing of its bucket. */
export type Listing = {
  readonly chain?: string;
  /** Null unless the member writes the backup. */
  readonly check?: ChainCheck | null;
  /** The folders of the chains in clear that lie beside an encrypted one. */
  readonly exposed?: readonly string[];
  /** Why the bucket could not be listed. */
  readonly problem?: string;
};

export type Verdict = {
  readonly backup: BackupState | undefined;
  /** The text of the concern about lost moments, which every user may see. */
  readonly backupLoss?: string;
  readonly concerns: readonly diagnostics.Concern[];
};

const cause = 'Find what removes or changes objects there, such as a lifecycle rule or a cleaning job.';

/**
 * Corrects the member's remembered backup state with the bucket's listing, so that the member does not report data as
 * restorable that is gone. `firstRevision` is the oldest revision that the backup held when this member first knew it.
 */
export function backupVerdict(
  remembered: BackupState | undefined,
  { check, problem }: Listing,
  nowMs: number,
  firstRevision = Infinity,
): Verdict {
  const concern = (isFailure: boolean, text: string, advice: string) => [
    { check: 'backup', isFailure, text, advice },
  ];
  if (problem !== undefined) {
    const text = `cannot list the backup: ${problem}`;
    const isNew = remembered?.isWriter === true && remembered.problem === '';
    return {
      backup: isNew ? { ...remembered, problem: text } : remembered,
      concerns: concern(false, text, 'Fix the cause: this member writes the backup when it leads.'),
    };
  }
  if (remembered?.isWriter !== true) return { backup: remembered, concerns: [] };
  const { url, retentionMs } = remembered;
  if (check?.kind === 'broken') {
    const text = `the latest state cannot be restored from ${url}: ${check.problem}`;
    const advice = `The leader makes up for missing objects by itself, usually within seconds. ${cause}`;
    const nothing = { oldest: undefined, newest: undefined, problem: remembered.problem || check.problem };
    return { backup: { ...remembered, ...nothing }, concerns: concern(true, text, advice) };
  }
  const start = check ? { revision: check.start.revision, timeMs: check.start.wallMs } : remembered.oldest;
  const backup = { ...remembered, oldest: remembered.oldest && start };
  if (start === undefined) return { backup, concerns: [] };
  // Retention keeps a snapshot from before its period, so only a loss moves the oldest moment into that period.
  const endMs = start.timeMs + retentionMs;
  if (!check?.gap && (start.revision <= firstRevision || endMs <= nowMs)) return { backup, concerns: [] };
  const backupLoss = `a past loss, which does not affect new writes: some moments before revision ${start.revision} can no longer be restored from ${url}${check?.gap ? ` (${check.gap})` : ''}. This warning ends by itself at about ${formatDate(endMs)}, when those moments leave the retention period`;
  const advice = `${cause} "quorate backup list" shows what is left.`;
  return { backup, backupLoss, concerns: concern(false, backupLoss, advice) };
}

const namedMax = 3;

/** Names the chains that let anybody read what the encrypted ones protect. */
export function exposureConcerns({ exposed = [] }: Listing): readonly diagnostics.Concern[] {
  if (exposed.length === 0) return [];
  const more = exposed.length > namedMax ? `, and ${exposed.length - namedMax} more` : '';
  return [
    {
      check: 'backup',
      isFailure: false,
      text: `the backup has data in clear beside an encrypted chain: ${exposed.slice(0, namedMax).join(', ')}${more}`,
      advice:
        'Whoever can read the backup needs no key for that data. Give every member the key, and delete these folders when you no longer need to restore from them.',
    },
  ];
}
