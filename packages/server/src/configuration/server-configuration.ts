import { type Advice, advice, setting, type Wording } from '@quorate/text';
import type { MemberAddress, MemberId } from '@quorate/raft';
import type { AutoCompactionPolicy } from '@quorate/replica';
import { clusterIdentity } from './cluster-identity.ts';
import { ConfigurationError, type Problem } from './configuration-error.ts';
import { type ContinuousBackup, continuousBackupOf } from './continuous-backup.ts';
import { type InitialMember, withOneUrlEach } from './initial-members.ts';
import { budgetMinBytes } from './memory-budget.ts';
import { isOnNetwork, isWildcard, parseUrl } from './network-address.ts';
import { type FrontOption, frontOptions, options, type OptionKey, type StatedOptions } from './options.ts';
import type { Origins } from './origins.ts';
import { ownPeerUrl } from './own-peer-url.ts';
import {
  clientSide,
  exposedUrls,
  peerSide,
  type SecretSource,
  type TlsParameters,
  tlsParameters,
  type TransportSecurity,
  transportSecurity,
} from './transport-security.ts';

/** The options that have a default, as stated or by that default. A front has no URL by default. */
type PlainValues = Required<Pick<StatedOptions, KeyWithDefault | FrontOption>>;

type KeyWithDefault = {
  [Key in OptionKey]: 'default' extends keyof (typeof options)[Key] ? Key : never;
}[OptionKey];

/** The complete and valid configuration of a member: the options that have a default, and what is derived from options. */
export type ServerConfiguration = PlainValues & {
  readonly dataDir: string;
  readonly initialAdvertisePeerUrls: readonly string[];
  readonly initialCluster: readonly InitialMember[];
  /** Null: no retention is configured. */
  readonly autoCompaction: AutoCompactionPolicy | null;
  /** Whether no option says how much history to keep, so that the cluster's default applies. */
  readonly usesDefaultRetention: boolean;
  /** Null: the member has no certificate for clients, and no `https://` URL. */
  readonly clientSecurity: TransportSecurity | null;
  /** Null: the member has no certificate for other members, and no `https://` URL. */
  readonly peerSecurity: TransportSecurity | null;
  /**
   * The cluster secret, which both ports trust. If a port has no certificate file, the secret signs its certificate.
   */
  readonly clusterSecret: SecretSource | undefined;
  readonly tls: TlsParameters;
  /** The URLs at which other hosts reach the member's data without TLS. */
  readonly plaintextUrls: readonly string[];
  /** Whether the member is in protected mode while authentication is disabled. */
  readonly needsLoginFromNetwork: boolean;
  /** Whether protected mode closes a client port that other hosts can reach. */
  readonly hasProtectedPort: boolean;
  /** Undefined: derived at the start from the memory that the process may take. */
  readonly memoryBudgetBytes: number | undefined;
  /**
   * The shortest silence after which followers replace a leader, in milliseconds. Undefined: the full `electionTimeout`.
   */
  readonly electionTimeoutMin: number | undefined;
  /** The directory for periodic snapshots. Null: none are saved. */
  readonly backupDir: string | null;
  readonly continuousBackup: ContinuousBackup | undefined;
  /** Null: there is no audit log. */
  readonly auditLog: string | null;
  /** Null: the URLs that the member listens on. */
  readonly advertiseClientUrls: readonly string[] | null;
  /**
   * The DNS names for `discoverMembers`, or null if `initialCluster` has the members. Before discovery,
   * `initialCluster`, `members` and the ids are those of this member alone, and must not be used to bootstrap a
   * cluster.
   */
  readonly discovery: { readonly domain: string; readonly suffix: string | null } | null;
  /**
   * The advertised peer URL, if `initialCluster` names another host for this member. `discoverMembers` compares the two
   * hosts.
   */
  readonly peerUrlAlias: string | undefined;
  /**
   * Whether `initialClusterToken` was set explicitly. If so, the member joins no cluster with another token.
   */
  readonly hasGivenToken: boolean;
  /** The environment variable or configuration file line that set each option. */
  readonly origins: Origins;
  /** Warnings about this configuration, for `quorate doctor`. The member does not log them. */
  readonly warnings: readonly string[];
  /** With `initialClusterState` `auto`, the ids are valid only if `initialCluster` names this member. */
  readonly memberId: MemberId;
  readonly clusterId: bigint;
  /** The initial members, this one included, sorted by id. */
  readonly members: readonly MemberAddress[];
};

/** The fewest heartbeats in an election timeout. A single lost heartbeat must not cause an election. */
const heartbeatsPerElectionTimeoutMin = 5;

/** The default of `election-timeout-min` is this time, or this number of heartbeat intervals if they take longer. */
const silenceDefault = { ms: 400, heartbeats: 4 };
const heartbeatsPerSilenceMin = 3;

/** Adds the defaults, checks the relations between options, and derives the ids. Throws `ConfigurationError`. */
export function completeConfiguration(stated: StatedOptions, origins: Origins = {}): ServerConfiguration {
  const problems: Problem[] = [];
  const values = withDefaults(stated);
  const { memoryBudgetBytes } = stated;
  const { name, listenClientUrls, listenPeerUrls } = values;
  const { url: peerUrl, alias } = ownPeerUrl(stated, name, listenPeerUrls, problems);
  const initialCluster = withOneUrlEach(stated.initialCluster ?? [{ name, peerUrl }]);
  const complete = {
    ...values,
    dataDir: dataDirOf(stated),
    advertiseClientUrls: stated.advertiseClientUrls ?? null,
    initialAdvertisePeerUrls: [peerUrl],
    peerUrlAlias: alias ?? undefined,
    initialCluster,
    hasGivenToken: stated.initialClusterToken !== undefined,
    discovery: discoveryOf(stated, problems),
    autoCompaction: autoCompactionOf(values),
    usesDefaultRetention: stated.autoCompactionRetention === undefined,
    memoryBudgetBytes,
    electionTimeoutMin: shortestSilence(stated, values, problems),
    ...completeSecurity(stated, values, problems),
    backupDir: stated.backupDir ?? null,
    continuousBackup: continuousBackupOf({ ...stated, ...values }),
    auditLog: stated.auditLog ?? null,
    origins,
    warnings: [],
  };
  checkTiming(complete.heartbeatInterval, complete.electionTimeout, problems);
  checkBudget(memoryBudgetBytes, complete.maxRequestBytes, problems);
  const all =
    complete.initialClusterState === 'auto'
      ? withNewcomer({ name, peerUrl }, initialCluster, problems)
      : initialCluster;
  if (problems.length === 0) checkListed(name, all, problems);
  checkReachable(listenClientUrls, complete.advertiseClientUrls, problems);
  const identity = clusterIdentity(complete.initialClusterToken, all);
  const own = identity.members.find((member) => member.name === name);
  checkDistinct(identity.members, problems);
  if (problems.length > 0 || own === undefined) throw new ConfigurationError(problems);
  return { ...complete, memberId: own.id, clusterId: identity.clusterId, members: identity.members };
}

export function dataDirOf({ dataDir, name = options.name.default }: StatedOptions): string {
  return dataDir ?? `${name}.quorate`;
}

function withDefaults(stated: StatedOptions): PlainValues {
  const values: Partial<Record<OptionKey, unknown>> = {};
  for (const key of frontOptions) values[key] = stated[key] ?? [];
  for (const [key, option] of Object.entries(options) as [OptionKey, object][]) {
    if ('default' in option) values[key] = stated[key] ?? option.default;
  }
  return values as PlainValues;
}

function completeSecurity(stated: StatedOptions, values: PlainValues, problems: Problem[]) {
  const { listenPeerUrls } = values;
  const clientUrls = Object.fromEntries(frontOptions.map((option) => [option, values[option]]));
  const clientSecurity = transportSecurity(clientSide, stated, clientUrls, problems);
  const needsLoginFromNetwork =
    !values.allowAnonymous && !values.allowPlaintext && (clientSecurity?.authorities ?? null) === null;
  const dataUrls = [...values.listenClientUrls, ...values.listenClientHttpUrls, ...values.memcachedUrl];
  return {
    clientSecurity,
    needsLoginFromNetwork,
    hasProtectedPort: needsLoginFromNetwork && dataUrls.map(parseUrl).some(isOnNetwork),
    peerSecurity: transportSecurity(peerSide, stated, { listenPeerUrls }, problems),
    clusterSecret: stated.clusterSecretFile === undefined ? undefined : { file: stated.clusterSecretFile },
    tls: tlsParameters({ ...stated, ...values }, problems),
    plaintextUrls: exposedUrls({ ...clientUrls, listenPeerUrls }).map(([, url]) => url),
  };
}

function discoveryOf(
  {
    discoverySrv: domain = '',
    discoverySrvName: suffix = '',
    initialCluster,
    initialClusterState,
  }: StatedOptions,
  problems: Problem[],
): ServerConfiguration['discovery'] {
  if (domain === '') {
    if (suffix !== '') {
      problems.push(
        conflict(advice`${key('discoverySrvName')} means nothing without ${key('discoverySrv')}`),
      );
    }
    return null;
  }
  if (initialClusterState === 'auto') {
    problems.push(
      conflict(
        advice`${key('initialClusterState')} auto needs the names of the initial members: set ${key('initialCluster')} instead of ${key('discoverySrv')}`,
      ),
    );
  }
  if (initialCluster !== undefined) {
    problems.push(
      conflict(
        advice`${key('discoverySrv')} and ${key('initialCluster')} both name the members; set one of them`,
      ),
    );
  }
  return { domain, suffix: suffix === '' ? null : suffix };
}

function autoCompactionOf({
  autoCompactionMode: mode,
  autoCompactionRetention: retention,
}: PlainValues): AutoCompactionPolicy | null {
  if (retention.kind === 'number' && retention.number === 0) return null;
  if (mode === 'periodic') {
    const retentionMs = retention.kind === 'time' ? retention.ms : retention.number * 3_600_000;
    return { mode, retentionMs };
  }
  // etcd takes the nanoseconds of a time for the number of revisions to keep, and so never compacts.
  return retention.kind === 'number' ? { mode, revisions: retention.number } : null;
}

function checkTiming(heartbeatInterval: number, electionTimeout: number, problems: Problem[]): void {
  const leastMs = heartbeatInterval * heartbeatsPerElectionTimeoutMin;
  if (electionTimeout >= leastMs) return;
  problems.push(
    conflict(
      advice`${key('electionTimeout')} (${electionTimeout} ms) must be at least ${heartbeatsPerElectionTimeoutMin} times ${key('heartbeatInterval')} (${heartbeatInterval} ms); set it to ${leastMs} or more`,
    ),
  );
}

function shortestSilence(
  stated: StatedOptions,
  { heartbeatInterval, electionTimeout, reads }: PlainValues,
  problems: Problem[],
): number | undefined {
  const { electionTimeoutMin: statedMs } = stated;
  const leastMs = heartbeatInterval * heartbeatsPerSilenceMin;
  if (statedMs !== undefined && (statedMs < leastMs || statedMs > electionTimeout)) {
    problems.push(
      conflict(
        advice`${key('electionTimeoutMin')} (${statedMs} ms) must be at least ${heartbeatsPerSilenceMin} times ${key('heartbeatInterval')} (${heartbeatInterval} ms), and at most ${key('electionTimeout')} (${electionTimeout} ms)`,
      ),
    );
  }
  // A leader's read lease relies on followers waiting the full election timeout.
  if (reads === 'lease') return undefined;
  if (statedMs !== undefined || stated.electionTimeout !== undefined) return statedMs;
  return Math.max(silenceDefault.ms, silenceDefault.heartbeats * heartbeatInterval);
}

function checkBudget(budgetBytes: number | undefined, requestBytes: number, problems: Problem[]): void {
  const minBytes = budgetMinBytes(requestBytes);
  if (budgetBytes === undefined || budgetBytes >= minBytes) return;
  const format = (bytes: number): string => options.memoryBudgetBytes.type.format(bytes);
  problems.push(
    conflict(
      advice`${key('memoryBudgetBytes')} (${format(budgetBytes)}) has no room for a request of ${key('maxRequestBytes')} (${format(requestBytes)}); set it to ${format(minBytes)} or more, or allow smaller requests only`,
    ),
  );
}

/** The initial members plus this member. With `initial-cluster-state` `auto`, this member need not be listed. */
function withNewcomer(
  own: InitialMember,
  initialMembers: readonly InitialMember[],
  problems: Problem[],
): readonly InitialMember[] {
  if (initialMembers.some(({ name }) => name === own.name)) return initialMembers;
  const other = initialMembers.find(({ peerUrl }) => peerUrl === own.peerUrl);
  if (other !== undefined) {
    problems.push(
      conflict(
        advice`${key('initialCluster')} gives the URL of ${own.name}, ${own.peerUrl}, to ${other.name}; set ${key('initialAdvertisePeerUrls')}`,
      ),
    );
  }
  return [...initialMembers, own];
}

/** `initial-cluster` must have this member. */
function checkListed(name: string, initialCluster: readonly InitialMember[], problems: Problem[]): void {
  const names = initialCluster.map((member) => member.name);
  if (names.includes(name)) return;
  problems.push(
    conflict(
      advice`${key('name')} ${name} is not in ${key('initialCluster')}, which names ${names.join(', ')}; correct one of them`,
    ),
  );
}

function checkReachable(
  listenClientUrls: readonly string[],
  advertiseClientUrls: readonly string[] | null,
  problems: Problem[],
): void {
  const wildcard = listenClientUrls.find((url) => isWildcard(parseUrl(url)));
  if (wildcard === undefined || advertiseClientUrls !== null) return;
  problems.push(conflict(advice`clients cannot connect to ${wildcard}; set ${key('advertiseClientUrls')}`));
}

/**
 * Two members with the same id would be one member with two votes. Hashing makes that improbable, but not impossible.
 */
function checkDistinct(members: readonly MemberAddress[], problems: Problem[]): void {
  for (const [position, member] of members.entries()) {
    const other = members[position + 1];
    if (other !== undefined && other.id === member.id) {
      problems.push(
        conflict(
          advice`${member.name} and ${other.name} get the same id; change ${key('initialClusterToken')}`,
        ),
      );
    }
  }
}

function key(option: OptionKey): Advice {
  return setting(options[option]);
}

function conflict(message: Wording): Problem {
  return { source: null, message };
}
