import { adviceOf } from '@quorate/text';
import {
  createLogger,
  etcdVersion,
  memoryLimitBytes,
  type RunningServer,
  ServerError,
  type StartOptions,
  startServer,
} from '@quorate/server';
import {
  configFileOption,
  configurationHelp,
  flagOf,
  options as serverOptions,
  type ServerConfiguration,
} from '@quorate/server/configuration';
import { withOrigins } from '@quorate/server/origins';
import { type Command, Option } from 'commander';
import { CliError, messageOf, usageError } from '../cli-error.ts';
import { helpWidth } from '../command-setup.ts';
import { clientVariables } from '../connection/client-variables.ts';
import type { ConnectionOptions } from '../connection/connection.ts';
import type { Context } from '../context.ts';
import { type ExitCode, exitCodes } from '../exit-code.ts';
import { forceExit } from '../force-exit.ts';
import type { Invocation } from '../invocation.ts';
import {
  collectStartGarbage,
  keepCodeThroughPauses,
  letHeapGrow,
  optimizeEarly,
  tuneHeapForRequests,
} from '../serve/heap-tuning.ts';
import { LoggedWarnings } from '../serve/logged-warnings.ts';
import { readConfiguration } from '../serve/read-configuration.ts';
import { SelfAdmission, type SelfAdmissionOptions } from '../self-admission/self-admission.ts';
import { StatefulSet } from '../self-admission/stateful-set.ts';
import { reportToServiceManager } from '../serve/service-manager.ts';
import { limitYoungGeneration } from '../serve/young-generation.ts';
import {
  leaveSupervisor,
  type MemberReport,
  reportToSupervisor,
  superviseMember,
} from '../up/supervision.ts';
import { StopSignals } from '../up/stop-signals.ts';
import { readVersion } from '@quorate/embedded/version';

type ServeOptions = Readonly<Record<string, string | boolean | undefined>>;

/** A flag that is no option of the member. */
const statefulSetFlag = '--stateful-set';

const description = `Runs one member of a cluster until SIGINT (Ctrl-C) or SIGTERM stops it. It also stops when its terminal is closed, unless it was started with nohup.

Each option can also be set by an environment variable or in the configuration file. A flag overrides the variable, and the variable overrides the file. Start all members of a new cluster with the same --initial-cluster.`;

/** `quorate serve` */
export function addServe(program: Command, cli: Invocation): void {
  const command = program.command('serve').summary('run one member').description(description);
  // The server declares these options and formats their help.
  for (const each of [...Object.values(serverOptions), configFileOption]) {
    const { isSwitch, placeholder } = each.type;
    const flag = `${flagOf(each)} ${isSwitch === true ? `[${placeholder}]` : `<${placeholder}>`}`;
    command.addOption(new Option(flag, each.summary).hideHelp());
  }
  command
    .option('--version', 'print the versions in the format of etcd, and exit')
    .option(
      `${statefulSetFlag} <name>`,
      'on Kubernetes: leave the cluster when this StatefulSet is scaled down past this pod',
    )
    .addOption(new Option('--supervised', 'exit when the parent process exits').hideHelp())
    .addHelpText('after', () => `\nMember options:\n${configurationHelp(helpWidth(cli.context))}`)
    // The server reports unknown options itself.
    .allowUnknownOption()
    .allowExcessArguments()
    .action(async () => {
      const given = command.opts<ServeOptions>();
      if (given['version'] === true) {
        cli.context.stdout.write(versionText());
        return;
      }
      const flags = command.options.flatMap((option) => {
        const value = given[option.attributeName()];
        const isOwn = option.isBoolean() || option.long === statefulSetFlag;
        return value === undefined || isOwn ? [] : [`${option.long ?? ''}=${value}`];
      });
      await serve([...flags, ...command.args], given, cli);
    });
}

/** Versions in the format of `etcd --version`. Programs read the first line. */
function versionText(): string {
  const { version, platform, arch } = process;
  return `etcd Version: ${etcdVersion}
Quorate Version: ${readVersion()}
Node.js Version: ${version}
OS/Arch: ${platform}/${arch}
`;
}

async function serve(flags: readonly string[], given: ServeOptions, cli: Invocation): Promise<void> {
  tuneHeapForRequests();
  optimizeEarly();
  const { context } = cli;
  limitYoungGeneration([...process.execArgv, context.environment['NODE_OPTIONS'] ?? ''], memoryLimitBytes());
  const isSupervised = given['supervised'] === true;
  const { configuration, warnings } = readConfiguration(flags, context);
  const statefulSet = statefulSetOf(given['statefulSet'], configuration, context);
  const logger = createLogger(configuration, context.stderr);
  for (const warning of warnings) logger.warn({}, warning);
  using _warnings = new LoggedWarnings(logger);
  using signals = new StopSignals();
  // A second signal ends the process at once. No write is lost, because the log is durable.
  void signals.second.then(() => forceExit(1));
  const stopWanted = isSupervised ? superviseMember(signals) : signals.first;
  const run: Run = async (until, hooks) =>
    runMember(
      { ...configuration, warnings },
      { ...hooks, logger },
      until,
      isSupervised ? reportToSupervisor : null,
    );
  try {
    const isAuto = configuration.initialClusterState === 'auto';
    if (isAuto && configuration.forceNewCluster) {
      throw usageError(
        'force-new-cluster cannot be combined with initial-cluster-state auto, the default with a cluster secret, because members with the same configuration would each bootstrap a cluster',
        'Stop the members, and run "quorate recover --force-new-cluster" on the data directory of one of them.',
      );
    }
    if (isAuto && (!showsSecret(configuration) || statefulSet !== null)) {
      await runSelfAdmitted(run, stopWanted, { configuration, logger, statefulSet }, cli);
    } else {
      await run(stopWanted);
    }
  } finally {
    if (isSupervised) leaveSupervisor();
  }
}

type Run = (
  until: Promise<void>,
  hooks?: Pick<StartOptions, 'admit' | 'returnsAfterRemoval'>,
) => Promise<void>;

/** Runs a member that needs a client to join or leave its cluster. */
async function runSelfAdmitted(
  run: Run,
  stopWanted: Promise<void>,
  options: Pick<SelfAdmissionOptions, 'logger' | 'statefulSet'> & {
    readonly configuration: ServerConfiguration;
  },
  cli: Invocation,
): Promise<void> {
  const hasSecret = showsSecret(options.configuration);
  if ((cli.context.environment[clientVariables.endpoints] ?? '') === '') {
    throw usageError(
      hasSecret
        ? `${statefulSetFlag} needs members that can remove this one`
        : 'initial-cluster-state auto needs members that can add this one',
      `Set ${clientVariables.endpoints} to the client addresses of the initial members.`,
    );
  }
  const stopping = new AbortController();
  void stopWanted.then(() => stopping.abort());
  await using client = await cli.open(connectionOf(options.configuration));
  const admission = new SelfAdmission({ ...options, client, stopping: stopping.signal });
  const mayStop = stopWanted.then(async () => admission.leaveIfFinal());
  await admission.attend(
    run(mayStop, {
      admit: hasSecret ? undefined : async (_url, replaces) => admission.admit(replaces),
      returnsAfterRemoval: () => !stopping.signal.aborted,
    }),
  );
}

/** How the member connects to its cluster as a client, beside the variables of the command line. */
function connectionOf(configuration: ServerConfiguration): ConnectionOptions {
  const { clusterSecret } = configuration;
  return showsSecret(configuration) && clusterSecret ? { clusterSecretFile: clusterSecret.file } : {};
}

function statefulSetOf(
  name: string | boolean | undefined,
  { name: member, initialClusterState }: ServerConfiguration,
  { environment }: Context,
): StatefulSet | null {
  if (typeof name !== 'string') return null;
  const statefulSet = new StatefulSet(name, { environment });
  if (initialClusterState !== 'auto') {
    throw usageError(`${statefulSetFlag} requires --initial-cluster-state=auto`);
  }
  if (statefulSet.ordinalOf(member) === null) {
    throw usageError(
      `${member} is not a pod of the StatefulSet ${name}`,
      `Set --name to the name of the pod, such as ${name}-0.`,
    );
  }
  return statefulSet;
}

type Report = (report: MemberReport) => void;

/** Runs a member until `stopWanted` resolves. Rejects if it cannot start, or had to stop itself. */
async function runMember(
  configuration: ServerConfiguration,
  options: Omit<StartOptions, 'version'>,
  stopWanted: Promise<void>,
  report: Report | null,
): Promise<void> {
  const { logger } = options;
  let isReported = report !== null;
  const reportStart = (): void => {
    if (!isReported) reportToServiceManager(logger);
    isReported = true;
  };
  const starting = new AbortController();
  void stopWanted.then(() => starting.abort());
  let server: RunningServer;
  try {
    server = await startServer(configuration, {
      ...options,
      // The operator starts the next host only when `systemctl start` has returned on this one.
      onWaiting: (reason) => {
        reportStart();
        report?.({ kind: 'waiting', reason });
      },
      version: readVersion(),
      signal: starting.signal,
    });
  } catch (error) {
    if (starting.signal.aborted) return;
    report?.(endReport('refused', error));
    throw error instanceof ServerError
      ? new CliError(String(withOrigins(adviceOf(error), configuration.origins)), {
          cause: error,
          exitCode: exitCodeFor(error),
        })
      : error;
  }
  const memoryBytes = memoryLimitBytes();
  letHeapGrow(memoryBytes);
  keepCodeThroughPauses(memoryBytes);
  collectStartGarbage();
  // The supervisor prints the members when all are up, so it needs their list first.
  const watch = report === null ? null : watchCluster(server, report);
  report?.({ kind: 'up' });
  reportStart();
  const failure = await Promise.race([server.failed, stopWanted.then(() => null)]);
  if (failure !== null) report?.(endReport('failed', failure));
  if (watch !== null) clearInterval(watch);
  const closeFailure = await closeServer(server);
  if (failure !== null && closeFailure !== null) {
    // One cause, such as a full disk, often stops the member and then also keeps it from closing: report the first
    // error.
    logger.warn({ err: closeFailure }, `could not close everything: ${closeFailure.message}`);
  }
  const cause = failure ?? closeFailure;
  if (cause === null) return;
  throw new CliError(`the member had to stop: ${messageOf(cause)}`, { cause, exitCode: exitCodeFor(cause) });
}

function endReport(kind: 'refused' | 'failed', error: unknown): MemberReport {
  const code = error instanceof Error && 'code' in error ? error.code : null;
  // A removed member whose directory was deleted learns only that the cluster does not have it.
  return code === 'removed' || code === 'not-added'
    ? { kind: 'removed' }
    : { kind, message: messageOf(error) };
}

/** Closes the server. Resolves to the error if that fails, else to null. */
async function closeServer(server: RunningServer): Promise<Error | null> {
  try {
    await server.close();
    return null;
  } catch (error) {
    return error instanceof Error ? error : new Error(String(error));
  }
}

/** How often `watchCluster` reads the member's status. */
const watchIntervalMs = 100;

/** Reports the members and the leader that the member knows, now and after each change. */
function watchCluster(server: RunningServer, report: Report): NodeJS.Timeout {
  let last = '';
  const look = (): void => {
    const { leader, term, configuration, appliedIndex } = server.status();
    const members = configuration.addresses.map(({ id, name }) => {
      const attributes = server.memberAttributes().get(id) ?? { name, clientUrls: [] };
      return { id: id.toString(16), ...attributes };
    });
    const now = JSON.stringify([String(leader), term, members]);
    if (now === last) return;
    last = now;
    if (members.length > 0) report({ kind: 'members', members, index: appliedIndex });
    report({ kind: 'leader', leader: leader === null ? null : leader.toString(16), term });
  };
  look();
  return setInterval(look, watchIntervalMs);
}

/** Gives a service manager a special exit code when it must not start the member again. */
function exitCodeFor(error: Error): ExitCode {
  const mustNotRun = 'code' in error && (error.code === 'removed' || error.code === 'data-lost');
  return mustNotRun ? exitCodes.mustNotRun.code : exitCodes.error.code;
}

/** A member that still has a certificate file cannot admit itself by the secret. */
function showsSecret({ clusterSecret, peerSecurity }: ServerConfiguration): boolean {
  return clusterSecret !== undefined && peerSecurity?.own === null;
}
