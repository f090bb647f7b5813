import { existsSync } from 'node:fs';
import { mkdir, readdir, readFile, rename, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { decodeTextFile } from '@quorate/text';
import {
  environmentVariableOf,
  flagOf,
  options as serverOptions,
  parseConfiguration,
} from '@quorate/server/configuration';
import { gitIgnore, ignoreInGit } from '@quorate/storage';
import { NodeFileSystem } from '@quorate/storage/node';
import { StoreOwner } from '@quorate/storage/owner';
import { CliError, messageOf, usageError } from '../cli-error.ts';
import { fileError } from '../file-error.ts';
import { certificateFiles } from './cluster-certificates.ts';

/** The options of a local cluster. They are saved with its data, so that it can be started again without options. */
export type ClusterShape = {
  readonly members: number;
  /** The first port of the cluster, which uses two for each member. Null for the default ports. */
  readonly basePort: number | null;
  readonly engine: string;
  readonly replication: string;
  /** Whether members and clients talk by TLS. */
  readonly tls: boolean;
};

/** The options that the command line gives. For others the saved values are used, or the defaults. */
export type RequestedShape = { readonly [Name in keyof ClusterShape]: ClusterShape[Name] | undefined };

export type MemberPlan = Pick<LocalMember, 'name' | 'clientPort' | 'peerPort'> & {
  /** In hexadecimal, as the member itself reports it. */
  readonly id: string;
  /** Null: the member does not serve memcached's protocol. */
  readonly memcachedPort: number | null;
  readonly configFile: string;
  readonly logFile: string;
};

const formatVersion = 1;
const defaultShape: ClusterShape = {
  members: 3,
  basePort: null,
  engine: serverOptions.engine.default,
  replication: serverOptions.replication.default,
  tls: false,
};

/**
 * Determines the options of the cluster in a directory from the command line, the saved options and the defaults.
 * Writes nothing. Throws a CliError if the cluster exists and cannot have the requested options.
 */
export async function resolveShape(directory: string, requested: RequestedShape): Promise<ClusterShape> {
  const before = await readShape(directory);
  const usual = before ?? defaultShape;
  const shape = {
    members: requested.members ?? usual.members,
    basePort: requested.basePort ?? usual.basePort,
    engine: checked('engine', requested.engine ?? usual.engine),
    replication: checked('replication', requested.replication ?? usual.replication),
    tls: requested.tls ?? usual.tls,
  };
  if (before !== null) checkUnchanged(directory, before, shape);
  portsOf(shape);
  return shape;
}

/**
 * Creates the directory, saves the options of the cluster, and writes a configuration file for the `quorate serve` of
 * each member. Members serve memcached's protocol at `memcachedPorts`, if there are any.
 */
export async function writeClusterFiles(
  directory: string,
  shape: ClusterShape,
  memcachedPorts: readonly number[] = [],
): Promise<readonly MemberPlan[]> {
  const refuse = (cause: unknown): never => {
    throw fileError('cannot create', directory, cause);
  };
  const isNew = (await mkdir(directory, { recursive: true, mode: 0o700 }).catch(refuse)) !== undefined;
  await writeJsonFile(join(directory, 'cluster.json'), { formatVersion, ...shape });
  // Release 2.0.0 refuses a directory that has a `.gitignore` and no `cluster.json`.
  if (isNew) await ignoreInGit(new NodeFileSystem(), directory).catch(refuse);
  const members = membersOf(shape);
  const plans: MemberPlan[] = [];
  for (const [index, { name, clientPort, peerPort }] of members.entries()) {
    const memcachedPort = memcachedPorts[index] ?? null;
    const configuration = {
      ...memberConfiguration(directory, shape, name),
      ...(memcachedPort === null ? {} : cacheConfiguration(memcachedPort, shape)),
    };
    const configFile = join(directory, `${name}.json`);
    const content = await writeJsonFile(configFile, configuration);
    const parsed = parseConfiguration({
      flags: [`--config-file=${configFile}`],
      environment: {},
      readFile: () => Buffer.from(content),
    });
    const id = parsed.configuration.memberId.toString(16);
    const logFile = join(directory, `${name}.log`);
    plans.push({ name, id, clientPort, peerPort, memcachedPort, configFile, logFile });
  }
  return plans;
}

/** Throws the `ConfigurationError` that a member with these variables would only write to its log. */
export function checkMemberVariables(
  directory: string,
  shape: ClusterShape,
  environment: Readonly<Record<string, string | undefined>>,
): void {
  parseConfiguration({
    flags: [`--config-file=${join(directory, 'm1.json')}`],
    environment: memberEnvironment(environment),
    readFile: () => Buffer.from(JSON.stringify(memberConfiguration(directory, shape, 'm1'))),
  });
}

/** A member of a local cluster, and its addresses. */
export type LocalMember = {
  readonly name: string;
  readonly clientPort: number;
  readonly peerPort: number;
  readonly clientUrl: string;
  readonly peerUrl: string;
};

export function membersOf(shape: ClusterShape): readonly LocalMember[] {
  const scheme = shape.tls ? 'https' : 'http';
  return portsOf(shape).map(({ client, peer }, index) => ({
    name: `m${index + 1}`,
    clientPort: client,
    peerPort: peer,
    clientUrl: `${scheme}://127.0.0.1:${client}`,
    peerUrl: `${scheme}://127.0.0.1:${peer}`,
  }));
}

/** The content of a member's configuration file. */
export function memberConfiguration(
  directory: string,
  shape: ClusterShape,
  name: string,
): Readonly<Record<string, unknown>> {
  const members = membersOf(shape);
  const { clientUrl, peerUrl } = members.find((member) => member.name === name) as LocalMember;
  const { ca, cert, key } = certificateFiles(directory, name);
  return {
    name,
    'data-dir': join(directory, name),
    'listen-client-urls': [clientUrl],
    'advertise-client-urls': [clientUrl],
    'listen-peer-urls': [peerUrl],
    'initial-advertise-peer-urls': [peerUrl],
    'initial-cluster': Object.fromEntries(members.map((member) => [member.name, member.peerUrl])),
    'initial-cluster-token': 'quorate-up',
    engine: shape.engine,
    replication: shape.replication,
    ...(shape.tls
      ? {
          'trusted-ca-file': ca,
          'cert-file': cert,
          'key-file': key,
          'client-cert-auth': true,
          'peer-trusted-ca-file': ca,
          'peer-cert-file': cert,
          'peer-key-file': key,
          'peer-client-cert-auth': true,
        }
      : {}),
  };
}

/** Replaced values are removed after a while, because caches replace many. */
function cacheConfiguration(port: number, { tls }: ClusterShape): Readonly<Record<string, unknown>> {
  return {
    'memcached-url': [`${tls ? 'memcacheds' : 'memcached'}://127.0.0.1:${port}`],
    'auto-compaction-retention': '5m',
  };
}

/** The port of each member for memcached's protocol: 11211 and the next ones, or those after the other ports. */
export function memcachedPortsOf(shape: ClusterShape): readonly number[] {
  const { members, basePort } = shape;
  const first = basePort === null ? 11_211 : basePort + 2 * members;
  return Array.from({ length: members }, (_, index) => first + index);
}

/** The environment without variables for options in a member's configuration file: they are meant for other members. */
export function memberEnvironment(
  environment: Readonly<Record<string, string | undefined>>,
): Record<string, string | undefined> {
  const options = Object.keys(memberConfiguration('', { ...defaultShape, tls: true }, 'm1'));
  const fixed = new Set([...options, 'memcached-url'].map((name) => environmentVariableOf({ name })));
  return Object.fromEntries(Object.entries(environment).filter(([name]) => !fixed.has(name)));
}

/** The options that members get from this environment, as flags for a terminal that lacks the variables. */
export function memberFlags(environment: Readonly<Record<string, string | undefined>>): string[] {
  const variables = memberEnvironment(environment);
  return Object.values(serverOptions).flatMap((option) => {
    const value = variables[environmentVariableOf(option)];
    return value ? `${flagOf(option)}=${value}` : [];
  });
}

/** The ports of each member. Clients use 2379, 22379, 32379 and so on, or every second port from the base port. */
export function portsOf(shape: ClusterShape): readonly { readonly client: number; readonly peer: number }[] {
  const { members, basePort } = shape;
  return Array.from({ length: members }, (_, index) => {
    const usual = 2_379 + (index === 0 ? 0 : (index + 1) * 10_000);
    const client = basePort === null ? usual : basePort + 2 * index;
    if (client + 1 <= 65_535) return { client, peer: client + 1 };
    throw usageError(
      `--base-port ${basePort} is too high: ${members} members need ports up to ${basePort} + ${2 * members - 1}, at most 65535`,
    );
  });
}

function checkUnchanged(directory: string, before: ClusterShape, shape: ClusterShape): void {
  if (before.tls !== shape.tls) {
    const text = `the members in ${directory} talk ${before.tls ? 'by' : 'without'} TLS, and that cannot change`;
    throw new CliError(text, { hint: 'Give another --data-dir for a new cluster.' });
  }
  if (before.members !== shape.members) {
    throw new CliError(`${directory} has a cluster of ${before.members} members, not ${shape.members}`, {
      hint: 'Omit --members to start it again, or give another --data-dir for a new cluster.',
    });
  }
  // The addresses are part of the members' identities.
  if (before.basePort !== shape.basePort) {
    const { client } = portsOf(before)[0] ?? { client: 0 };
    throw new CliError(`the ports of the cluster in ${directory} start at ${client} and cannot change`, {
      hint: 'Omit --base-port to start it again, or give another --data-dir for a new cluster.',
    });
  }
}

function checked(name: 'engine' | 'replication', value: string): string {
  try {
    return serverOptions[name].type.parseText(value);
  } catch (error) {
    throw usageError(`--${name}: ${messageOf(error)}`);
  }
}

async function readShape(directory: string): Promise<ClusterShape | null> {
  const file = join(directory, 'cluster.json');
  let bytes: Buffer;
  try {
    bytes = await readFile(file);
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== 'ENOENT') throw fileError('cannot read', file, cause);
    const names = existsSync(directory) ? await readdir(directory) : [];
    // The root of a new ext4 volume has `lost+found`, and `rm -r DIR/*` leaves the `.gitignore`.
    if (names.every((name) => name === 'lost+found' || name === gitIgnore)) return null;
    throw new CliError(`${directory} is not empty, but has no cluster of "quorate up"`, {
      hint: 'Give another --data-dir.',
    });
  }
  return parseShape(file, decodeTextFile(bytes, { refuse: (problem) => new CliError(`${file} ${problem}`) }));
}

function parseShape(file: string, text: string): ClusterShape {
  let found: Partial<ClusterShape & { formatVersion: number }>;
  try {
    found = JSON.parse(text) as typeof found;
  } catch (cause) {
    throw new CliError(`${file} is damaged: it is not valid JSON`, { cause });
  }
  if (found.formatVersion !== formatVersion) {
    throw new CliError(
      `${file} has format version ${found.formatVersion}, but this version of quorate reads only ${formatVersion}`,
    );
  }
  const { members = 0, basePort = null, engine = '', replication = '', tls = false } = found;
  return { members, basePort, engine, replication, tls };
}

/** Replaces a file atomically: readers see the old content or the new content. Returns the new content. */
async function writeJsonFile(file: string, value: unknown): Promise<string> {
  const content = `${JSON.stringify(value, null, 2)}\n`;
  try {
    await StoreOwner.of(dirname(file))?.createFile(`${file}.new`, 0o600);
    await writeFile(`${file}.new`, content, { mode: 0o600 });
    await rename(`${file}.new`, file);
    return content;
  } catch (cause) {
    throw fileError('cannot write', file, cause);
  }
}
