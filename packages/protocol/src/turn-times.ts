/** The longest turn of a transaction. A client that has died keeps others waiting for the rest of its turn. */
export const holdMaxMs = 5_000;
/** The time of a turn for its requests. */
export const holdMinMs = 250;

/** The turn that a client asks for after a run of this length. */
export function holdMsFor(runMs: number): number {
  return Math.ceil(holdMinMs + 2 * runMs);
}

/** The length of the run for which a client has asked for this turn, as far as a turn can cover it. */
export function runMsOf(holdMs: number): number {
  return Math.min((holdMs - holdMinMs) / 2, holdMaxMs);
}
