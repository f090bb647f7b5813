/** When an acknowledged write began, and when its answer arrived. */
export type AcknowledgedWrite = { readonly beganMs: number; readonly answeredMs: number };

export type Pause = {
  /** The time from the fault to the first acknowledgement of a write that began after the fault. */
  readonly pauseMs: number;
  /** Whether the pause lasted until the end of the measurement. */
  readonly isOpen: boolean;
};

/**
 * The pause that begins at the fault. An earlier write does not end it, because the old leader may have committed that
 * write. Later gaps between answers do not count, because a busy machine causes them too.
 */
export function pauseAtFault(writes: readonly AcknowledgedWrite[], faultMs: number, endMs: number): Pause {
  const answersMs = writes.filter(({ beganMs }) => beganMs > faultMs).map(({ answeredMs }) => answeredMs);
  const resumedMs = Math.min(endMs, ...answersMs);
  return { pauseMs: Math.round(resumedMs - faultMs), isOpen: resumedMs === endMs };
}
