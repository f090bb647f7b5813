import { relative, resolve } from 'node:path';
import { parseBucketUrl } from '@quorate/backup/bucket-url';
import { isInside, options as serverOptions } from '@quorate/server/configuration';
import type { Command } from 'commander';
import { refuseEmpty, usageError } from '../cli-error.ts';
import { defaultClusterDirectory } from '../connection/cluster-note.ts';
import type { Context } from '../context.ts';
import { counted, parseCount } from '../format/units.ts';
import type { Invocation } from '../invocation.ts';
import {
  checkMemberVariables,
  membersOf,
  memcachedPortsOf,
  portsOf,
  resolveShape,
  writeClusterFiles,
} from '../up/cluster-plan.ts';
import { prepareCertificates } from '../up/cluster-certificates.ts';
import { LocalCluster } from '../up/local-cluster.ts';
import { checkPortFree } from '../up/port-check.ts';
import { StopSignals } from '../up/stop-signals.ts';
import { readVersion } from '@quorate/embedded/version';

type UpOptions = {
  readonly members?: string;
  readonly dataDir: string;
  readonly engine?: string;
  readonly replication?: string;
  readonly basePort?: string;
  readonly tls?: boolean;
  readonly memcached?: boolean;
  readonly backupUrl?: string;
  readonly backupKeyFile?: string;
  readonly startEmpty?: boolean;
};

const description = `Runs a cluster on this machine until Ctrl-C or SIGTERM, with one process for each member. It also stops when its terminal is closed, unless it was started with nohup.

Members serve clients at 127.0.0.1, on the ports 2379, 22379, 32379, 42379 and 52379. Each member uses the next port for other members. When the cluster stops, its data is kept, and "quorate up" continues with it. If a member dies, the command reports that, and you can start the member again. Members also read environment variables such as QUORATE_LOG_LEVEL, QUORATE_ELECTION_TIMEOUT and QUORATE_BACKUP_S3_ENDPOINT.`;

/** `quorate up` */
export function addUp(program: Command, { context }: Invocation): void {
  program
    .command('up')
    .summary('run a cluster on this machine')
    .description(description)
    .option(
      '-m, --members <n>',
      'the number of members: 1, 3 or 5 (default: as before, or 3 for a new cluster)',
    )
    .option('-d, --data-dir <dir>', 'the directory for data and logs', defaultClusterDirectory)
    .option(
      '--engine <engine>',
      `${choices(serverOptions.engine)} (default: as before, or sqlite for a new cluster)`,
    )
    .option(
      '--replication <mode>',
      `${choices(serverOptions.replication)} (default: as before, or pipelined for a new cluster)`,
    )
    .option('--base-port <port>', 'use other ports: this one and the following, two for each member')
    .option('--tls', 'use TLS, with certificates that the command makes in the data directory')
    .option(
      '--memcached',
      "serve memcached's protocol as well, at 127.0.0.1, on port 11211 and the next ones (with --base-port, after the other ports)",
    )
    .option(
      '--backup-url <url>',
      'back up every change to file:///FOLDER or s3://BUCKET/PREFIX, during this run',
    )
    .option('--backup-key-file <file>', 'encrypt the backup with the key in this file')
    .option('--start-empty', 'start without looking for an earlier backup of this cluster')
    .action(async (options: UpOptions) => up(options, context));
}

async function up(options: UpOptions, context: Context): Promise<void> {
  refuseEmpty('--data-dir', options.dataDir, 'Give a directory, or leave it out.');
  const directory = resolve(context.directory, options.dataDir);
  const environment = { ...context.environment, ...backupVariables(options, context) };
  checkBackupOutside(directory, environment, context);
  const shape = await resolveShape(directory, {
    members: parseMembers(options.members),
    basePort: options.basePort === undefined ? undefined : parseCount('--base-port', options.basePort, 1),
    engine: options.engine,
    replication: options.replication,
    tls: options.tls,
  });
  checkMemberVariables(directory, shape, environment);
  // Check the ports before writing any file, because a cluster with data cannot change its ports.
  for (const { client, peer } of portsOf(shape)) {
    await checkPortFree(client);
    await checkPortFree(peer);
  }
  const memcachedPorts = options.memcached === true ? memcachedPortsOf(shape) : [];
  for (const port of memcachedPorts) await checkPortFree(port);
  const plans = await writeClusterFiles(directory, shape, memcachedPorts);
  const certificates = shape.tls ? await prepareCertificates(directory, membersOf(shape)) : null;
  const data = relative(context.directory, directory) || directory;
  const size = counted(shape.members, 'member');
  context.stdout.write(
    `quorate ${readVersion()}: ${size}, engine ${shape.engine}, replication ${shape.replication}, data in ${data}\n\n`,
  );
  using signals = new StopSignals();
  await new LocalCluster({
    plans,
    certificates,
    directory,
    signals,
    context: { ...context, environment },
  }).run();
}

/** Variables instead of the members' files, so that the next run has a backup only if it asks for one. */
function backupVariables(
  { backupUrl, backupKeyFile, startEmpty }: UpOptions,
  context: Context,
): Readonly<Record<string, string>> {
  if (backupUrl !== undefined) checkBackupUrl(backupUrl);
  if (backupKeyFile === '') throw usageError('--backup-key-file is empty; give a file, or leave it out');
  if (backupKeyFile !== undefined && !(backupUrl ?? context.environment['QUORATE_BACKUP_URL'])) {
    context.stderr.write('quorate: --backup-key-file changes nothing without --backup-url\n');
  }
  return {
    ...(backupUrl !== undefined && { QUORATE_BACKUP_URL: backupUrl }),
    ...(startEmpty === true && { QUORATE_START_EMPTY: 'true' }),
    ...(backupKeyFile !== undefined && {
      QUORATE_BACKUP_KEY_FILE: resolve(context.directory, backupKeyFile),
    }),
  };
}

function checkBackupUrl(url: string): void {
  try {
    serverOptions.backupUrl.type.parseText(url);
  } catch (error) {
    if (error instanceof Error && error.name === 'MalformedValue')
      throw usageError(`--backup-url ${error.message}`);
    throw error;
  }
}

/** A member knows only its own part of the cluster's directory, so it cannot check this. */
function checkBackupOutside(directory: string, environment: Context['environment'], context: Context): void {
  const { QUORATE_BACKUP_URL: url = '', QUORATE_BACKUP_DIR: snapshots = '' } = environment;
  if (url !== '') checkBackupUrl(url);
  const location = url === '' ? null : parseBucketUrl(url);
  const folders = [location?.kind === 'folder' ? location.path : '', snapshots];
  const inside = folders.find((each) => each !== '' && isInside(resolve(context.directory, each), directory));
  if (inside === undefined) return;
  throw usageError(
    `the backup in ${inside} is inside --data-dir, and would be lost with it`,
    `Give a folder outside ${directory}, best on another disk.`,
  );
}

function parseMembers(text: string | undefined): number | undefined {
  if (text === undefined) return undefined;
  if (text === '1' || text === '3' || text === '5') return Number(text);
  throw usageError(`--members must be 1, 3 or 5, not ${JSON.stringify(text)}`);
}

/** The values of a server option, without their Markdown backticks. */
function choices(option: { readonly type: { readonly description: string } }): string {
  return option.type.description.replaceAll('`', '');
}
