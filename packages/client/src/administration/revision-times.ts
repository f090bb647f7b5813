/**
 * The time spans during which revisions were current, as recorded by one member. Times are in milliseconds since 1970.
 */
export type RevisionTimes = {
  readonly clusterId: bigint;
  readonly memberId: bigint;
  /** The wall-clock time of the member that answered. */
  readonly nowMs: number;
  /**
   * The time spans, oldest first. In each span, `revision` was the current revision from `fromMs` to `untilMs`. Not
   * every revision has a span: the list gets sparser further back in time.
   */
  readonly spans: readonly { readonly revision: number; readonly fromMs: number; readonly untilMs: number }[];
};
