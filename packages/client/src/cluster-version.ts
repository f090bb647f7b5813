import type { GetVersionsResponse } from '@quorate/protocol';

/** The cluster version, and what the members understand. docs/upgrades.md lists the versions with their releases. */
export type ClusterVersion = {
  readonly version: number;
  /** All members, learners too, by name. */
  readonly members: readonly MemberVersion[];
  /** How long after the upgrade of the last member the version rises by itself, by the options of the member that answered. */
  readonly delayMs: number;
};

export type MemberVersion = {
  readonly id: bigint;
  /** Empty if the member was added and has never started. */
  readonly name: string;
  /** The release of Quorate that it runs. Null if it does not answer. */
  readonly release: string | null;
  /** The highest cluster version that it understands. Null if it does not answer, or its release is too old to say. */
  readonly versionMax: number | null;
  /** True if it has the option `hold-cluster-version`. */
  readonly isHolding: boolean;
};

export function toClusterVersion({ clusterVersion, members, delayMs }: GetVersionsResponse): ClusterVersion {
  return {
    version: clusterVersion,
    members: members.map(({ id, name, release, versionMax, isHolding }) => ({
      id,
      name,
      release: release === '' ? null : release,
      versionMax: versionMax === 0 ? null : versionMax,
      isHolding,
    })),
    delayMs,
  };
}
