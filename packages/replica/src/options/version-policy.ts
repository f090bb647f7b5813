import { clusterVersionMax } from '@quorate/kv/internal';

/** When the cluster version is raised. */
export type VersionPolicy = {
  /** The highest version that this member understands. Tests lower it, and the member then acts as that release does. */
  readonly max: number;
  /** Whether the version is raised only on request. One member with this setting holds back the whole cluster. */
  readonly isHeld: boolean;
  /** For how long a leader must see that all members understand a higher version before it raises it, in milliseconds. */
  readonly delayMs: number;
};

export const defaultVersionPolicy: VersionPolicy = {
  max: clusterVersionMax,
  isHeld: false,
  delayMs: 3_600_000,
};
