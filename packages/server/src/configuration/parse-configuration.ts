import { isDeepStrictEqual } from 'node:util';
import { advice, adviceOf, decodeTextFile, setting, type Wording } from '@quorate/text';
import { messageOf } from '@quorate/protocol/realms';
import { readCommandLine } from './command-line.ts';
import { ConfigurationError, MalformedValue, type Problem } from './configuration-error.ts';
import {
  configurationFileMaxBytes,
  readConfigurationFile,
  type ConfigurationFile,
  warnsIfEmpty,
} from './configuration-file.ts';
import { emptyBackupOption } from './continuous-backup.ts';
import { etcdFlags, findEtcdFlag } from './etcd-flags.ts';
import { asInEtcd, isEtcdDefault } from './etcd-values.ts';
import {
  fileValue,
  findValue,
  type GivenValue,
  type GivenValues,
  isEmpty,
  placeOf,
  readValue,
} from './given-values.ts';
import { guessedClientUrls } from './guessed-client-urls.ts';
import { refuseMisplacedSecrets } from './misplaced-secrets.ts';
import { openStoreProblems } from './open-store.ts';
import type { Option } from './option.ts';
import { configFileOption, options, type OptionKey, type StatedOptions } from './options.ts';
import { type Origins, withOrigins } from './origins.ts';
import { misfitOfInitialCluster } from './own-peer-url.ts';
import { idleValues, riskyValues } from './risky-values.ts';
import { withSecretDefaults } from './secret-defaults.ts';
import { completeConfiguration, dataDirOf, type ServerConfiguration } from './server-configuration.ts';
import { unknownVariables } from './unknown-variables.ts';
import { unsafeBackupProblems } from './unsafe-backup.ts';
import { anyText } from './value-type.ts';

const savePlainly = 'save its file as UTF-8, with LF line ends and no byte order mark';

/** The sources of a configuration. */
export type ConfigurationSources = {
  /** The arguments after the command: `['--name', 'n1']`. */
  readonly flags: readonly string[];
  /** The environment. Variables that do not start with `QUORATE_` or `ETCD_` are ignored. */
  readonly environment: Readonly<Record<string, string | undefined>>;
  /** Reads the file that `config-file` names. */
  readonly readFile: (path: string) => Buffer;
  /** Whether a member has run in this data directory. `initial-cluster` need not match such a member. Default: no. */
  readonly hasData?: (dataDir: string) => boolean;
  /**
   * Whether the caller needs only the options that all members share, so this host need not be a member. Default: no.
   */
  readonly isForAnyMember?: boolean;
  /** Whether the caller only restores data, so that the listen URLs may be given later, at the start. Default: no. */
  readonly isForRestore?: boolean;
  /** Whether the caller only uses the member that another process runs. Default: no. */
  readonly isForGuest?: boolean;
  /** Whether an option without effect is refused. Default: it causes a warning, so that etcd's configurations work. */
  readonly refusesIdleOptions?: boolean;
};

export type ParsedConfiguration = {
  readonly configuration: ServerConfiguration;
  /**
   * Probable mistakes that do not prevent the start, one line each: a harmless misspelt variable, a flag of etcd
   * without effect, a value that means something else to etcd, or a very large quota.
   */
  readonly warnings: readonly string[];
};

const optionNames = Object.values(options).map((option) => option.name);
const switches = Object.values<Option<unknown>>(options)
  .filter((option) => option.type.isSwitch)
  .map((option) => option.name);
const etcdOnly = etcdFlags.map((flag) => flag.name).filter((name) => !optionNames.includes(name));

/**
 * Reads the configuration of a member. From highest to lowest, the priority is: flag, `QUORATE_` variable, `ETCD_`
 * variable, file, default. Throws a `ConfigurationError` with all problems.
 */
export function parseConfiguration(sources: ConfigurationSources): ParsedConfiguration {
  const { configuration, warnings } = readConfiguration(sources);
  return { configuration, warnings: warnings.map(String) };
}

/** Like `parseConfiguration`, but the warnings stay structured, so that the caller can word their advice. */
export function readConfiguration(sources: ConfigurationSources): {
  readonly configuration: ServerConfiguration;
  readonly warnings: readonly Wording[];
  /** Maps each warning that a value overrides the configuration file to the name of its option. */
  readonly overrides: ReadonlyMap<Wording, string>;
} {
  const { environment } = sources;
  const commandLine = readCommandLine(sources.flags, [...optionNames, configFileOption.name], switches);
  const flags = commandLine.values;
  const withoutFile = { flags, environment, file: emptyFile };
  refuseMisplacedSecrets(withoutFile);
  const path = findValue(configFileOption.name, withoutFile);
  const hasFile = path !== null && !isEmpty(path);
  const file = hasFile ? readFile(readValue(path, anyText), sources.readFile) : emptyFile;
  refuseMisplacedSecrets({ flags: new Map(), environment: {}, file });
  const unknown = unknownVariables(environment);
  const findings: Findings = {
    problems: [
      ...commandLine.problems,
      ...markedVariables(environment),
      ...unknown.problems,
      ...file.problems,
    ],
    warnings: [...unknown.warnings, ...commandLine.warnings, ...(file.warnings ?? [])],
  };
  const given = { flags, environment, file };
  const stated: Partial<Record<OptionKey, unknown>> = {};
  const origins: Record<string, Origins[string]> = {};
  const overrides = new Map<Wording, string>();
  for (const [key, option] of Object.entries(options) as [OptionKey, AnyOption][]) {
    const found = findValue(option.name, given);
    if (found === null) continue;
    const value = readOption(option, found, findings);
    if (value !== undefined) stated[key] = value;
    const isPath = typeof value === 'string' && ['FILE', 'DIR'].includes(option.type.placeholder);
    if (found.kind !== 'flag')
      origins[option.name] = { source: found.source, ...(isPath && { path: value }) };
    for (const warning of hasFile ? besideFile(option, found, value, file) : []) {
      findings.warnings.push(warning);
      overrides.set(warning, option.name);
    }
  }
  const idle = [...checkEtcdFlags(given, findings.problems), ...idleValues(stated as StatedOptions)];
  if (sources.refusesIdleOptions === true)
    findings.problems.push(
      ...idle.map((each) => ({ source: null, message: advice`${each}. Change or remove it` })),
    );
  else findings.warnings.push(...idle.map((each) => withOrigins(each, origins)));
  const { causes = [] } = file;
  if (findings.problems.length > 0) throw new ConfigurationError([...causes, ...findings.problems]);
  const notes: Wording[] = [];
  let used = withoutStaleCluster(
    namingOrigins(origins, causes, () => withSecretDefaults(stated as StatedOptions, undefined, sources)),
    sources,
    notes,
  );
  // As in etcd, listen URLs from a flag or a variable need advertise-client-urls. Only those from a file get a guess.
  if (findValue(options.listenClientUrls.name, given)?.kind === 'file') used = withClientUrls(used, notes);
  const configuration = namingOrigins(origins, causes, () => completeConfiguration(used, origins));
  namingOrigins(origins, causes, () => refuseUnsafe(configuration, used, given, sources));
  const empty = emptyOptions(given, used);
  const risks = [...notes, ...riskyValues(configuration, used, sources)].map((risk) =>
    withOrigins(risk, origins),
  );
  return { configuration, warnings: [...findings.warnings, ...empty, ...risks], overrides };
}

/** Refuses a member that would leak or lose data. A caller that runs no member opens no port and writes no backup. */
function refuseUnsafe(
  configuration: ServerConfiguration,
  stated: StatedOptions,
  given: GivenValues,
  { isForAnyMember, isForRestore, isForGuest }: ConfigurationSources,
): void {
  if (isForAnyMember === true || isForRestore === true || isForGuest === true) return;
  const problems = [
    ...openStoreProblems(configuration),
    ...unsafeBackupProblems(stated, configuration.dataDir, given),
  ];
  if (problems.length > 0) throw new ConfigurationError(problems);
}

/** As in etcd, a member with data starts even if `initial-cluster` does not match it: its log lists the members. */
function withoutStaleCluster(
  stated: StatedOptions,
  { hasData }: ConfigurationSources,
  warnings: Wording[],
): StatedOptions {
  const misfit = misfitOfInitialCluster(stated);
  if (misfit === null || hasData?.(dataDirOf(stated)) !== true) return stated;
  warnings.push(
    advice`${setting('initial-cluster')} is ignored: ${misfit}, and the data directory has the members; ${{ kind: 'correct-members' }}`,
  );
  const { initialCluster: _, ...rest } = stated;
  return rest;
}

function withClientUrls(stated: StatedOptions, warnings: Wording[]): StatedOptions {
  if (stated.advertiseClientUrls !== undefined) return stated;
  const advertiseClientUrls = guessedClientUrls(stated.listenClientUrls ?? []);
  if (advertiseClientUrls === null) return stated;
  warnings.push(
    advice`clients are told to connect to ${advertiseClientUrls.join(', ')}, which is a guess; set ${setting('advertise-client-urls')}`,
  );
  return { ...stated, advertiseClientUrls };
}

type AnyOption = (typeof options)[OptionKey];

type Findings = { readonly problems: Problem[]; readonly warnings: Wording[] };

/** The value of an option. Undefined if it stands for the default, or is malformed. */
function readOption(option: AnyOption, found: GivenValue, { problems, warnings }: Findings): unknown {
  if (option === options.clusterSecretFile && (found.written === null || isEmpty(found))) {
    // A template whose variable was not set must not start a member without protection.
    problems.push({ source: found.source, message: 'is empty; give the path of the file, or leave it out' });
  }
  // An unset variable must not start an empty store elsewhere. etcd's sample file has the key without a value.
  if (option === options.dataDir && found.kind !== 'file' && isEmpty(found)) {
    const message = 'is empty; give the directory, or leave it out for NAME.quorate in the working directory';
    problems.push({ source: found.source, message });
  }
  // Shells and systemd pass on what an editor has left in their files. Such a value would name another directory or backup.
  if (found.kind !== 'file' && /[\r\ufffd]/.test(found.written)) {
    problems.push({
      source: found.source,
      message: `has a carriage return or invalid bytes; ${savePlainly}`,
    });
    return undefined;
  }
  // As in etcd, an empty value means the derived default.
  const mayBeEmpty = 'derivedDefault' in option || option.mayBeEmpty === true;
  if (found.written === null || (isEmpty(found) && mayBeEmpty)) return undefined;
  const flag = findEtcdFlag(option.name);
  const warn = (difference: string): void =>
    void warnings.push(advice`${placeOf(option, found)} ${difference}`);
  const meant = flag === null ? found : asInEtcd(flag, found, warn);
  try {
    return meant === null ? undefined : readValue<unknown>(meant, option.type);
  } catch (error) {
    if (!(error instanceof MalformedValue)) throw error;
    problems.push({ source: found.source, message: adviceOf(error) });
    return undefined;
  }
}

/**
 * With a configuration file, etcd ignores its variables and flags, but Quorate applies them. Warns about a variable
 * that makes a difference, because a unit or an image may have set it, and about a flag that contradicts the file.
 */
function besideFile(
  option: AnyOption,
  found: GivenValue,
  value: unknown,
  file: ConfigurationFile,
): readonly string[] {
  if (found.kind === 'file' || found.kind === 'variable' || findEtcdFlag(option.name) === null) return [];
  const entry = fileValue(option.name, file);
  // A key without a value, as in etcd's sample files, sets nothing that a flag could override.
  const overridden = entry?.written === null ? null : entry;
  if (overridden === null && found.kind === 'flag') return [];
  const preset = 'default' in option ? option.default : undefined;
  // The overridden value is not used, so its problems are discarded.
  const other =
    overridden === null ? undefined : readOption(option, overridden, { problems: [], warnings: [] });
  if (isDeepStrictEqual(value ?? preset, other ?? preset)) return [];
  const effect =
    overridden === null ? 'counts beside the configuration file' : `overrides ${overridden.source}`;
  return [`${found.source}=${found.written} ${effect}; etcd would ignore it and read only the file`];
}

function namingOrigins<Result>(origins: Origins, causes: readonly Problem[], work: () => Result): Result {
  try {
    return work();
  } catch (error) {
    if (!(error instanceof ConfigurationError)) throw error;
    throw new ConfigurationError([
      ...causes,
      ...error.problems.map((problem) => ({ ...problem, message: withOrigins(adviceOf(problem), origins) })),
    ]);
  }
}

/** An empty value usually comes from a template whose variable was not set. */
function emptyOptions(given: GivenValues, stated: StatedOptions): readonly Wording[] {
  return optionNames.filter(warnsIfEmpty).flatMap((name) => {
    const found = findValue(name, given);
    if (found === null || !(found.written === null || isEmpty(found))) return [];
    const effect =
      name === options.dataDir.name
        ? `is empty, so the data directory is ${dataDirOf(stated)} in the working directory; give a value, or leave it out`
        : emptyBackupOption(name, stated.backupUrl);
    return [advice`${placeOf({ name }, found)} ${effect}`];
  });
}

/** Checks etcd's flags that are not options. An unsupported flag is a problem. Describes the flags without effect. */
function checkEtcdFlags(given: GivenValues, problems: Problem[]): readonly Wording[] {
  const idle: Wording[] = [];
  for (const flag of etcdFlags) {
    if (flag.kind === 'same' || flag.kind === 'differs') continue;
    const found = findValue(flag.name, given);
    if (found === null || isEtcdDefault(flag, found)) continue;
    if (flag.kind === 'idle') {
      idle.push(advice`${placeOf(flag, found)} changes nothing: ${flag.note}`);
    } else {
      const only = flag.default === '' ? 'leave it out' : `it can only be ${flag.default}`;
      problems.push({ source: found.source, message: `is not supported: ${flag.note}; ${only}` });
    }
  }
  return idle;
}

const emptyFile: ConfigurationFile = { values: new Map(), problems: [] };

function readFile(path: string, read: (path: string) => Buffer): ConfigurationFile {
  let content: Buffer;
  try {
    content = read(path);
  } catch (error) {
    const message = `cannot be read: ${messageOf(error)}`;
    return { values: new Map(), problems: [{ source: `configuration file ${path}`, message }] };
  }
  if (content.byteLength > configurationFileMaxBytes) {
    const message = `has ${content.byteLength} bytes; a configuration file has at most ${configurationFileMaxBytes}`;
    return { values: new Map(), problems: [{ source: path, message }] };
  }
  const text = decodeTextFile(content, {
    refuse: (message) => new ConfigurationError([{ source: path, message }]),
    allowsInvalidBytes: true,
  });
  return readConfigurationFile(path, text, [...optionNames, ...etcdOnly]);
}

/** The byte order mark of a file of variables becomes a part of the first name, which would hide that option. */
function markedVariables(environment: ConfigurationSources['environment']): Problem[] {
  return Object.keys(environment)
    .filter((name) => /^\ufeff(?:ETCD|QUORATE)_/.test(name))
    .map((name) => ({ source: name.slice(1), message: `follows a byte order mark; ${savePlainly}` }));
}
