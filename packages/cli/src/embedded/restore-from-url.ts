import assert from 'node:assert/strict';
import { BackupError, BucketError } from '@quorate/backup/internal';
import { openBackupReader } from '@quorate/backup/internal/node';
import type { Target } from '@quorate/backup/internal/reader';
import { openSource } from '@quorate/backup/internal/source';
import { OptionNames } from '@quorate/client/internal';
import { EngineError } from '@quorate/kv';
import { ServerError } from '@quorate/server';
import { ConfigurationError } from '@quorate/server/configuration';
import { restore } from '@quorate/server/internal/restore';
import { checkOptions } from './check-options.ts';
import { observerFor, toServerError, warn } from './member-backup.ts';
import { configure } from './member-configuration.ts';
import type { BackupMoment, OpenMemberOptions, RestoredMoment } from './member-options.ts';

const names = new OptionNames<BackupMoment>(
  { url: true, at: true, revision: true, index: true, cluster: true, chain: true, bumpRevision: true },
  { spellings: { at: ['time'], bumpRevision: ['bump'] } },
);

/** Does the work of `restoreMemberAt`. */
export async function restoreFromUrl(
  member: OpenMemberOptions,
  backup: BackupMoment,
): Promise<RestoredMoment> {
  const options = checkOptions('restoreMemberAt', member);
  const message = names.findProblem('restoreMemberAt', backup) ?? valueProblem(backup);
  if (message !== null) throw new ConfigurationError([{ source: null, message }]);
  const url = String(backup.url);
  const configuration = configure({ ...options, settings: { ...options.settings, 'backup-url': url } });
  const { keyFile, bucket } = configuration.continuousBackup ?? {};
  const { cluster, chain, bumpRevision = 0 } = backup;
  try {
    const reader = await openBackupReader({
      url,
      keyFile: keyFile ?? undefined,
      bucket: { ...bucket, environment: process.env },
      clusterId: cluster === undefined ? undefined : BigInt(`0x${cluster}`),
      chain,
      signal: options.signal,
    });
    await using source = await openSource({ reader, target: targetOf(backup) }, observerFor(options));
    assert(source.kind === 'moment');
    const { moment } = source;
    const { revision } = await restore(source, configuration, { bumpRevision, warn });
    const place = moment.rest === null ? { index: moment.point.index } : { revision: moment.rest.revision };
    const sameMoment = { url, chain: moment.chain.chain, ...place, bumpRevision };
    return { revision, time: new Date(moment.point.wallMs), sameMoment };
  } catch (error) {
    if (error instanceof EngineError) throw new ServerError('unusable-backup', error.message, error);
    if (!(error instanceof BackupError || error instanceof BucketError)) throw toServerError(error);
    const text = error.message
      .replaceAll(/--chain (\S+) --index (\d+)/g, "{ chain: '$1', index: $2 }")
      .replaceAll(/--(chain|cluster)\b/g, 'the option $1');
    throw new ServerError('unusable-backup', text, error);
  }
}

function targetOf({ at, revision, index }: BackupMoment): Target {
  if (at !== undefined) return { kind: 'time', wallMs: at.getTime() };
  if (revision !== undefined) return { kind: 'revision', revision };
  return index === undefined ? { kind: 'newest' } : { kind: 'index', index };
}

function valueProblem({ at, revision, index, cluster, bumpRevision }: BackupMoment): string | null {
  if ([at, revision, index].filter((value) => value !== undefined).length > 1) {
    return 'give only one of at, revision and index';
  }
  if (at !== undefined && !(at instanceof Date && at.getTime() <= Date.now())) {
    return `at must be a Date in the past, got ${String(at)}`;
  }
  if (cluster !== undefined && !(typeof cluster === 'string' && /^[0-9a-f]{1,16}$/i.test(cluster))) {
    return `cluster must be an id in hexadecimal, got ${cluster}`;
  }
  for (const [name, value = 0] of Object.entries({ revision, index, bumpRevision })) {
    if (!Number.isSafeInteger(value) || value < 0)
      return `${name} must be a whole number from 0 on, got ${value}`;
  }
  return null;
}
