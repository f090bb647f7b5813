export const roles = ['client', 'leader', 'followers'] as const;

/** Whose steps are counted. `followers` is the sum of both followers. */
export type Role = (typeof roles)[number];

/** The steps of one role for one operation, to a tenth. */
export type Steps = {
  readonly total: number;
  /** The steps of all but the smallest functions, by a name such as `raft/commit.ts:advanceCommit`. */
  readonly functions: Readonly<Record<string, number>>;
};

export type RowCounts = Readonly<Record<Role, Steps>>;

/** The counts by the name of their row. */
export type Counts = Readonly<Record<string, RowCounts>>;

/** The result of counting one version. Each row is in one of `counts`, `lacking` and `errors`. */
export type Measurement = {
  readonly counts: Counts;
  /** The number of operations over which each row is counted. */
  readonly operations: Readonly<Record<string, number>>;
  /** The rows that need a method which this version's client lacks, each with the name of the method. */
  readonly lacking: Readonly<Record<string, string>>;
  /** The rows whose operations failed or gave a wrong answer, each with the error. */
  readonly errors: Readonly<Record<string, string>>;
};

export function byRole<Value>(valueOf: (role: Role) => Value): Record<Role, Value> {
  return { client: valueOf('client'), leader: valueOf('leader'), followers: valueOf('followers') };
}

export function toTenths(steps: number): number {
  return Math.round(steps * 10) / 10;
}
