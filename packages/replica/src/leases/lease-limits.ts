/** Limits how fast leases end and are checkpointed, so that other work continues. */
export type LeaseLimits = {
  /** The most expired leases that a leader revokes in a second. Default 1,000, as in etcd. */
  readonly revokesPerSecondMax: number;
  /** The most leases in the log entry of one lease checkpoint. Default 1,000. */
  readonly checkpointMaxLeases: number;
};

export const defaultLeaseLimits: LeaseLimits = { revokesPerSecondMax: 1000, checkpointMaxLeases: 1000 };
