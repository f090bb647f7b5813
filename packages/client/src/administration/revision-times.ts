/** The times of revisions, in milliseconds since 1970. `nowMs` is the wall-clock time of the member that answered. */
export type RevisionTimes = {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  readonly nowMs: number;
  /**
   * Each revision was the latest from `fromMs` to `untilMs`. The oldest is first. The older they are, the more revisions
   * between them are left out.
   */
  readonly spans: readonly { readonly revision: number; readonly fromMs: number; readonly untilMs: number }[];
};
