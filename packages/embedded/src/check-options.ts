import {
  type NameList,
  noOptions,
  OptionNames,
  QuorateClient,
  type QuorateClientOptions,
  QuorateError,
} from '@quorate/client';
import { isBytes, tagOf } from '@quorate/protocol/realms';
import { ConfigurationError, type ConfigurationProblem } from '@quorate/server/configuration';
import { warnOnce } from './member-configuration.ts';
import type { OpenMemberOptions } from './member-options.ts';
import { flagNames, optionOfFlag } from './option-words.ts';
import { refuseUnreadKey } from './unread-key.ts';

/** Returns what is wrong with a value that was given, or null. */
type Check = (value: unknown) => string | null;

const membersExample = "{ a: '127.0.0.1:7001', b: '127.0.0.1:7002', c: '127.0.0.1:7003' }";

/** The types of the options. The server checks their ranges, and takes numbers as text, too. */
const checks: Readonly<Record<keyof OpenMemberOptions, Check>> = {
  dataDir: must('the path of a directory', isText),
  shared: must('true or false', (value) => typeof value === 'boolean'),
  mayHost: must('true or false', (value) => typeof value === 'boolean'),
  thread: must('true or false', (value) => typeof value === 'boolean'),
  name: must('a string', isScalar),
  members: membersProblem,
  clusterSecret: must('the path or the content of a file', (value) => isText(value) || isBytes(value)),
  joins: must('true or false', (value) => value === true || !value),
  listenClientUrls: must(
    "an array of URLs, such as ['http://127.0.0.1:2379']",
    (value) => Array.isArray(value) && value.every((url) => isText(url) || url instanceof URL),
  ),
  engine: must('a string', isText),
  replication: must('a string', isText),
  heartbeatIntervalMs: must('a number of milliseconds', isScalar),
  electionTimeoutMs: must('a number of milliseconds', isScalar),
  electionTimeoutMinMs: must('a number of milliseconds', isScalar),
  leaderPriority: must('a whole number', isScalar),
  memoryBudgetBytes: must('a number of bytes', isScalar),
  slowRequestThresholdMs: must('a number of milliseconds', isScalar),
  backupUrl: must("a URL, such as 's3://bucket/prefix'", (value) => isText(value) || value instanceof URL),
  startEmpty: must('true or false', (value) => typeof value === 'boolean'),
  user: userProblem,
  clientTls: tlsProblem,
  settings: must("an object, such as { 'snapshot-count': 5000 }", isRecord),
  logger: must('console, or another logger with the methods info, warn and error', (value) =>
    ['info', 'warn', 'error'].every((level) => typeof Reflect.get(Object(value), level) === 'function'),
  ),
  signal: must('an AbortSignal', (value) => typeof value === 'object' && 'aborted' in Object(value)),
};

export const optionKeys = Object.keys(checks) as (keyof OpenMemberOptions)[];

/** Flags that cannot be in `settings`, because `openMember` must know their values. */
const reservedFlags = [
  'data-dir',
  'name',
  'initial-cluster',
  'initial-cluster-state',
  'listen-client-urls',
  'cluster-secret-file',
];
const noFile = 'An embedded member reads no file: give its content as settings.';
const ownAddress =
  'A member listens for the others at its address in members, and for clients at listenClientUrls.';

const names = new OptionNames<OpenMemberOptions>(
  Object.fromEntries(optionKeys.map((key) => [key, true])) as NameList<OpenMemberOptions>,
  {
    spellings: {
      dataDir: ['dir', 'directory', 'dataDirectory', 'dataPath', 'path', 'location', 'storage', 'db'],
      name: ['id', 'nodeId', 'nodeName', 'memberId', 'memberName'],
      members: [
        'peers',
        'nodes',
        'cluster',
        'initialCluster',
        'servers',
        'hosts',
        'seeds',
        'voters',
        'replicas',
      ],
      clusterSecret: ['secret', 'secretFile', 'clusterSecretFile'],
      joins: ['join', 'existing', 'initialClusterState'],
      listenClientUrls: ['clientUrls', 'clientUrl', 'clientPort', 'listen'],
      heartbeatIntervalMs: ['heartbeat', 'heartbeatTimeout'],
      memoryBudgetBytes: ['memory', 'maxMemory', 'memoryLimit'],
      backupUrl: ['backup', 'bucket'],
      user: ['auth', 'credentials', 'username', 'password'],
      settings: ['flags', 'config', 'configuration', 'options'],
      logger: ['log', 'logging'],
      signal: ['abortSignal'],
      endpoints: ['endpoint'],
      tls: ['ssl'],
      'listen-peer-urls': ['peerUrls', 'peerUrl', 'peerPort'],
    },
    instead: {
      ...Object.fromEntries(
        flagNames
          .filter((flag) => !Object.hasOwn(optionOfFlag, flag))
          .map((flag) => [flag, `Did you mean settings: { '${flag}': ... }?`]),
      ),
      'config-file': noFile,
      'listen-peer-urls': `Did you mean members, or settings: { 'listen-peer-urls': ... }? ${ownAddress}`,
      endpoints:
        'Did you mean members? To use a cluster without being its member, write new QuorateClient({ endpoints }).',
      tls: "Did you mean settings: { 'peer-cert-file': ..., 'peer-key-file': ..., 'peer-trusted-ca-file': ... }?",
    },
    notes: { port: ownAddress, host: ownAddress, address: ownAddress },
  },
);

/**
 * Checks the names and types of the options that the function `where` got, and returns those that are given: null counts
 * as not given. Throws a `ConfigurationError`.
 */
export function checkOptions(
  where: string,
  options: OpenMemberOptions,
  surplus?: unknown,
): OpenMemberOptions {
  if (!isRecord(options)) {
    const message = `${where} needs options such as { dataDir: './data' }, got ${kindOf(options)}`;
    throw new ConfigurationError([{ source: null, message }]);
  }
  const misnamed = names.findProblem(where, options, surplus);
  if (misnamed !== null) throw new ConfigurationError([{ source: null, message: misnamed }]);
  const given = withoutNulls(optionKeys.map((key) => [key, options[key]]));
  const settings = withoutNulls(Object.entries(isRecord(given['settings']) ? given['settings'] : {}));
  const problems = [
    ...optionKeys.map((key) => ({ source: key, message: key in given ? checks[key](given[key]) : null })),
    ...Object.entries(settings).map(([flag, value]) => ({
      source: `settings['${flag}']`,
      message: settingProblem(flag, value),
    })),
  ].filter((problem): problem is ConfigurationProblem & { source: string } => problem.message !== null);
  if ((given['dataDir'] ?? '') === '') {
    problems.unshift({ source: 'dataDir', message: 'name the directory that holds the data of this member' });
  }
  if (given['mayHost'] === false && given['shared'] !== true) {
    const message = 'a process that may not host needs shared: true, to use the member of another process';
    problems.push({ source: 'mayHost', message });
  }
  if (given['thread'] === true && given['shared'] !== true)
    problems.push({ source: 'thread', message: 'a member on its own thread needs shared: true' });
  if (problems.length > 0) throw new ConfigurationError(problems);
  // Such a value usually comes from a variable that was not set.
  for (const flag of Object.keys(options.settings ?? {})) {
    if (flag in settings) continue;
    // The server refuses an empty value whose default would expose or delete a backup.
    const isKeep = flag === 'backup-keep' && 'backup-dir' in settings;
    if (flag === 'backup-key-file' || flag === 'backup-retention' || isKeep) settings[flag] = '';
    else if (flag.startsWith('backup-')) warnOnce(`settings['${flag}'] has no value, so its default applies`);
  }
  if ('backupUrl' in given && !('backup-key-file' in settings)) refuseUnreadKey(where, options);
  return { ...given, settings } as OpenMemberOptions;
}

/** Throws a `ConfigurationError` if the function `where` got an argument after its last one. */
export function refuseSurplus(where: string, surplus: unknown): void {
  const message = noOptions.findProblem(where, undefined, surplus);
  if (message !== null) throw new ConfigurationError([{ source: null, message }]);
}

function membersProblem(members: unknown): string | null {
  if (!isRecord(members)) {
    return `must have the address of each member by its name, such as ${membersExample}; got ${kindOf(members)}`;
  }
  const entries = Object.entries(members);
  if (entries.length === 0) return 'name this member at least, or leave the option out';
  const wrong = entries.find(([, address]) => !isText(address) || !/^[^/]+:\d+\/?$/.test(address.trim()));
  if (wrong === undefined) return null;
  const [name, address] = wrong;
  // An address with `@` may have a password.
  const got = isText(address) && !address.includes('@') ? `"${address}"` : kindOf(address);
  return `the address of ${name} must be host:port without a scheme, such as '127.0.0.1:7001'; got ${got}`;
}

function userProblem(user: unknown): string | null {
  const isLogin =
    isRecord(user) && isText(user['name']) && ['string', 'function'].includes(typeof user['password']);
  return isLogin ? clientProblem({ user }) : `must be { name, password }; got ${kindOf(user)}`;
}

function tlsProblem(tls: unknown): string | null {
  return isRecord(tls) ? clientProblem({ tls }) : `must be { ca, cert, key }; got ${kindOf(tls)}`;
}

function clientProblem(options: { readonly [Name in keyof QuorateClientOptions]?: unknown }): string | null {
  try {
    // A client checks the names and reads the files, and connects to nothing before its first call.
    void new QuorateClient({ ...options, endpoints: 'this-process:1' } as QuorateClientOptions).close();
    return null;
  } catch (error) {
    if (error instanceof QuorateError) return error.message;
    throw error;
  }
}

function settingProblem(flag: string, value: unknown): string | null {
  if (reservedFlags.includes(flag)) return `use the option ${optionOfFlag[flag]}`;
  if (flag === 'config-file') return 'an embedded member reads no file; give its content as settings';
  // An array or a URL becomes the text that the flag takes.
  const isWritable =
    isScalar(value) || typeof value === 'boolean' || Array.isArray(value) || value instanceof URL;
  return isWritable ? null : `must be a string, a number or a boolean; got ${kindOf(value)}`;
}

function must(wanted: string, isRight: (value: unknown) => boolean): Check {
  return (value) => (isRight(value) ? null : `must be ${wanted}; got ${kindOf(value)}`);
}

function withoutNulls(entries: readonly (readonly [string, unknown])[]): Record<string, unknown> {
  return Object.fromEntries(entries.filter(([, value]) => value !== undefined && value !== null));
}

function isText(value: unknown): value is string {
  return typeof value === 'string';
}

function isScalar(value: unknown): boolean {
  return isText(value) || typeof value === 'number' || typeof value === 'bigint';
}

function isRecord(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === 'object' && ['Object', 'Module'].includes(tagOf(value));
}

/** Says what a value is without its content, which may be a password. */
function kindOf(value: unknown): string {
  if (value === undefined || value === null) return 'nothing';
  const kind = typeof value === 'object' && !isRecord(value) ? tagOf(value) : typeof value;
  return `${/^[aeio]/i.test(kind) ? 'an' : 'a'} ${kind}`;
}
