import { randomInt } from 'node:crypto';
import { OptionNames } from '@quorate/client/internal';
import { SnapshotError } from '@quorate/kv';
import { restoreBackup, ServerError } from '@quorate/server';
import { ConfigurationError } from '@quorate/server/configuration';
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
    await restoreBackup({
      fileSystem: new NodeFileSystem(),
      file: backup.file,
      configuration,
      random: { integer: (bound) => randomInt(bound) },
      bumpRevision: backup.bumpRevision ?? 0,
      progress: () => undefined,
    });
  } catch (error) {
    if (!(error instanceof StorageError || error instanceof SnapshotError)) throw error;
    const code = error instanceof StorageError ? error.code : 'damaged';
    throw new OptionWords(options.settings ?? {}).error(new ServerError(code, error.message, error));
  }
}

function valueProblem(backup: Partial<RestoreOptions> | undefined): string | null {
  if (typeof backup?.file !== 'string')
    return "restoreMember needs a second argument such as { file: 'backup.snapshot' }";
  const { bumpRevision = 0 } = backup;
  if (Number.isSafeInteger(bumpRevision) && bumpRevision >= 0) return null;
  return `bumpRevision must be a whole number from 0 on, got ${bumpRevision}`;
}
