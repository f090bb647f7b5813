/** The times of revisions, in milliseconds since 1970. `nowMs` is the wall-clock time of the member that answered. */
export type RevisionTimes = {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly nowMs: number;
  /**
   * Each revision was the current one from `fromMs` to `untilMs`. Sorted oldest first. The list is a sample, which gets
   * sparser with age.
   */
  readonly spans: readonly { readonly revision: number; readonly fromMs: number; readonly untilMs: number }[];
};
