import {
  type Api,
  type ApiOptions,
  callTimes,
  CallStatistics,
  ClusterReports,
  LoginAttempts,
  PasswordHashes,
  Publication,
} from '@quorate/api/internal';
import type { BackupState } from '@quorate/protocol';
import { logged } from '@quorate/protocol/internal';
import { type Logger, type Replica, ReplicaError } from '@quorate/replica';
import { CleanupStack } from '@quorate/replica/internal';
import { NodeFileSystem } from '@quorate/storage/node';
import { BcryptThreads } from './authentication/bcrypt-threads.ts';
import { openTokens } from './authentication/open-tokens.ts';
import { defaultBudgetBytes, divideBudget } from './configuration/memory-budget.ts';
import { networkUrls } from './configuration/network-address.ts';
import { defaultBcryptCost, frontOptions } from './configuration/options.ts';
import { retentionOf } from './configuration/retention.ts';
import type { ServerConfiguration } from './configuration/server-configuration.ts';
import { Fronts } from './fronts/fronts.ts';
import { announce, announceReady } from './lifecycle/announce.ts';
import { BackupSchedule } from './lifecycle/backup/backup-schedule.ts';
import type { MemberBackup } from './lifecycle/backup/member-backup.ts';
import { type MemberHost, openConfiguredMember } from './lifecycle/configured-member.ts';
import { discoverMembers } from './lifecycle/discovery/discover-members.ts';
import { type Dns, SystemDns } from './lifecycle/discovery/dns.ts';
import { compareWithLog } from './lifecycle/joining/compare-with-log.ts';
import { discardFalseStart } from './lifecycle/joining/discard-false-start.ts';
import { type Ports, takePorts } from './lifecycle/ports.ts';
import { restartAlone } from './lifecycle/recovery/restart-alone.ts';
import { RepairingServer } from './lifecycle/repairing-server.ts';
import type { RunningServer } from './lifecycle/running-server.ts';
import { toServerError } from './lifecycle/to-server-error.ts';
import { MemberSecurity } from './network/member-security.ts';
import { AuditLog } from './observability/audit-log.ts';
import { Diagnosis } from './observability/diagnosis/diagnosis.ts';
import { historyState } from './observability/diagnosis/history-state.ts';
import { MemberRegistry } from './observability/metrics/member-registry.ts';
import { MetricsHistory } from './observability/reports/metrics-history.ts';
import { OwnState } from './observability/reports/own-state.ts';
import { DiskSpace, readSpace, type Space } from './platform/disk-space.ts';
import { memoryLimitBytes } from './platform/memory-limit.ts';
import { SystemClock } from './platform/system-clock.ts';
import { SystemRandom } from './platform/system-random.ts';
import { ServerError } from './server-error.ts';

export type StartOptions = {
  readonly logger: Logger;
  /** The version of this release. Peers can ask for it. */
  readonly version: string;
  /** Cancels the start, which then rejects with `start-cancelled`. No effect afterwards. */
  readonly signal?: AbortSignal;
  /** DNS for `discovery-srv`. Default: the host's name servers. */
  readonly dns?: Dns;
  /** Whether the process does other work too. The default of `memory-budget-bytes` is smaller then. Default: false. */
  readonly isEmbedded?: boolean;
};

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
  const memory = memoryOf(configuration, options);
  // Closed in reverse order.
  await using parts = new CleanupStack();
  const security = await MemberSecurity.open(configuration, { fileSystem, clock, logger });
  parts.defer(async () => security.close());
  metrics.followCertificates(() => security.expiries());
  const backup = await loadBackup(configuration, logger);
  const ports = await takePorts(configuration, { security, clock, ...memory }, parts);
  const { listenClientUrls: clientListener, listenPeerUrls: peerListener } = ports;
  throwIfCancelled(signal);
  await restartAlone({ configuration, fileSystem, random, logger });
  const founders = memoized(async () =>
    discoverMembers(configuration, { dns: options.dns ?? new SystemDns(), clock, signal }),
  );
  const network = { peerListener, links: security.links };
  const shared = { fileSystem, clock, random, logger, version, metrics, signal };
  const host = { ...shared, ...network, ...memory, backup: backup?.options };
  await discardFalseStart({ ...host, configuration });
  const replica = await openConfiguredMember(configuration, founders, host);
  parts.defer(async () => replica.close());
  throwIfCancelled(signal);
  const { memberId, configuration: inForce } = replica.status();
  for (const warning of compareWithLog(configuration, memberId, inForce)) logger.warn(...logged({}, warning));

  const running: RunningMember = { configuration, replica, host, security, backup, parts };
  const api = await serveClients(running, ports);
  const ready = publish(running, api, clientListener.urls);
  scheduleBackups(running);
  // This runs first when the server closes, while it still serves.
  parts.defer(async () => handOver(running));
  announce(configuration, replica.status(), ports, host);

  const owned = parts.move();
  let closing: Promise<void> | null = null;
  return {
    clientUrls: clientListener.urls,
    metricsUrls: ports.listenMetricsUrls.urls,
    memcachedUrls: ports.memcachedUrl.urls,
    peerUrls: peerListener.urls,
    ready,
    failed: replica.failed,
    methods: api.methods,
    status: () => replica.status(),
    peers: () => metrics.peers(),
    close: async () => {
      closing ??= owned.disposeAsync().then(() => logger.info({}, 'stopped'));
      return closing;
    },
  };
}

function memoryOf(
  { memoryBudgetBytes, maxRequestBytes }: ServerConfiguration,
  { isEmbedded = false }: StartOptions,
): Pick<MemberHost, 'memoryBytes' | 'budget'> {
  const memoryBytes = memoryLimitBytes();
  const budgetBytes = memoryBudgetBytes ?? defaultBudgetBytes(memoryBytes, maxRequestBytes, isEmbedded);
  return { memoryBytes, budget: divideBudget(budgetBytes) };
}

/** A running member, and the parts to close with it in reverse order. */
type RunningMember = {
  readonly configuration: ServerConfiguration;
  readonly replica: Replica;
  readonly host: MemberHost;
  readonly security: MemberSecurity;
  readonly backup: MemberBackup | undefined;
  readonly parts: CleanupStack;
};

/** Publishes the client URLs of this member. Returns `RunningServer.ready`. */
function publish(
  { configuration, replica, host, parts }: RunningMember,
  api: Api,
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
    timeoutMs: timesOf(configuration).timeoutMaxMs,
    ready: () => {
      api.caughtUp();
      announceReady(listening, logger);
      ready.resolve();
    },
    // The member will never be ready, so no call must wait for that.
    failed: () => api.gate.open(),
  });
  parts.defer(async () => publication.stop());
  publication.start();
  return ready.promise;
}

/** Makes the API, and lets the fronts serve it on their ports. */
async function serveClients(running: RunningMember, ports: Ports): Promise<Api> {
  const { configuration, replica: member, host, parts } = running;
  const { clock, random, logger, metrics, budget } = host;
  const keys = { current: () => member.store.auth.tokenKey };
  const { passwordHash, bcryptCost = defaultBcryptCost } = configuration;
  const bcrypt = new BcryptThreads();
  const passwords = new PasswordHashes({ bcrypt, bcryptCost: passwordHash === 'bcrypt' ? bcryptCost : null });
  parts.defer(async () => bcrypt.close());
  const fronts = new Fronts({
    configuration,
    budget,
    member,
    clock,
    random,
    logger,
    times: timesOf(configuration),
    requestMaxBytes: configuration.maxRequestBytes,
    electionTimeoutMs: configuration.electionTimeout,
    watchProgressIntervalMs: configuration.watchProgressNotifyInterval,
    etcdDatabase: configuration.clientSnapshotFormat === 'etcd' ? await loadEtcdDatabase(logger) : undefined,
    scratch: {
      fileSystem: host.fileSystem,
      path: `${configuration.dataDir}/snapshot`,
      space: async () => readSpace(`${configuration.dataDir}/snapshot`),
    },
    authentication: {
      tokens: await openTokens(configuration, keys, clock, logger),
      passwords,
      attempts: new LoginAttempts(clock),
    },
    audit: await openAuditLog(running),
    metrics: async () => metrics.read(),
    ...observe(running),
  });
  parts.defer(async () => fronts.drain(clock));
  for (const option of frontOptions) {
    const listener = ports[option];
    if (listener.urls.length === 0) continue;
    const front = fronts.open(option);
    listener.serve((socket) => front.accept(socket));
    parts.defer(() => listener.stopListening());
  }
  return fronts.api;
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

/** Connects the metrics, the reports and the diagnosis to the member. */
function observe(running: RunningMember): Pick<ApiOptions, 'statistics' | 'diagnosis' | 'reports'> {
  const { configuration, replica: member, host, security, parts } = running;
  const { fileSystem, clock, version, metrics } = host;
  const { dataDir: dataDirectory, plaintextUrls = [] } = configuration;
  const statistics = new CallStatistics();
  const disk = new DiskSpace(dataDirectory);
  const space = (): Space | null => disk.read();
  metrics.describe({ replica: member, calls: statistics, version, space });
  const history = new MetricsHistory(clock, {
    changes: () => member.store.operations.puts + member.store.operations.deletes,
    writes: statistics.writes,
    reads: statistics.reads,
    flushes: metrics.logFlushes,
    status: () => member.status(),
  });
  parts.defer(() => history.stop());
  const backup = (): BackupState | undefined => running.backup?.report(member.backupStatus());
  const own = new OwnState({ member, history, version, space, security, plaintextUrls, backup });
  member.reportFrom(own);
  const diagnosis = new Diagnosis({
    member,
    version,
    fileSystem,
    dataDirectory,
    plaintextUrls,
    backup,
    history: () => historyState(member.store, retentionOf(configuration)),
  });
  return { statistics, diagnosis, reports: new ClusterReports({ member, own }) };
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

function timesOf({ heartbeatInterval, electionTimeout }: ServerConfiguration): ApiOptions['times'] {
  return callTimes(heartbeatInterval, electionTimeout);
}

function memoized<Result>(work: () => Promise<Result>): () => Promise<Result> {
  let result: Promise<Result> | null = null;
  return async () => (result ??= work());
}

function throwIfCancelled(signal: AbortSignal | undefined): void {
  if (signal?.aborted === true) throw new ServerError('start-cancelled', 'the start was cancelled');
}

/** Loaded at the start, because an upgrade may replace the files of a running member. */
async function loadEtcdDatabase(logger: Logger): Promise<ApiOptions['etcdDatabase']> {
  const { streamEtcdDatabase } = await import('./lifecycle/backup/export-stream.ts');
  return (content) => streamEtcdDatabase(content, logger.child({ component: 'api' }));
}

async function loadBackup(
  { continuousBackup }: ServerConfiguration,
  logger: Logger,
): Promise<MemberBackup | undefined> {
  if (continuousBackup === undefined) return undefined;
  const { openMemberBackup } = await import('./lifecycle/backup/member-backup.ts');
  return openMemberBackup(continuousBackup, logger.child({ component: 'backup' }));
}
