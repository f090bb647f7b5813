import {
  ConfigurationError,
  type ConfigurationProblem,
  type ServerConfiguration,
} from '@quorate/server/configuration';
import { readConfiguration } from '@quorate/server/read-configuration';
import type { OpenMemberOptions } from './member-options.ts';
import { secretSourceOf } from './member-secret.ts';
import { OptionWords, optionOfFlag } from './option-words.ts';

type Flags = Readonly<Record<string, string | number | boolean | undefined>>;

/** The warnings that this process has given. A program may open its member again and again. */
const warned = new Set<string>();
const warningsMax = 64;

/**
 * Translates checked options to the configuration of a server. Throws a `ConfigurationError`, also for a setting
 * without effect. A setting that is valid, but probably a mistake, gives a process warning.
 */
export function configure(options: OpenMemberOptions, { isForRestore = false } = {}): ServerConfiguration {
  const { members, listenClientUrls = [], settings = {} } = options;
  const words = new OptionWords(settings);
  const clusterSecret = secretSourceOf(options);
  const own = toFlags(options, clusterSecret?.file);
  const ignored = ignoredParts(options, own);
  if (ignored.length > 0) throw new ConfigurationError(ignored);
  try {
    const { configuration, warnings } = readConfiguration({
      flags: Object.entries({ ...own, ...settings }).flatMap(([flag, value]) =>
        value === undefined ? [] : [`--${flag}=${value}`],
      ),
      environment: {},
      isForRestore,
      refusesIdleOptions: true,
      isForGuest: options.mayHost === false,
      readFile: () => {
        throw new RangeError('an embedded member does not read a configuration file');
      },
    });
    const texts = warnings.map((each) => words.text(each));
    for (const text of texts) warnOnce(text);
    const isOptedIn = (settings['election-timeout-min'] ?? own['election-timeout-min']) !== undefined;
    return {
      ...configuration,
      // The member shares the program's event loop, whose pauses say little about the next one.
      ...(!isOptedIn && { electionTimeoutMin: undefined }),
      warnings: texts,
      ...(clusterSecret !== undefined && { clusterSecret }),
      ...(listenClientUrls.length === 0 ? { listenClientUrls: [] } : {}),
      ...(members === undefined ? { listenPeerUrls: [] } : {}),
    };
  } catch (error) {
    throw words.error(error);
  }
}

/** The flags of `quorate serve` that the options beside `settings` stand for. */
function toFlags(options: OpenMemberOptions, secretFile: string | undefined): Flags {
  const { members = {}, settings = {} } = options;
  const names = Object.keys(members);
  // With a secret, the server derives the name and where to listen.
  const hasSecret = secretFile !== undefined;
  const known = options.name ?? (names.length === 1 ? names[0] : undefined);
  const name = known ?? (hasSecret ? undefined : 'default');
  if (names.length > 0 && name !== undefined && !Object.hasOwn(members, name)) refuseOutsider(options, names);
  const isSecure = hasSecret || 'peer-cert-file' in settings || String(settings['peer-auto-tls']) === 'true';
  const urlOf = (member: string): string => `${isSecure ? 'https' : 'http'}://${members[member]}`;
  return {
    'data-dir': options.dataDir,
    name,
    'initial-cluster': listed(names.map((member) => `${member}=${urlOf(member)}`)),
    'listen-peer-urls': names.length === 0 || hasSecret || name === undefined ? undefined : urlOf(name),
    'cluster-secret-file': secretFile,
    'initial-cluster-state': options.joins === true ? 'existing' : undefined,
    // `configure` drops the stand-in, which keeps the server from deriving a client URL.
    'listen-client-urls':
      listed(options.listenClientUrls ?? []) ?? (hasSecret ? 'https://127.0.0.1:0' : undefined),
    engine: options.engine,
    replication: options.replication,
    'heartbeat-interval': options.heartbeatIntervalMs,
    'election-timeout': options.electionTimeoutMs,
    'election-timeout-min': options.electionTimeoutMinMs,
    'leader-priority': options.leaderPriority,
    'memory-budget-bytes': options.memoryBudgetBytes,
    'slow-request-threshold': options.slowRequestThresholdMs,
    'backup-url': options.backupUrl?.toString(),
    'start-empty': options.startEmpty,
  };
}

function refuseOutsider({ name }: OpenMemberOptions, names: readonly string[]): never {
  const which = `say which of the members this one is: ${names.join(', ')}`;
  const message = name === undefined ? which : `${name} is not in members; ${which}`;
  throw new ConfigurationError([{ source: 'name', message }]);
}

/** The options that the member would not honour. */
function ignoredParts(
  { members, settings = {} }: OpenMemberOptions,
  own: Flags,
): readonly ConfigurationProblem[] {
  const ignored = Object.entries(optionOfFlag)
    .filter(
      ([flag]) => flag in settings && own[flag] !== undefined && String(own[flag]) !== String(settings[flag]),
    )
    .map(([flag, option]) => `${option} and settings['${flag}'] differ; give only ${option}`);
  if ('log-format' in settings)
    ignored.push("settings['log-format'] changes nothing, because logger decides the format; leave it out");
  if ('listen-peer-urls' in settings && members === undefined) {
    ignored.push(
      "settings['listen-peer-urls'] changes nothing without members; give members, or leave it out",
    );
  }
  return ignored.map((message) => ({ source: null, message }));
}

/** Gives a process warning, unless this process has given the same. */
export function warnOnce(warning: string, code = 'QUORATE_SETTING'): void {
  if (warned.has(warning) || warned.size === warningsMax) return;
  warned.add(warning);
  process.emitWarning(`openMember: ${warning}`, { type: 'QuorateWarning', code });
}

function listed(values: readonly string[]): string | undefined {
  return values.length === 0 ? undefined : values.join(',');
}
