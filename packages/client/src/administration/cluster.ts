import {
  clusterService,
  health,
  healthService,
  maintenanceService,
  type Member,
  type MemberAddResponse,
  type StatusResponse,
} from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import type { UnaryMethod } from '../transport/ask-once.ts';
import { QuorateError } from '../quorate-error.ts';
import { withJson } from '../with-json.ts';

/** An entry in the cluster's list of members. */
export type ClusterMember = {
  readonly id: bigint;
  /** Empty if the member was added and has never started. */
  readonly name: string;
  /** The URLs at which other members reach this member. */
  readonly peerUrls: readonly string[];
  /** The URLs at which clients reach this member. Empty if the member has never started. */
  readonly clientUrls: readonly string[];
  /** True if the member receives the log but has no vote. */
  readonly isLearner: boolean;
};

/** The new member, and all members including it. */
export type AddedMember = { readonly member: ClusterMember; readonly members: readonly ClusterMember[] };

/** The status that a member reports about itself. */
export type MemberStatus = {
  /** The endpoint that was asked. */
  readonly endpoint: string;
  readonly clusterId: bigint;
  /**
   * A random id that the cluster gets when it is first started. Each restore or forced recovery creates a new id.
   * Members with the same cluster id but different history ids have different data.
   *
   * Absent if the server is etcd, if the cluster version is below 5, or if the member has not yet learned the id.
   */
  readonly historyId?: bigint;
  readonly memberId: bigint;
  /** The version of the etcd API that the member serves. For Quorate's own version, call `QuorateClient.release`. */
  readonly version: string;
  /** The id of the leader, or 0n if the member knows of none. */
  readonly leader: bigint;
  readonly isLeader: boolean;
  readonly isLearner: boolean;
  readonly term: number;
  /** The highest log index that the member knows to be committed. */
  readonly commitIndex: number;
  /** The highest log index that the member has applied. */
  readonly appliedIndex: number;
  readonly revision: number;
  /** The size of the database on disk. */
  readonly databaseBytes: number;
  /** The part of `databaseBytes` that is in use. */
  readonly databaseInUseBytes: number;
  /**
   * The space quota. The cluster refuses most writes once the size in use reaches the quota. 0 if the member reports no
   * quota.
   */
  readonly quotaBytes: number;
  /** Alarms and faults, as human-readable text. */
  readonly errors: readonly string[];
};

/** gRPC's health check: `serving` means that the member can answer requests. */
export type Health = 'serving' | 'not-serving' | 'unknown';

export function toMembers(response: { readonly members: readonly Member[] }): readonly ClusterMember[] {
  return response.members.map(toMember);
}

export function toAddedMember(response: MemberAddResponse): AddedMember {
  if (response.member === undefined) {
    throw new QuorateError('server-error', 'the answer does not contain the added member', {
      outcome: 'unknown',
    });
  }
  return { member: toMember(response.member), members: toMembers(response) };
}

function toMember(member: Member): ClusterMember {
  return withJson({
    id: member.ID,
    name: member.name,
    peerUrls: member.peerURLs,
    clientUrls: member.clientURLs,
    isLearner: member.isLearner,
  });
}

function toMemberStatus(endpoint: string, response: StatusResponse): MemberStatus {
  const { header } = response;
  const memberId = header?.memberId ?? 0n;
  return withJson({
    endpoint,
    clusterId: header?.clusterId ?? 0n,
    ...(header?.historyId !== undefined && { historyId: header.historyId }),
    memberId,
    version: response.version,
    leader: response.leader,
    isLeader: memberId !== 0n && response.leader === memberId,
    isLearner: response.isLearner,
    term: response.raftTerm,
    commitIndex: response.raftIndex,
    appliedIndex: response.raftAppliedIndex,
    revision: header?.revision ?? 0,
    databaseBytes: response.dbSize,
    databaseInUseBytes: response.dbSizeInUse,
    quotaBytes: response.dbSizeQuota,
    errors: response.errors,
  });
}

function toHealth({ status }: health.HealthCheckResponse): Health {
  if (status === health.HealthCheckResponse_ServingStatus.SERVING) return 'serving';
  return status === health.HealthCheckResponse_ServingStatus.NOT_SERVING ? 'not-serving' : 'unknown';
}

/** Sends a membership change. A member that is not the leader forwards the change to the leader. */
export async function changeMembers<Request extends object, Response extends object>(
  caller: Caller,
  method: UnaryMethod<Request, Response>,
  request: Request,
  options: CallOptions,
): Promise<Response> {
  return caller.call({ method, request, kind: 'write', to: 'leader' }, options);
}

export async function readMembers(
  caller: Caller,
  options: CallOptions & { readonly serializable?: boolean },
): Promise<readonly ClusterMember[]> {
  const request = { linearizable: options.serializable !== true };
  const to = request.linearizable ? 'leader' : 'any';
  const method = clusterService.methods.memberList;
  return toMembers(await caller.call({ method, request, kind: 'read', to }, options));
}

export async function readStatus(caller: Caller, to: Route, options: CallOptions): Promise<MemberStatus> {
  const method = maintenanceService.methods.status;
  const response = await caller.call({ method, request: {}, kind: 'read', to }, options);
  return toMemberStatus(to.endpoint.address, response);
}

export function readHealth(caller: Caller, to: Route | 'any', options: CallOptions): Promise<Health> {
  const method = healthService.methods.check;
  return caller.callFor({ method, request: { service: '' }, kind: 'read', to }, options, toHealth);
}

export async function moveLeader(caller: Caller, to: Route, id: bigint, options: CallOptions): Promise<void> {
  const method = maintenanceService.methods.moveLeader;
  await caller.call({ method, request: { targetID: id }, kind: 'write', to }, options);
}
