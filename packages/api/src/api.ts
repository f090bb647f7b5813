import {
  authService,
  browseService,
  clusterService,
  diagnosticsService,
  electionService,
  expiringService,
  fastWritesService,
  healthService,
  kvService,
  leadershipService,
  leaseService,
  leasesService,
  lockService,
  maintenanceService,
  type MethodDescription,
  operationsService,
  reportsService,
  sessionsService,
  versionsService,
  watchService,
} from '@quorate/protocol';
import type { Clock, Logger, Random } from '@quorate/replica';
import type { Auditor } from './audit/audit-event.ts';
import type { Authentication } from './auth/authentication.ts';
import type { ApiMethod } from './method.ts';
import { AccessControl, type AccessControlOptions } from './pipeline/access-control.ts';
import { bindMethod } from './pipeline/bind-method.ts';
import { CallLimit, type CallMaxima } from './pipeline/call-limit.ts';
import { LeaderlessStreams } from './pipeline/leaderless-streams.ts';
import { ReadyGate } from './pipeline/ready-gate.ts';
import { refuseIsolated } from './pipeline/refuse-isolated.ts';
import { refuseLearner } from './pipeline/refuse-learner.ts';
import { requireLeader } from './pipeline/require-leader.ts';
import { StreamLimit } from './pipeline/stream-limit.ts';
import type { CallTimes } from './calls/call-context.ts';
import type { CallStatistics } from './metrics/call-statistics.ts';
import { authMethods } from './auth/auth-methods.ts';
import { electionMethods } from './concurrency/election-methods.ts';
import { lockMethods } from './concurrency/lock-methods.ts';
import { browseMethods } from './kv/browse-methods.ts';
import { clusterMethods, type NormalizeUrl } from './cluster/cluster-methods.ts';
import { type Diagnostician, diagnosticsMethods } from './reports/diagnostics-methods.ts';
import { fastWriteMethods } from './batch/fast-write-methods.ts';
import { hashMethods } from './maintenance/hash-methods.ts';
import { HealthMethods } from './reports/health-methods.ts';
import { kvMethods } from './kv/kv-methods.ts';
import { leaseListMethods } from './lease/lease-list-methods.ts';
import { leadershipMethods } from './cluster/leadership-methods.ts';
import { leaseMethods } from './lease/lease-methods.ts';
import { maintenanceMethods } from './maintenance/maintenance-methods.ts';
import { operationMethods } from './batch/operation-methods.ts';
import { reportMethods } from './reports/report-methods.ts';
import type { ClusterReports } from './reports/cluster-reports.ts';
import { sessionMethods } from './session/session-methods.ts';
import { snapshotMethods } from './maintenance/snapshot-methods.ts';
import type { Member } from './member.ts';
import { versionMethods } from './cluster/version-methods.ts';
import { watchMethods } from './watch/watch-methods.ts';

export type ApiOptions = {
  readonly member: Member;
  readonly clock: Clock;
  readonly random: Random;
  readonly logger: Logger;
  readonly times: CallTimes;
  /** The largest command that the member proposes, in bytes. */
  readonly requestMaxBytes: number;
  readonly electionTimeoutMs: number;
  /** The interval of progress responses to watchers that request them, in milliseconds. */
  readonly watchProgressIntervalMs: number;
  readonly statistics: CallStatistics;
  readonly diagnosis: Diagnostician;
  readonly reports: Pick<ClusterReports, 'make'>;
  readonly authentication: Authentication;
  /** The name in the certificate of a client, if it was verified. Default: there are no certificates. */
  readonly certifiedNameOf?: AccessControlOptions['certifiedNameOf'];
  /** Default: every URL stays as it is. */
  readonly normalizePeerUrl?: NormalizeUrl;
  /** Default: 65,536 calls, and 8,192 that wait. */
  readonly callMaxima?: CallMaxima;
  /** Undefined: there is no audit log. */
  readonly audit?: Auditor | undefined;
};

/** The most calls at a time. */
const callsMax = 65_536;
/**
 * The most calls at a time that wait for a lock or an election, maybe for ever. Each begins with a write. One address
 * can have half of them, which is less than the 5,000 unapplied entries at which all writes are refused.
 */
const waitingCallsMax = 8_192;
/** The most calls and streams that wait for the member to get ready. */
const earlyCallsMax = 32_768;
/** The most open streams, in all and on one connection. */
const streamsMax = 32_768;
const connectionStreamsMax = 1_024;
/**
 * The size by which a message may exceed the largest request. So a request that is slightly too large gets an error
 * that says so.
 */
const messageOverheadBytes = 512 * 1024;
/** The time that running calls have to end when the member stops, in milliseconds. */
const drainMs = 2_000;

const services = [
  kvService,
  watchService,
  leaseService,
  leasesService,
  clusterService,
  maintenanceService,
  authService,
  lockService,
  electionService,
  expiringService,
  sessionsService,
  operationsService,
  fastWritesService,
  diagnosticsService,
  reportsService,
  browseService,
  leadershipService,
  versionsService,
  healthService,
];

/** The names of all services. */
export const serviceNames: readonly string[] = services.map((service) => service.serviceName);

/** All methods of all services. */
export const methodDescriptions: readonly MethodDescription<unknown, unknown>[] = services.flatMap(
  (service): MethodDescription<unknown, unknown>[] => Object.values(service.methods),
);

/** What clients may ask of one member. It knows no sockets and no files, and no time but that of its clock. */
export class Api {
  /** By path. */
  readonly methods: ReadonlyMap<string, ApiMethod>;
  /** The largest message that a front should pass on, in bytes. */
  readonly messageMaxBytes: number;
  readonly gate: ReadyGate;
  readonly #options: ApiOptions;
  readonly #calls: CallLimit;
  readonly #streams = new StreamLimit({ streamsMax, connectionStreamsMax });
  readonly #health = new HealthMethods(serviceNames);
  readonly #stopping = new AbortController();
  readonly #access: AccessControl;

  constructor(options: ApiOptions) {
    const { member, clock, electionTimeoutMs, certifiedNameOf = () => null } = options;
    this.#options = options;
    this.#calls = new CallLimit(options.callMaxima ?? { callsMax, waitingCallsMax });
    this.messageMaxBytes = options.requestMaxBytes + messageOverheadBytes;
    this.gate = new ReadyGate({ member, clock, waitingMax: earlyCallsMax });
    this.#access = new AccessControl({
      member,
      tokens: options.authentication.tokens,
      clock,
      certifiedNameOf,
    });
    const guards = [
      this.#calls.guard,
      this.#streams.guard,
      refuseLearner(member),
      requireLeader(member),
      new LeaderlessStreams({ member, clock, electionTimeoutMs }).guard,
      refuseIsolated(member),
    ];
    const bound = { ...options, access: this.#access, gate: this.gate, guards };
    const watch = {
      progressIntervalMs: options.watchProgressIntervalMs,
      fragmentBytes: this.messageMaxBytes,
      random: options.random,
      audit: options.audit,
    };
    const methods = [
      ...kvMethods(member),
      ...watchMethods(member, watch),
      ...leaseMethods(member),
      ...leaseListMethods(member),
      ...sessionMethods(member),
      ...fastWriteMethods(member, options.audit),
      ...operationMethods(member, bound),
      ...lockMethods(member, this.stopping),
      ...electionMethods(member, this.stopping),
      ...clusterMethods(member, options.normalizePeerUrl ?? String),
      ...hashMethods(member),
      ...snapshotMethods(member),
      ...maintenanceMethods(member),
      ...authMethods(member, options.authentication),
      ...diagnosticsMethods(options.diagnosis),
      ...reportMethods(options.reports),
      ...browseMethods(member),
      ...leadershipMethods(member),
      ...versionMethods(member),
      ...this.#health.methods(),
    ];
    this.methods = new Map(methods.map((method) => [method.description.path, bindMethod(method, bound)]));
  }

  /** Aborted when `drain` begins. That ends the calls that wait for a lock or an election. */
  get stopping(): AbortSignal {
    return this.#stopping.signal;
  }

  /** Called once, when the member has applied everything that was committed when it started. Calls wait for that. */
  caughtUp(): void {
    this.#access.caughtUp();
    this.gate.open();
  }

  /**
   * Refuses new calls at once, and waits up to `drainMs` for the running ones. Without a leader it does not wait, because they
   * could not succeed. Streams end last, so that watchers see the effects of those calls. Called once.
   */
  async drain(clock: Clock = this.#options.clock): Promise<void> {
    this.gate.stop();
    this.#health.stop();
    this.#stopping.abort();
    const canAnswer = this.#options.member.status().leader !== null;
    await this.#calls.drain(clock, canAnswer ? drainMs : 0);
    // Let streams send what they already have.
    await new Promise<void>((resolve) => {
      clock.defer(resolve);
    });
    this.#streams.stop();
    this.#access.close();
  }
}
