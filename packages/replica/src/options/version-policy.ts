import { clusterVersionMax } from '@quorate/kv';

/** The lowest cluster version at which a member serves clients. Neither the hold nor the delay applies below it. */
export const servedVersionMin = 6;

/** When the cluster version is raised. */
export type VersionPolicy = {
  /** The highest version that this member understands. Tests lower it to write data of an earlier version. */
  readonly max: number;
  /** Whether the version is raised only on request. One member with this setting holds back the whole cluster. */
  readonly isHeld: boolean;
  /** For how long a leader must see that all members understand a higher version before it raises it, in milliseconds. */
  readonly delayMs: number;
  /** Names the release of an older process that may take this member over, or returns null. Such a process prevents a raise. */
  readonly olderSuccessor?: () => string | null;
};

export const defaultVersionPolicy: VersionPolicy = {
  max: clusterVersionMax,
  isHeld: false,
  delayMs: 3_600_000,
};
