import assert from 'node:assert/strict';
import { openBackupReader } from '@quorate/backup/node';
import type { Target } from '@quorate/backup/reader';
import { openSource } from '@quorate/backup/source';
import { describeArgument, OptionNames } from '@quorate/client';
import { ConfigurationError, type ServerConfiguration } from '@quorate/server/configuration';
import { checkOptions } from './check-options.ts';
import { bumpProblem, observerFor, restoreSource, toServerError, warnerFor } from './member-backup.ts';
import { configure } from './member-configuration.ts';
import type { OpenMemberOptions, RestoredMoment, WantedMoment } from './member-options.ts';
import { timeOf } from './moment-time.ts';
import { OptionWords } from './option-words.ts';

const names = new OptionNames<WantedMoment>(
  {
    url: true,
    at: true,
    revision: true,
    index: true,
    cluster: true,
    chain: true,
    bumpRevision: true,
    wait: true,
  },
  { spellings: { at: ['time'], bumpRevision: ['bump'] } },
);

/** Does the work of `restoreMemberAt`. */
export async function restoreFromUrl(
  member: OpenMemberOptions,
  backup: WantedMoment,
  surplus?: unknown,
): Promise<RestoredMoment> {
  const options = checkOptions('restoreMemberAt', member);
  const message = names.findProblem('restoreMemberAt', backup, surplus) ?? valueProblem(backup);
  if (message !== null) throw new ConfigurationError([{ source: null, message }]);
  const target = targetOf(backup);
  const url = String(backup.url);
  const configuration = configureWith(url, options);
  const { keyFile, bucket } = configuration.continuousBackup ?? {};
  const { cluster, chain, bumpRevision } = backup;
  try {
    const reader = await openBackupReader({
      url,
      keyFile: keyFile ?? undefined,
      bucket: { ...bucket, environment: process.env },
      clusterId: cluster === undefined ? undefined : BigInt(`0x${cluster}`),
      chain,
      scratchDirectory: configuration.dataDir,
      signal: options.signal,
    });
    await using source = await openSource({ reader, target }, observerFor(options));
    assert(source.kind === 'moment');
    const { moment } = source;
    const warn = warnerFor(options);
    const { revision } = await restoreSource(source, configuration, options, backup);
    if (bumpRevision === 0 && moment.point.index === moment.chain.spans.at(-1)?.end.index) {
      warn(
        `the backup ends at revision ${revision}. If the cluster took writes later, restore without bumpRevision: 0, or their fencing tokens are reused`,
      );
    }
    const place = moment.rest === null ? { index: moment.point.index } : { revision: moment.rest.revision };
    const sameMoment = {
      url,
      chain: moment.chain.chain,
      ...place,
      ...(bumpRevision !== undefined && { bumpRevision }),
    };
    return { revision, time: new Date(moment.point.wallMs), sameMoment };
  } catch (error) {
    throw new OptionWords(options.settings ?? {}).error(toServerError(error));
  }
}

/** The member's configuration, with the URL to restore from in the place of its own. */
function configureWith(url: string, options: OpenMemberOptions): ServerConfiguration {
  const { 'backup-url': _, ...settings } = options.settings ?? {};
  try {
    return configure({ ...options, settings, backupUrl: url }, { isForRestore: true });
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error;
    throw new ConfigurationError(
      error.problems.map((each) => (each.source === 'backupUrl' ? { ...each, source: 'url' } : each)),
    );
  }
}

function targetOf({ at, revision, index }: WantedMoment): Target {
  if (at !== undefined) return { kind: 'time', wallMs: timeOf(at) };
  if (revision !== undefined) return { kind: 'revision', revision };
  return index === undefined ? { kind: 'newest' } : { kind: 'index', index };
}

function valueProblem(backup: Partial<WantedMoment> | undefined): string | null {
  const { url, at, revision, index, cluster } = backup ?? {};
  if (!(url instanceof URL) && (typeof url !== 'string' || url === '')) {
    return "restoreMemberAt needs a second argument such as { url: 's3://bucket/prefix' }";
  }
  if ([at, revision, index].filter((value) => value !== undefined).length > 1) {
    return 'give only one of at, revision and index';
  }
  if (cluster !== undefined && !(typeof cluster === 'string' && /^[0-9a-f]{1,16}$/i.test(cluster))) {
    return `cluster must be a string with an id in hexadecimal, got ${describeArgument(cluster)}`;
  }
  for (const [name, value = 0] of Object.entries({ revision, index })) {
    if (!Number.isSafeInteger(value) || value < 0)
      return `${name} must be a non-negative integer, got ${describeArgument(value)}`;
  }
  return bumpProblem(backup ?? {});
}
