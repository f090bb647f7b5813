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
import type { Authentication } from '../authentication/authentication.ts';
import type { ApiMethod } from './api-method.ts';
import { type BindOptions, bindMethod } from './bind-method.ts';
import { authMethods } from './auth-methods.ts';
import { electionMethods } from './concurrency/election-methods.ts';
import { lockMethods } from './concurrency/lock-methods.ts';
import { browseMethods } from './browse-methods.ts';
import { clusterMethods } from './cluster-methods.ts';
import { diagnosticsMethods } from './diagnostics-methods.ts';
import { fastWriteMethods } from './fast-write-methods.ts';
import { hashMethods } from './hash-methods.ts';
import type { Diagnosis } from '../diagnosis/diagnosis.ts';
import type { HealthMethods } from './health-methods.ts';
import { kvMethods } from './kv-methods.ts';
import { leaseListMethods } from './lease-list-methods.ts';
import { leadershipMethods } from './leadership-methods.ts';
import { leaseMethods } from './lease-methods.ts';
import { maintenanceMethods } from './maintenance-methods.ts';
import { operationMethods } from './operations/operation-methods.ts';
import { reportMethods } from './report-methods.ts';
import type { ClusterReports } from '../reports/cluster-reports.ts';
import { sessionMethods } from './session-methods.ts';
import { snapshotMethods } from './snapshot-methods.ts';
import type { Member } from './member.ts';
import { versionMethods } from './version-methods.ts';
import { watchMethods } from './watch/watch-methods.ts';
import type { WatchSettings } from './watch/watch-session.ts';

export type ApiOptions = BindOptions & {
  readonly member: Member;
  readonly health: HealthMethods;
  /** The largest command that the member proposes, in bytes. */
  readonly requestMaxBytes: number;
  readonly watch: WatchSettings;
  /** Aborted when the server stops. It ends the calls that wait for a lock or an election. */
  readonly stopping: AbortSignal;
  readonly diagnosis: Pick<Diagnosis, 'make' | 'version'>;
  readonly reports: Pick<ClusterReports, 'make'>;
  readonly authentication: Authentication;
};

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

/** Returns all methods. */
export function createApi(options: ApiOptions): readonly ApiMethod[] {
  const methods = [
    ...kvMethods(options.member),
    ...watchMethods(options.member, options.watch),
    ...leaseMethods(options.member),
    ...leaseListMethods(options.member),
    ...sessionMethods(options.member),
    ...fastWriteMethods(options.member, options.audit),
    ...operationMethods(options.member, options),
    ...lockMethods(options.member, options.stopping),
    ...electionMethods(options.member, options.stopping),
    ...clusterMethods(options.member),
    ...hashMethods(options.member),
    ...snapshotMethods(options.member),
    ...maintenanceMethods(options.member),
    ...authMethods(options.member, options.authentication),
    ...diagnosticsMethods(options.diagnosis),
    ...reportMethods(options.reports),
    ...browseMethods(options.member),
    ...leadershipMethods(options.member),
    ...versionMethods(options.member),
    ...options.health.methods(),
  ];
  return methods.map((method) => bindMethod(method, options));
}
