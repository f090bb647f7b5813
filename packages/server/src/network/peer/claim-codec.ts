import type { HistoryClaim } from '@quorate/replica';

/*
 * Every message and call has its sender's `HistoryClaim`. The claim changes at most once per tick, and its lineage
 * changes only with the leader. So a connection carries the claim, and the lineage in it, only when that differs from
 * the last one sent. Both sides of a new connection begin without a claim.
 */

/** The part of `claim` that must be sent to a receiver that already has `last`. Undefined if there is none. */
export function changeOf(
  claim: HistoryClaim | undefined,
  last: HistoryClaim | undefined,
): HistoryClaim | undefined {
  if (claim === last) return undefined;
  return claim !== undefined && claim.lineage === last?.lineage ? { ...claim, lineage: undefined } : claim;
}

/** Reconstructs whole claims from the changes that arrive on one connection. */
export class ReceivedClaims {
  #last: HistoryClaim | undefined;

  /** Applies `change` to the last claim, and returns the result. Undefined before the first claim. */
  complete(change: HistoryClaim | undefined): HistoryClaim | undefined {
    if (change === undefined) return this.#last;
    const lineage = change.lineage ?? this.#last?.lineage;
    this.#last = lineage === undefined ? change : { ...change, lineage };
    return this.#last;
  }
}
