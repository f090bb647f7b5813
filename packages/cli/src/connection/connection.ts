import { join, resolve } from 'node:path';
import type { QuorateClient, TlsOptions } from '@quorate/client';
import { type Command, Option } from 'commander';
import { messageLimits } from '@quorate/embedded/message-limits';
import { usageError } from '../cli-error.ts';
import { clientVariables } from './client-variables.ts';
import { defaultClientPort, endpointsIn, findLocalCluster } from './cluster-note.ts';
import type { Context } from '../context.ts';
import { parseDuration } from '../format/units.ts';
import { resolveFile } from '../key-for-path.ts';
import { explainDenial } from './denial.ts';
import { loginName, type LoginOptions } from './login-name.ts';
import type { KnownUser, Passwords } from './password.ts';

/** The options for access to a cluster that does not let everybody in. */
export type AccessOptions = LoginOptions & {
  /** Null: none, not even that of the variable. */
  readonly clusterSecretFile?: string | null;
  readonly cacert?: string;
  readonly cert?: string;
  readonly key?: string;
  readonly serverName?: string;
  readonly insecureSkipTlsVerify?: boolean;
};

/** The options of every command that sends requests to a cluster. */
export type ConnectionOptions = AccessOptions & {
  /** If a command adds this to options with `dataDir`, to ask a single member, it takes precedence. */
  readonly endpoints?: string;
  readonly dataDir?: string;
  readonly timeout?: string;
};

/** What the client needs for access. */
export type Access = { readonly tls?: TlsOptions; readonly user?: KnownUser };

export const connectionOptionNames: readonly (keyof ConnectionOptions)[] = [
  'endpoints',
  'dataDir',
  'timeout',
  'clusterSecretFile',
  'cacert',
  'cert',
  'key',
  'serverName',
  'insecureSkipTlsVerify',
  'user',
  'passwordFile',
];

/** The options that say where to connect. One of them after the name of the command replaces both before it. */
const targetNames: readonly string[] = ['endpoints', 'dataDir'];

export const defaultEndpoints = `127.0.0.1:${defaultClientPort}`;

/** The number of retries after a pause. It is small, so that a command soon reports that no member answers. */
const retriesMax = 3;
const takeoverRetry = { maxMs: 100 };

/** Opens clients for the commands of one command line, or of a shell. */
export interface ClientSource {
  /** Calls `work` with a client for these options. Closes the client afterwards, unless the shell keeps it. */
  use<Result>(
    options: ConnectionOptions,
    context: Context,
    work: (client: QuorateClient) => Promise<Result>,
  ): Promise<Result>;
  /** Opens another client, for example to a single member. The caller closes it. */
  open(options: ConnectionOptions, context: Context): Promise<QuorateClient>;
  /** Adds the defaults that `use` and `open` apply, if the source has any. */
  withDefaults?(options: ConnectionOptions): ConnectionOptions;
}

/** Adds the options for the connection to a cluster. */
export function withConnection(command: Command): Command {
  command
    .optionsGroup('Connection:')
    .option('-e, --endpoints <list>', endpointsHelp)
    .addOption(new Option('--data-dir <dir>', dataDirHelp).conflicts('endpoints'))
    .option('--timeout <duration>', 'give up after this time: 500ms, 5s, 1m (default: 5s)');
  return withAccess(withSecret(command));
}

/** Adds the option for the cluster secret. */
export function withSecret(command: Command): Command {
  return command
    .optionsGroup('Connection:')
    .option('--cluster-secret-file <file>', 'use TLS, as the user root of the cluster with this secret');
}

/** Adds the options for certificates and for the user who logs in. */
export function withAccess(command: Command): Command {
  return command
    .optionsGroup('Connection:')
    .option('--cacert <file>', 'use TLS, and trust members with a certificate from this CA')
    .option('--cert <file>', 'the client certificate, if the members require one')
    .option('--key <file>', 'the key of that certificate')
    .option('--server-name <name>', 'the name in the certificates of members (default: the host)')
    .option(
      '--insecure-skip-tls-verify',
      'skip certificate verification, which lets others intercept the connection',
    )
    .option('--user <name>', userHelp)
    .option('--password-file <file>', 'the file with the password of the user');
}

/** Allows the same options before the name of the command, as in etcdctl. Options after the name take precedence. */
export function takeConnectionFromProgram(program: Command): void {
  withConnection(program).hook('preAction', (_program, command) => {
    const takesDataDir = command.options.some(({ description }) => description === dataDirHelp);
    // For the other commands it has another meaning, and must not be lost.
    if (program.getOptionValue('dataDir') !== undefined && !takesDataDir)
      throw usageError('this command does not take --data-dir before its name');
    const hasTarget = targetNames.some((name) => command.getOptionValue(name) !== undefined);
    for (const name of connectionOptionNames) {
      if (hasTarget && targetNames.includes(name)) continue;
      const value: unknown = program.getOptionValue(name);
      if (value !== undefined && command.getOptionValue(name) === undefined) {
        command.setOptionValue(name, value);
      }
    }
  });
}

const userHelp =
  'log in as this user (default: $QUORATE_USER). The password is asked for, or comes from a file or $QUORATE_PASSWORD. Without those two, NAME:PASSWORD works, but others on this machine may see it. A name with a colon needs --password-file';

const endpointsHelp = `members to talk to: host:port, URLs or unix://FILE, separated by commas (default: $QUORATE_ENDPOINTS, the members of a running "quorate up", or ${defaultEndpoints})`;

export const dataDirHelp = 'talk to the running shared store in this directory, the dataDir of openMember';

/** The shared directory that the options lead to, by `--data-dir` or by the path of its socket. Null if there is none. */
export function sharedDirectoryOf(options: ConnectionOptions, context: Context): string | null {
  const dataDir = /^unix:(?:\/\/)?(.+)[/\\]sockets[/\\]client\.sock$/.exec(
    endpointsOf(options, context),
  )?.[1];
  return dataDir === undefined || dataDir.includes(',unix:') ? null : resolve(context.directory, dataDir);
}

/** The endpoints from the options, the environment variable, a local cluster or the default. */
export function endpointsOf(options: ConnectionOptions, context: Context): string {
  if (options.dataDir === '') throw usageError('--data-dir is empty');
  if (options.endpoints === undefined && options.dataDir !== undefined)
    return `unix://${join(resolve(context.directory, options.dataDir), 'sockets', 'client.sock')}`;
  const given = options.endpoints ?? (context.environment[clientVariables.endpoints] || undefined);
  if (given !== undefined) return given;
  const local = findLocalCluster(context);
  return local === null ? defaultEndpoints : endpointsIn(local);
}

/** The options for TLS from the command line and the environment, if there are any. */
export function tlsOf(
  options: AccessOptions,
  { environment, directory }: Context,
): { readonly tls?: TlsOptions } {
  const file = (option: string | undefined, variable: string): string | undefined => {
    const path = option ?? (environment[variable] || undefined);
    return path === undefined ? undefined : resolveFile(variable, path, directory);
  };
  const given = {
    ca: file(options.cacert, clientVariables.cacert),
    cert: file(options.cert, clientVariables.cert),
    key: file(options.key, clientVariables.key),
    serverName: options.serverName,
    skipVerification: options.insecureSkipTlsVerify,
  };
  const tls = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  return Object.keys(tls).length === 0 ? {} : { tls };
}

/** The file of the cluster secret, from the option or from the variable that members read too. */
export function secretFileOf(
  { clusterSecretFile }: AccessOptions,
  { environment, directory }: Context,
): string | undefined {
  if (clusterSecretFile === null) return undefined;
  const variable = 'QUORATE_CLUSTER_SECRET_FILE';
  const path = clusterSecretFile ?? (environment[variable] || undefined);
  return path === undefined ? undefined : resolveFile(variable, path, directory);
}

/** Like `tlsOf`, with a certificate for root if there is a cluster secret. Options go before variables, then files before the secret. */
async function tlsWithSecret(
  options: AccessOptions,
  context: Context,
): Promise<{ readonly tls?: TlsOptions }> {
  const file = secretFileOf(options, context);
  if (file === undefined) return tlsOf(options, context);
  const given = tlsOf(
    options,
    options.clusterSecretFile === undefined ? context : { ...context, environment: {} },
  );
  const { readSecretFile, secretClientTls } = await import('@quorate/certificates/secret');
  if (given.tls?.cert !== undefined && given.tls.ca !== undefined) return given;
  const derived = secretClientTls('root', () => readSecretFile(file));
  // A copy would lose the getters, by which a long command follows a rotation.
  return { tls: Object.defineProperties(derived, Object.getOwnPropertyDescriptors(given.tls ?? {})) };
}

/** Passes on the result of a command's work, and names the user and the key if a permission was denied. */
export async function explainingDenial<Result>(
  work: Promise<Result>,
  options: ConnectionOptions,
  { environment }: Context,
): Promise<Result> {
  try {
    return await work;
  } catch (error) {
    const user = options.user ?? environment[clientVariables.user];
    throw explainDenial(error, loginName({ ...options, user }) ?? '');
  }
}

/** Opens a new client for each command. */
export class ClientPerCommand implements ClientSource {
  #passwords: Passwords | null = null;

  async use<Result>(
    options: ConnectionOptions,
    context: Context,
    work: (client: QuorateClient) => Promise<Result>,
  ): Promise<Result> {
    await using client = await this.open(options, context);
    return await explainingDenial(work(client), options, context);
  }

  /** Rejects with a usage error if an endpoint or a certificate is not valid. */
  async open(options: ConnectionOptions, context: Context): Promise<QuorateClient> {
    return openClient(options, await this.accessOf(options, context), context);
  }

  /** The certificates of the client, and the user who logs in. */
  async accessOf(options: ConnectionOptions, context: Context): Promise<Access> {
    const tls = await tlsWithSecret(options, context);
    const name = options.user ?? context.environment[clientVariables.user] ?? '';
    if (name === '') return tls;
    // Import it here, because most commands ask for no password.
    const password = await import('./password.ts');
    this.#passwords ??= new password.Passwords();
    return { ...tls, user: await this.#passwords.userOf(name, options.passwordFile, context) };
  }
}

async function openClient(
  options: ConnectionOptions,
  access: Access,
  context: Context,
): Promise<QuorateClient> {
  // Import the client here, because members and the help do not need it.
  const { QuorateClient, QuorateError } = await import('@quorate/client');
  const timeoutMs = parseDuration('--timeout', options.timeout ?? '5s');
  const endpoints = endpointsOf(options, context);
  const dataDir = options.dataDir === undefined ? null : sharedDirectoryOf(options, context);
  if (dataDir !== null && options.endpoints === undefined)
    await (await import('./directory-host.ts')).describeHost(dataDir, options.timeout, context.signal);
  // As with etcdctl, certificates in variables may serve other clusters, so an explicit http:// overrides them.
  const { tls: _, ...withoutTls } = access;
  const isPlain = endpoints.split(',').every((endpoint) => /^\s*http:/i.test(endpoint));
  try {
    return new QuorateClient({
      // The path of a directory may have commas. Its calls wait through a takeover, for up to their timeout.
      ...(dataDir === null
        ? { endpoints, retry: { retriesMax } }
        : { endpoints: [endpoints], retry: takeoverRetry }),
      timeoutMs,
      ...messageLimits,
      ...(isPlain ? withoutTls : access),
    });
  } catch (error) {
    if (error instanceof QuorateError) throw usageError(error.message, error.hint);
    throw error;
  }
}
