/** A client's record of one lease. Times are true times in microseconds. */
export type LeaseRecord = {
  readonly id: bigint;
  readonly client: string;
  readonly ttlSeconds: number;
  /** Whether it is a wall-clock lease, as for the TTL of keys: a new leader takes its end from the wall-clock time. */
  readonly isForKeys?: boolean;
  /** Whether an earlier lease had its id. If so, it must be the last with that id, because the check uses the last one's end. */
  readonly reusesId?: boolean;
  /** The times at which the successful requests for the grant and for renewals were sent. */
  readonly promisedUs: number[];
};
