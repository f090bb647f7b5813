import {
  type Authentication,
  CallStatistics,
  ClusterReports,
  LoginAttempts,
  markPublished,
  PasswordHashes,
  Publication,
} from '@quorate/api/internal';
import { AutoCompaction, type Logger, type Replica, ReplicaError } from '@quorate/replica';
import { CleanupStack } from '@quorate/replica/internal';
import { NodeFileSystem } from '@quorate/storage/node';
import { AuditLog } from './observability/audit-log.ts';
import { openTokens } from './authentication/open-tokens.ts';
import { BackupSchedule } from './lifecycle/backup/backup-schedule.ts';
import {
  ClientInterface,
  type ClientInterfaceOptions,
  clientConnectionsMax,
} from './fronts/client-interface.ts';
import { isLocal, networkUrls, parseUrl } from './configuration/network-address.ts';
import type { ServerConfiguration } from './configuration/server-configuration.ts';
import { type MemberHost, openConfiguredMember } from './lifecycle/configured-member.ts';
import { Diagnosis } from './observability/diagnosis/diagnosis.ts';
import { discoverMembers } from './lifecycle/discovery/discover-members.ts';
import { type Dns, SystemDns } from './lifecycle/discovery/dns.ts';
import { compareWithLog } from './lifecycle/joining/compare-with-log.ts';
import { discardFalseStart } from './lifecycle/joining/discard-false-start.ts';
import { ConsolePages } from './fronts/http/console-pages.ts';
import { Listener } from './network/listen/listener.ts';
import { MemberSecurity } from './network/member-security.ts';
import { MemberRegistry } from './observability/metrics/member-registry.ts';
import { DiskSpace, type Space } from './platform/disk-space.ts';
import { SystemClock } from './platform/system-clock.ts';
import { SystemRandom } from './platform/system-random.ts';
import { Course } from './observability/reports/metrics-history.ts';
import { OwnState } from './observability/reports/own-state.ts';
import { RepairingServer } from './lifecycle/repairing-server.ts';
import type { RunningServer } from './lifecycle/running-server.ts';
import { restartAlone } from './lifecycle/recovery/restart-alone.ts';
import { ServerError } from './server-error.ts';
import { toServerError } from './lifecycle/to-server-error.ts';

export type StartOptions = {
  readonly logger: Logger;
  /** The version of this release. Peers can ask for it. */
  readonly version: string;
  /** Cancels the start, which then rejects with `start-cancelled`. No effect afterwards. */
  readonly signal?: AbortSignal;
  /** DNS for `discovery-srv`. Default: the host's name servers. */
  readonly dns?: Dns;
};

/** The most connections of peers, for each URL. */
const peerConnectionsMax = 1024;
/** The most connections to the URLs that serve only metrics and health. */
const probeConnectionsMax = 128;
/** The time that a response needs to reach its client, in milliseconds. */
const answerTravelMs = 50;
/** The time that connections have to end by themselves when the server closes, in milliseconds. */
const closeGraceMs = 2_000;

/**
 * Starts one member. It takes the ports first, because they are most often wrong, and nothing has been written by then.
 * Then it opens the data directory, the log and the engine, connects to the peers, and serves clients. If the state
 * machine is damaged, the member restarts and rebuilds it.
 *
 * Rejects with a `ServerError`, and then leaves nothing behind except files in the data directory.
 */
export async function startServer(
  configuration: ServerConfiguration,
  options: StartOptions,
): Promise<RunningServer> {
  let isRepair = false;
  return RepairingServer.open(async (signal) => {
    try {
      // A repair must not expel the members that have joined since the first start.
      const forceNewCluster = configuration.forceNewCluster && !isRepair;
      const server = await start({ ...configuration, forceNewCluster }, options, signal);
      isRepair = true;
      return server;
    } catch (error) {
      throw toServerError(error);
    }
  }, options);
}

async function start(
  configuration: ServerConfiguration,
  options: StartOptions,
  signal: AbortSignal | undefined,
): Promise<RunningServer> {
  const { logger, version } = options;
  const clock = new SystemClock();
  const random = new SystemRandom();
  const metrics = new MemberRegistry();
  const fileSystem = new NodeFileSystem();
  // Closed in reverse order.
  await using parts = new CleanupStack();
  const security = await MemberSecurity.open(configuration, { fileSystem, clock, logger });
  parts.defer(async () => security.close());
  metrics.followCertificates(() => security.expiries());
  const ports = await takePorts(configuration, security, clock, parts);
  const { clientListener, peerListener, probeListener, memcachedListener } = ports;
  throwIfCancelled(signal);
  await restartAlone({ configuration, fileSystem, random, logger });
  const founders = memoized(async () =>
    discoverMembers(configuration, { dns: options.dns ?? new SystemDns(), clock, signal }),
  );
  const { links } = security;
  const host = { fileSystem, clock, random, logger, version, metrics, peerListener, links, signal };
  await discardFalseStart({ ...host, configuration });
  const replica = await openConfiguredMember(configuration, founders, host);
  parts.defer(async () => replica.close());
  throwIfCancelled(signal);
  const { memberId, configuration: inForce } = replica.status();
  for (const warning of compareWithLog(configuration, memberId, inForce)) logger.warn({}, warning);

  const running: RunningMember = { configuration, replica, host, security, parts };
  const identity = await openIdentity(running);
  const clients = serveClients(running, identity, ports);
  const ready = publish(running, clients, clientListener.urls);
  scheduleBackups(running);
  compactRegularly(running);
  // This runs first when the server closes, while it still serves.
  parts.defer(async () => handOver(running));
  announce(running, clientListener, peerListener);

  const owned = parts.move();
  let closing: Promise<void> | null = null;
  return {
    clientUrls: clientListener.urls,
    metricsUrls: probeListener.urls,
    memcachedUrls: memcachedListener.urls,
    peerUrls: peerListener.urls,
    ready,
    failed: replica.failed,
    methods: clients.methods,
    status: () => replica.status(),
    peers: () => metrics.peers(),
    close: async () => {
      closing ??= owned.disposeAsync().then(() => logger.info({}, 'stopped'));
      return closing;
    },
  };
}

type Ports = Readonly<
  Record<'clientListener' | 'httpListener' | 'memcachedListener' | 'probeListener' | 'peerListener', Listener>
>;

/** Listens on all URLs of the member. Whoever connects waits until it serves. */
async function takePorts(
  configuration: ServerConfiguration,
  security: MemberSecurity,
  clock: SystemClock,
  parts: CleanupStack,
): Promise<Ports> {
  const { listenClientUrls, listenClientHttpUrls, listenMetricsUrls, listenPeerUrls, memcachedUrl } =
    configuration;
  const siblings: Listener[] = [];
  const listen = async (
    urls: readonly string[],
    option: string,
    connectionsMax: number,
    tls = security.acceptClients(),
  ): Promise<Listener> => {
    const listener = await Listener.open({ urls, option, siblings, connectionsMax, tls, clock });
    siblings.push(listener);
    return parts.adopt(listener, async () => listener.close(clock, closeGraceMs));
  };
  const otherUrls = listenClientHttpUrls.filter((url) => !listenClientUrls.includes(url));
  const peerTls = security.acceptPeers();
  return {
    clientListener: await listen(listenClientUrls, 'listen-client-urls', clientConnectionsMax),
    httpListener: await listen(otherUrls, 'listen-client-http-urls', clientConnectionsMax),
    memcachedListener: await listen(memcachedUrl, 'memcached-url', clientConnectionsMax),
    probeListener: await listen(listenMetricsUrls, 'listen-metrics-urls', probeConnectionsMax),
    peerListener: await listen(listenPeerUrls, 'listen-peer-urls', peerConnectionsMax, peerTls),
  };
}

/** A running member, and the parts to close with it in reverse order. */
type RunningMember = {
  readonly configuration: ServerConfiguration;
  readonly replica: Replica;
  readonly host: MemberHost;
  readonly security: MemberSecurity;
  readonly parts: CleanupStack;
};

/** Publishes the client URLs of this member. Returns `RunningServer.ready`. */
function publish(
  { configuration, replica, host, parts }: RunningMember,
  clients: ClientInterface,
  listening: readonly string[],
): Promise<void> {
  const { clock, logger } = host;
  const ready = Promise.withResolvers<void>();
  const publication = new Publication({
    member: replica,
    name: configuration.name,
    clientUrls: configuration.advertiseClientUrls ?? networkUrls(listening),
    clock,
    logger,
    timeoutMs: requestTimeoutMs(configuration),
    beforePublishing: async (call) => {
      await replica.clusterVersion.raiseIfNew(call);
      await markPublished(replica.directory, replica, call);
    },
    ready: () => {
      clients.caughtUp();
      announceReady(listening, logger);
      ready.resolve();
    },
    failed: () => clients.stopWaiting(),
  });
  parts.defer(async () => publication.stop());
  publication.start();
  return ready.promise;
}

/** Who calls, and what is written down about it. */
type Identity = Pick<ClientInterfaceOptions, 'authentication' | 'audit'>;

async function openIdentity(running: RunningMember): Promise<Identity> {
  return { authentication: await openAuthentication(running), audit: await openAuditLog(running) };
}

async function openAuthentication({ configuration, replica, host }: RunningMember): Promise<Authentication> {
  const { clock } = host;
  const keys = { current: () => replica.store.auth.tokenKey };
  return {
    tokens: await openTokens(configuration, keys, clock, host.logger),
    passwords: new PasswordHashes(),
    attempts: new LoginAttempts(clock),
  };
}

/** It is closed after the last call has ended. */
async function openAuditLog({ configuration, host, parts }: RunningMember): Promise<AuditLog | undefined> {
  const { auditLog: path, auditLogCalls: calls } = configuration;
  if (path === null) return undefined;
  const { clock, logger } = host;
  const log = await AuditLog.open({ path, calls, clock, logger: logger.child({ component: 'audit' }) });
  parts.defer(async () => log.close());
  return log;
}

function serveClients(
  { configuration, replica, host, security, parts }: RunningMember,
  identity: Identity,
  { clientListener, httpListener, memcachedListener, probeListener }: Ports,
): ClientInterface {
  const { fileSystem, clock, random, logger, version, metrics } = host;
  const statistics = new CallStatistics();
  const { dataDir: dataDirectory } = configuration;
  const disk = new DiskSpace(dataDirectory);
  const space = (): Space | null => disk.read();
  metrics.describe({ replica, calls: statistics, version, space });
  const course = new Course(clock, {
    changes: () => replica.store.operations.puts + replica.store.operations.deletes,
    writes: statistics.writes,
    reads: statistics.reads,
    flushes: metrics.logFlushes,
    status: () => replica.status(),
  });
  parts.defer(() => course.stop());
  const { plaintextUrls = [] } = configuration;
  const own = new OwnState({ member: replica, course, version, space, security, plaintextUrls });
  replica.reportFrom(own);
  const clients = new ClientInterface({
    member: replica,
    clock,
    logger,
    times: {
      timeoutMaxMs: requestTimeoutMs(configuration),
      // The replica checks deadlines once a heartbeat.
      answerReserveMs: configuration.heartbeatInterval + answerTravelMs,
    },
    requestMaxBytes: configuration.maxRequestBytes,
    electionTimeoutMs: configuration.electionTimeout,
    watchProgressIntervalMs: configuration.watchProgressNotifyInterval,
    random,
    statistics,
    metrics: async () => metrics.read(),
    webAccess: { allowedOrigins: configuration.cors, allowedHosts: configuration.hostWhitelist },
    memcachedPrefix: configuration.memcachedPrefix,
    ...identity,
    diagnosis: new Diagnosis({ member: replica, version, fileSystem, dataDirectory, plaintextUrls }),
    reports: new ClusterReports({ member: replica, own }),
    console: configuration.console ? new ConsolePages() : null,
  });
  parts.defer(async () => clients.drain(clock));
  parts.defer(() => {
    for (const listener of [clientListener, httpListener, memcachedListener]) listener.stopListening();
  });
  parts.defer(() => probeListener.stopListening());
  for (const listener of [clientListener, httpListener]) listener.serve((socket) => clients.accept(socket));
  memcachedListener.serve((socket) => clients.acceptMemcached(socket));
  probeListener.serve((socket) => clients.acceptProbe(socket));
  return clients;
}

function scheduleBackups({ configuration, replica: member, host, parts }: RunningMember): void {
  const { fileSystem, clock, logger } = host;
  const { backupDir, backupInterval, backupKeep, name } = configuration;
  if (backupDir === null) return;
  const schedule = new BackupSchedule({
    member,
    name,
    directory: backupDir,
    intervalMs: backupInterval,
    keep: backupKeep,
    fileSystem,
    clock,
    logger: logger.child({ component: 'backup' }),
  });
  parts.defer(async () => schedule.stop());
  schedule.start();
}

/** Transfers leadership before the stop, so that the cluster needs no election. */
async function handOver({ configuration, replica, host }: RunningMember): Promise<void> {
  const { clock, logger } = host;
  try {
    await replica.handOver({ deadlineMs: clock.monotonicMs() + configuration.electionTimeout });
  } catch (error) {
    if (!(error instanceof ReplicaError)) throw error;
    logger.debug({ err: error }, 'stopping without a leadership transfer');
  }
}

/** As in etcd: five seconds, and two election timeouts for a change of leaders. */
function requestTimeoutMs(configuration: ServerConfiguration): number {
  return 5_000 + 2 * configuration.electionTimeout;
}

function compactRegularly({ configuration, replica, host, parts }: RunningMember): void {
  const { clock, logger } = host;
  const { autoCompaction: policy } = configuration;
  if (policy === null) return;
  const compaction = new AutoCompaction({ policy, member: replica, clock, logger });
  parts.defer(async () => compaction.stop());
  compaction.start();
}

function memoized<Result>(work: () => Promise<Result>): () => Promise<Result> {
  let result: Promise<Result> | null = null;
  return async () => (result ??= work());
}

function throwIfCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
}

/** These are etcd's messages. Scripts wait for them. */
function announceReady(clientUrls: readonly string[], logger: Logger): void {
  logger.info({ clientUrls }, 'ready to serve client requests');
  for (const url of clientUrls) {
    logger.info(
      { traffic: 'grpc+http', address: url.replace(/^\w+:\/\//, '') },
      parseUrl(url).isSecure
        ? 'serving client traffic securely'
        : 'serving client traffic insecurely; this is strongly discouraged!',
    );
  }
}

/** Logs the identity, the addresses and security warnings. */
function announce(
  { configuration, replica, host: { logger } }: RunningMember,
  clientListener: Listener,
  peerListener: Listener,
): void {
  const { name, dataDir, engine, replication } = configuration;
  const { memberId, clusterId, configuration: inForce } = replica.status();
  const members = inForce.addresses;
  const id = memberId.toString(16);
  const cluster = clusterId.toString(16);
  logger.info(
    { id, cluster, members: members.length, dataDir, engine, replication },
    `member ${name} (${id})${members.length === 0 ? '' : ` of ${members.length}`} in cluster ${cluster}; data in ${dataDir}, engine ${engine}, replication ${replication}`,
  );
  const places = ({ urls }: Listener): string => urls.join(', ') || 'no port';
  logger.info(
    { clientUrls: clientListener.urls, peerUrls: peerListener.urls },
    `listening for clients on ${places(clientListener)} and for members on ${places(peerListener)}`,
  );
  const { clientSecurity, peerSecurity, plaintextUrls = [] } = configuration;
  for (const url of plaintextUrls) {
    const remedy = 'make certificates with "quorate certs create", unless you trust the network completely';
    logger.warn(
      { url },
      `INSECURE: ${url} has no TLS: anyone on the network can read and change everything; ${remedy}`,
    );
  }
  const demands = [
    { urls: clientListener.urls, security: clientSecurity, option: 'trusted-ca-file' },
    { urls: peerListener.urls, security: peerSecurity, option: 'peer-trusted-ca-file' },
  ];
  for (const { urls, security, option } of demands) {
    for (const url of urls.filter((each) => !isLocal(parseUrl(each)))) {
      if (parseUrl(url).isSecure && security?.authorities === null) {
        const remedy = `state ${option} to admit only those with a certificate`;
        logger.warn({ url }, `${url} demands no certificates: anyone who reaches it may connect; ${remedy}`);
      }
    }
  }
}
