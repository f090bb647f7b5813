import type { HistoryClaim } from '@quorate/replica/internal';

/*
 * Every message and call has its sender's claim. It changes at most once in a tick, and its lineage only with the leader. So a
 * connection carries each only when it differs from the last one. Both sides begin without one.
 */

/** The last claim that was sent on a connection, or null before the first. `nothing` if the receiver's release remembers none. */
export type KnownClaim = HistoryClaim | null | 'nothing';

/** What must be sent of a claim after `last`. */
export function changeOf(
  claim: HistoryClaim | undefined,
  last: HistoryClaim | null | undefined,
): HistoryClaim | undefined {
  if (claim === last) return undefined;
  return claim !== undefined && claim.lineage === last?.lineage ? { ...claim, lineage: undefined } : claim;
}

/** Completes the claims that arrive on one connection. */
export class ReceivedClaims {
  #last: HistoryClaim | undefined;

  /** Undefined if the sender's release makes no claims. */
  complete(change: HistoryClaim | undefined): HistoryClaim | undefined {
    if (change === undefined) return this.#last;
    const lineage = change.lineage ?? this.#last?.lineage;
    this.#last = lineage === undefined ? change : { ...change, lineage };
    return this.#last;
  }
}
