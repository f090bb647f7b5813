import type { EmbeddedMember } from './embedded-member.ts';
import type { OpenMemberOptions, RestoredMoment, RestoreOptions, WantedMoment } from './member-options.ts';

// These functions import the server lazily, because loading it takes time and a program may never call them.

/**
 * Opens a member of a replicated store inside this process, with any data that earlier runs left in its directory.
 * Several members can run in one process, each with its own directory.
 *
 * Resolves when the member is running, even if it knows no leader yet. Requests to the member wait until there is a
 * leader, and so does `ready`.
 *
 * Rejects with a `ConfigurationError` or a `ServerError`, whose message says what to do. Nothing stays open after a
 * rejection.
 */
export async function openMember(options: OpenMemberOptions): Promise<EmbeddedMember> {
  const surplus: unknown = arguments[1];
  const { startMember } = await import('./start-member.ts');
  return startMember(options, surplus);
}

/**
 * Restores a backup into a member's `dataDir`, to start a new cluster. The directory must be missing or empty, or hold
 * only an unfinished restore.
 *
 * Restore one member, and open it with the same `member` options. Then open the other members with an empty `dataDir`:
 * they get the data from the restored member. Alternatively, restore the same file for every member, with the same
 * `members` and `bumpRevision`.
 *
 * Rejects with a `ConfigurationError` or a `ServerError`, and then leaves the directory as it was.
 */
export async function restoreMember(member: OpenMemberOptions, backup: RestoreOptions): Promise<void> {
  const surplus: unknown = arguments[2];
  const { restoreDirectory } = await import('./member-backup.ts');
  await restoreDirectory(member, backup, surplus);
}

/**
 * Like `restoreMember`, but restores a point in time from a continuous backup. The result's `sameMoment` identifies
 * that point. To restore another member to the same point, call this function again and pass `sameMoment` as `backup`.
 *
 * The restored state is built in the system's temporary directory. Warnings go to `process.emitWarning`.
 */
export async function restoreMemberAt(
  member: OpenMemberOptions,
  backup: WantedMoment,
): Promise<RestoredMoment> {
  const surplus: unknown = arguments[2];
  const { restoreFromUrl } = await import('./restore-from-url.ts');
  return restoreFromUrl(member, backup, surplus);
}
