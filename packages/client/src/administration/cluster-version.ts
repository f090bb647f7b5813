import { diagnosticsService, type GetVersionsResponse } from '@quorate/protocol';
import type { CallOptions } from '../calls/call-options.ts';
import type { Caller } from '../calls/caller.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import { QuorateError } from '../quorate-error.ts';
import { withDeepJson } from '../with-json.ts';

/**
 * The cluster version, and the versions that the members support. The cluster version is a number that decides which
 * features the cluster uses. docs/operating/upgrades.md says what it means for an upgrade.
 */
export type ClusterVersion = {
  readonly version: number;
  /** All members, including learners, sorted by name. */
  readonly members: readonly MemberVersion[];
  /**
   * How long the cluster waits after the last member has been upgraded, before it raises the cluster version
   * automatically. This is the setting of the member that answered the request.
   */
  readonly delayMs: number;
  /**
   * Whether the replication mode `nilext` is on. In that mode, the cluster accepts writes that complete in one round
   * trip.
   */
  readonly isNilext: boolean;
  /**
   * The revision at which the cluster version was raised from 4 to a later version. Absent if that has not happened.
   *
   * Writing a key with a TTL attaches the key to an automatically created lease. At version 4, the cluster discards
   * such a lease as soon as the lease's last key is deleted. So the cluster may no longer know the TTL of a key that
   * was deleted before this revision.
   */
  readonly version4EndRevision?: number;
};

export type MemberVersion = {
  readonly id: bigint;
  /** Empty if the member was added and has never started. */
  readonly name: string;
  /** The release of Quorate that the member runs. Null if the member does not answer. */
  readonly release: string | null;
  /**
   * The highest cluster version that the member supports. Null if the member does not answer, or is too old to report it.
   */
  readonly versionMax: number | null;
  /** True if the member runs with the option `hold-cluster-version`. */
  readonly isHolding: boolean;
};

/** The release of Quorate at an endpoint. Null if the endpoint runs another server, such as etcd. */
export async function readRelease(caller: Caller, to: Route, options: CallOptions): Promise<string | null> {
  const method = diagnosticsService.methods.release;
  try {
    return (await caller.call({ method, request: {}, kind: 'read', to }, options)).version;
  } catch (error) {
    if (!(error instanceof QuorateError) || error.code !== 'unimplemented') throw error;
    // Neither etcd nor Quorate 0.1.0 has this method. Only the error message tells the two apart.
    return error.message === `there is no method ${method.path}` ? '0.1.0' : null;
  }
}

export function toClusterVersion({
  clusterVersion,
  members,
  delayMs,
  isNilext,
  version4EndRevision,
}: GetVersionsResponse): ClusterVersion {
  return withDeepJson({
    version: clusterVersion,
    members: members.map(({ id, name, release, versionMax, isHolding }) => ({
      id,
      name,
      release: release === '' ? null : release,
      versionMax: versionMax === 0 ? null : versionMax,
      isHolding,
    })),
    delayMs,
    isNilext,
    ...(version4EndRevision !== undefined && { version4EndRevision }),
  });
}
