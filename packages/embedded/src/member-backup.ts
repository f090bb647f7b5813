import { existsSync } from 'node:fs';
import { BackupError, BucketError } from '@quorate/backup';
import { fileWarnings, limitWarnings } from '@quorate/backup/files';
import { bumpRevisionMax, type ReplayObserver } from '@quorate/backup/reader';
import { openSource, type Source } from '@quorate/backup/source';
import { describeArgument, OptionNames } from '@quorate/client';
import { EngineError, SnapshotError } from '@quorate/kv';
import { advice, type Wording } from '@quorate/text';
import { ServerError } from '@quorate/server';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import { describeRevocation, type RestoredBackup, restore } from '@quorate/server/restore';
import { StorageError } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { checkOptions } from './check-options.ts';
import { configure } from './member-configuration.ts';
import type { OpenMemberOptions, RestoreOptions } from './member-options.ts';
import { OptionWords } from './option-words.ts';

const names = new OptionNames<RestoreOptions>(
  { file: true, bumpRevision: true, wait: true },
  { spellings: { file: ['path', 'from', 'backup', 'snapshot'], bumpRevision: ['bump', 'revision'] } },
);

/** Does the work of `restoreMember`. */
export async function restoreDirectory(
  member: OpenMemberOptions,
  backup: RestoreOptions,
  surplus?: unknown,
): Promise<void> {
  const options = checkOptions('restoreMember', member);
  const message = names.findProblem('restoreMember', backup, surplus) ?? valueProblem(backup);
  if (message !== null) throw new ConfigurationError([{ source: null, message }]);
  const configuration = configure(options, { isForRestore: true });
  try {
    const { file: path } = backup;
    await using source = await openSource({ fileSystem: new NodeFileSystem(), path }, observerFor(options));
    const warn = warnerFor(options);
    const { etcd } = await restoreSource(source, configuration, options, backup);
    for (const warning of etcd === undefined ? [] : [...fileWarnings(etcd), ...limitWarnings(etcd)])
      warn(advice`${path}: ${warning}`);
  } catch (error) {
    throw new OptionWords(options.settings ?? {}).error(toServerError(error));
  }
}

/** Restores, and tells the program in warnings what it has not asked for. */
export async function restoreSource(
  source: Source,
  configuration: ServerConfiguration,
  options: OpenMemberOptions,
  { bumpRevision, wait }: Omit<RestoreOptions, 'file'>,
): Promise<RestoredBackup> {
  const warn = warnerFor(options);
  const waiting = { wait, onWaiting: warn, signal: options.signal };
  const restored = await restore(source, configuration, { bumpRevision, warn, ...waiting });
  if (bumpRevision === undefined) warn(describeDefaultBump(restored));
  if (restored.revoked.leases > 0) warn(describeRevocation(restored.revoked).trimStart());
  return restored;
}

/** What a restore says if the program has not chosen its bump. */
function describeDefaultBump({ bumpRevision }: RestoredBackup): string {
  return `the restore raised the revision by ${bumpRevision}, so that no fencing token is reused. That has compacted the history. If no write was lost, bumpRevision: 0 keeps revisions and history`;
}

export function warnerFor({ settings = {} }: OpenMemberOptions): (message: Wording) => void {
  return (message) => process.emitWarning(new OptionWords(settings).text(message), 'QuorateWarning');
}

export function observerFor(options: OpenMemberOptions): ReplayObserver {
  return { progress: () => options.signal?.throwIfAborted(), warn: warnerFor(options) };
}

function valueProblem(backup: Partial<RestoreOptions> | undefined): string | null {
  if (/^(?:s3|file):\/\//.test(String(backup?.file))) return 'restoreMemberAt restores from a URL';
  if (typeof backup?.file !== 'string')
    return "restoreMember needs a second argument such as { file: 'backup.snapshot' }";
  if (!existsSync(backup.file)) return `there is no backup ${backup.file}`;
  return bumpProblem(backup);
}

/** The message for a `bumpRevision` or a `wait` that is not valid, or null. */
export function bumpProblem({ bumpRevision = 0, wait = true }: Omit<RestoreOptions, 'file'>): string | null {
  if (typeof wait !== 'boolean') return `wait must be true or false, got ${describeArgument(wait)}`;
  if (Number.isSafeInteger(bumpRevision) && bumpRevision >= 0 && bumpRevision <= bumpRevisionMax) return null;
  return `bumpRevision must be a non-negative integer of at most ${bumpRevisionMax}, got ${describeArgument(bumpRevision)}`;
}

export function toServerError(error: unknown): unknown {
  if (error instanceof StorageError) return new ServerError(error.code, error.message, error);
  if (error instanceof BackupError || error instanceof BucketError || error instanceof EngineError)
    return new ServerError('unusable-backup', error.message, error);
  return error instanceof SnapshotError ? new ServerError('damaged', error.message, error) : error;
}
