import type { BackupState, diagnostics } from '@quorate/protocol';
import type { ChainCheck } from '@quorate/replica';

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

type Verdict = {
  readonly backup: BackupState | undefined;
  readonly concerns: readonly diagnostics.Concern[];
};

/**
 * Corrects the member's remembered backup state with the bucket's listing, so that the member does not report data as
 * restorable that is gone.
 */
export function backupVerdict(backup: BackupState | undefined, { check, problem }: Listing): Verdict {
  const concern = (isFailure: boolean, text: string, advice: string) => [
    { check: 'backup', isFailure, text, advice },
  ];
  if (problem !== undefined) {
    const text = `cannot list the backup: ${problem}`;
    return {
      backup: backup?.isWriter === true && backup.problem === '' ? { ...backup, problem: text } : backup,
      concerns: concern(false, text, 'Fix the cause: this member writes the backup when it leads.'),
    };
  }
  if (backup === undefined || !check) return { backup, concerns: [] };
  const cause = 'Find what removes or changes objects there, such as a lifecycle rule or a cleaning job.';
  if (check.kind === 'broken') {
    return {
      backup: { ...backup, oldest: undefined, newest: undefined, problem: backup.problem || check.problem },
      concerns: concern(
        true,
        `the latest state cannot be restored from ${backup.url}: ${check.problem}`,
        `The leader makes up for missing objects by itself: run the command again soon. ${cause}`,
      ),
    };
  }
  const { revision, wallMs: timeMs } = check.start;
  return {
    backup: { ...backup, oldest: backup.oldest && { revision, timeMs } },
    concerns:
      check.gap === null
        ? []
        : concern(
            false,
            `some moments before revision ${revision} cannot be restored from ${backup.url}: ${check.gap}`,
            `${cause} "quorate backup list" shows what is left.`,
          ),
  };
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
