/** A client's record of one lease. Times are true times in microseconds. */
export type LeaseRecord = {
  readonly id: bigint;
  readonly client: string;
  readonly ttlSeconds: number;
  /** Whether it is the time to live of keys, which a new leader judges by the wall clock. */
  readonly isForKeys?: boolean;
  /** Whether an earlier lease had its id. No later one has. */
  readonly reusesId?: boolean;
  /** The times at which the successful requests for the grant and for renewals were sent. */
  readonly promisedUs: number[];
};
