import { advice, flags, setting, type Wording } from '@quorate/text';
import type { StoredIdentity } from '@quorate/storage';
import { sourcesOf } from '../../sources-of.ts';
import { type BackupOption, describeBackup } from './own-backup.ts';
import type { SearchFacts } from './start-facts.ts';

// The rules for a data directory that was created without a backup. A process without the backup's options cannot see
// that a lost directory had a backup, and bootstraps an empty cluster. So the identity file lists the backup options
// that the bootstrap lacked (`createdWithout`), and the first start with such an option makes up for the search.
//
// A member that has joined has no such list, because it does not know how its cluster began. Nor has a directory that
// was restored, or that a release before 2.0.0 has created.

const backupOptions: readonly BackupOption[] = ['backup-url', 'backup-dir'];

/** The time in the name of a snapshot file is rounded down to whole seconds. */
const roundingMs = 1_000;

/** What a bootstrap at `wallMs` adds to the identity. `given` lists the backup options of the member. */
export function createdWithout(
  given: readonly BackupOption[],
  startsEmpty: boolean,
  wallMs: number,
): Pick<StoredIdentity, 'createdWithout'> {
  const options = backupOptions.filter((option) => !given.includes(option));
  return startsEmpty || options.length === 0
    ? {}
    : { createdWithout: { options, wallMs: Math.floor(wallMs) } };
}

/** Whether a start with this backup option must search it. A recovered cluster has another id, and never searches. */
export function mustSearch(identity: StoredIdentity, option: BackupOption): boolean {
  return sourcesOf(identity) === null && identity.createdWithout?.options.includes(option) === true;
}

/** The identity after a start with these backup options. */
export function afterSearch(identity: StoredIdentity, searched: readonly BackupOption[]): StoredIdentity {
  const { createdWithout: before, ...rest } = identity;
  const options = before?.options.filter((option) => !searched.some((each) => each === option)) ?? [];
  return before === undefined || options.length === 0
    ? rest
    : { ...rest, createdWithout: { ...before, options } };
}

/**
 * The time before which a backup must have begun in order to count as an older history. Peers that got the option
 * earlier may have backed up this cluster already. A directory with a history id recognizes their backups by that id,
 * so every other backup until `nowMs` counts. A directory without the id can only go by the time of its creation.
 */
export function olderThanMs({ history, createdWithout: created }: StoredIdentity, nowMs: number): number {
  return (history === undefined && created !== undefined ? created.wallMs : nowMs) + roundingMs;
}

/** The message with which the member refuses to start, or null if no search has found an older history. */
export function olderHistoryRefusal(dataDir: string, searches: readonly SearchFacts[]): Wording | null {
  for (const { option, answer } of searches) {
    if (answer === null || answer === 'no-backup') continue;
    const rotation =
      option === 'backup-dir' ? '. New snapshots then replace the older ones, so copy those first' : '';
    return advice`${dataDir} was created without ${setting(option)}, and lacks the data of an older history: ${describeBackup(answer)}. Probably the directory was lost, and a process without that option created it again. To get the older data back, which gives up the data in this directory, move the directories of all members away and restore one member: ${answer.restoreStep}. Two ways keep the data in this directory, and do not bring the older data back: choose another ${setting(option)}, or back up beside the older history by starting each member once with ${flags({ 'start-empty': true })}${rotation}`;
  }
  return null;
}
