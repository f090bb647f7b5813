import { resolve } from 'node:path';
import { restoreBackup } from '@quorate/server';
import {
  ConfigurationError,
  parseConfiguration,
  type ServerConfiguration,
} from '@quorate/server/configuration';
import { NodeFileSystem } from '@quorate/storage/node';
import { CliError, usageError } from '../cli-error.ts';
import type { Context } from '../context.ts';
import { exitCodes } from '../exit-code.ts';
import { ProgressLine } from '../format/progress-line.ts';
import { counted, formatId, parseCount } from '../format/units.ts';
import { write, writeJson } from '../output.ts';
import { expectFile, withFileErrors } from './file-names.ts';

export type RestoreOptions = {
  readonly json?: boolean;
  readonly dataDir?: string;
  readonly name: string;
  readonly initialCluster?: string;
  readonly initialClusterToken?: string;
  readonly initialAdvertisePeerUrls?: string;
  readonly bumpRevision?: string;
  readonly markCompacted?: boolean;
};

/** Creates the data directory of a member of a new cluster from a snapshot file. */
export async function restoreSnapshot(
  file: string,
  options: RestoreOptions,
  context: Context,
): Promise<void> {
  await withFileErrors(() => restore(file, options, context));
}

async function restore(file: string, options: RestoreOptions, context: Context): Promise<void> {
  const bumpRevision = parseCount('--bump-revision', options.bumpRevision ?? '0');
  if (options.markCompacted === true && bumpRevision === 0) {
    throw usageError('--mark-compacted needs --bump-revision');
  }
  expectFile(file, context);
  const configuration = configure(options, context);
  const line = new ProgressLine(context.stderr);
  try {
    const restored = await restoreBackup({
      fileSystem: new NodeFileSystem(),
      file: resolve(context.directory, file),
      configuration: { ...configuration, dataDir: resolve(context.directory, configuration.dataDir) },
      random: { integer: (bound) => Math.floor(Math.random() * bound) },
      bumpRevision,
      progress: (portion) => line.update(portion, 'restoring'),
    });
    line.clear();
    const { dataDir, members, name } = configuration;
    const clusterId = formatId(restored.clusterId);
    if (options.json === true) {
      await writeJson(context.stdout, { ...restored, clusterId, dataDir });
      return;
    }
    const { keys, revision } = restored;
    const rest =
      members.length === 1
        ? ''
        : ' Restore the same file for every other member before you start any of them.';
    await write(
      context.stdout,
      `restored ${counted(keys, 'key')} at revision ${revision} to ${dataDir}, for member ${name} of cluster ${clusterId}.${rest}\n`,
    );
  } finally {
    line.clear();
  }
}

function configure(options: RestoreOptions, context: Context): ServerConfiguration {
  const flags = Object.entries({
    name: options.name,
    'data-dir': options.dataDir,
    'initial-cluster': options.initialCluster,
    'initial-cluster-token': options.initialClusterToken,
    'initial-advertise-peer-urls': options.initialAdvertisePeerUrls,
  }).flatMap(([name, value]) => (value === undefined ? [] : [`--${name}=${value}`]));
  const { environment } = context;
  try {
    return parseConfiguration({ flags, environment, readFile: () => Buffer.alloc(0) }).configuration;
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error;
    throw new CliError(error.message, { exitCode: exitCodes.usage.code, cause: error });
  }
}
