import { existsSync } from 'node:fs';
import { BackupError, BucketError } from '@quorate/backup/internal';
import { fileWarnings, limitWarnings } from '@quorate/backup/internal/files';
import type { ReplayObserver } from '@quorate/backup/internal/reader';
import { openSource } from '@quorate/backup/internal/source';
import { describeArgument, OptionNames } from '@quorate/client/internal';
import { EngineError, SnapshotError } from '@quorate/kv';
import { advice, type Wording } from '@quorate/protocol/internal';
import { ServerError } from '@quorate/server';
import { ConfigurationError } from '@quorate/server/configuration';
import { restore } from '@quorate/server/internal/restore';
import { StorageError } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { checkOptions } from './check-options.ts';
import { configure } from './member-configuration.ts';
import type { OpenMemberOptions, RestoreOptions } from './member-options.ts';
import { OptionWords } from './option-words.ts';

const names = new OptionNames<RestoreOptions>(
  { file: true, bumpRevision: true },
  { spellings: { file: ['path', 'from', 'backup', 'snapshot'], bumpRevision: ['bump', 'revision'] } },
);

/** Does the work of `restoreMember`. */
export async function restoreDirectory(member: OpenMemberOptions, backup: RestoreOptions): Promise<void> {
  const options = checkOptions('restoreMember', member);
  const message = names.findProblem('restoreMember', backup) ?? valueProblem(backup);
  if (message !== null) throw new ConfigurationError([{ source: null, message }]);
  const configuration = configure(options);
  try {
    const { file: path, bumpRevision = 0 } = backup;
    await using source = await openSource({ fileSystem: new NodeFileSystem(), path }, observerFor(options));
    const warn = warnerFor(options);
    const { etcd, revision } = await restore(source, configuration, { bumpRevision, warn });
    if (etcd === undefined) {
      warn(
        `if the old cluster or an earlier restore went beyond revision ${revision}, restore with a larger bumpRevision, or fencing tokens are reused`,
      );
    }
    for (const warning of etcd === undefined ? [] : [...fileWarnings(etcd), ...limitWarnings(etcd)])
      warn(advice`${path}: ${warning}`);
  } catch (error) {
    throw new OptionWords(options.settings ?? {}).error(toServerError(error));
  }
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
  const { bumpRevision = 0 } = backup;
  if (Number.isSafeInteger(bumpRevision) && bumpRevision >= 0) return null;
  return `bumpRevision must be a non-negative integer, got ${describeArgument(bumpRevision)}`;
}

export function toServerError(error: unknown): unknown {
  if (error instanceof StorageError) return new ServerError(error.code, error.message, error);
  if (error instanceof BackupError || error instanceof BucketError || error instanceof EngineError)
    return new ServerError('unusable-backup', error.message, error);
  return error instanceof SnapshotError ? new ServerError('damaged', error.message, error) : error;
}
