/** A program that fetches jobs by hand may never end some of them, so the oldest claims are forgotten. */
const claimsMax = 10_000;

/** `sinceMs` is when the claim or its last renewal was requested, by `performance.now()`. */
type HeldClaim = { readonly id: string; readonly token: string; sinceMs: number };

/** The claims of one worker, so that it can renew all of them after an outage. */
export class HeldClaims {
  readonly #claims = new Map<string, HeldClaim>();

  add(id: string, token: string, sinceMs: number): void {
    this.#claims.set(id, { id, token, sinceMs });
    if (this.#claims.size > claimsMax) this.#claims.delete(this.#claims.keys().next().value as string);
  }

  noteRenewal(id: string, token: string): void {
    const claim = this.#claims.get(id);
    if (claim?.token === token) claim.sinceMs = performance.now();
  }

  /** BullMQ's token 0 stands for any claim. */
  remove(id: string, token: string): void {
    if (token === '0' || this.#claims.get(id)?.token === token) this.#claims.delete(id);
  }

  /** The claims that have used up half of their time. The newest come first, because old ones may be abandoned. */
  late(lockDuration: number): readonly Readonly<HeldClaim>[] {
    return [...this.#claims.values()].filter(({ sinceMs }) => isLate(sinceMs, lockDuration)).reverse();
  }
}

/** Whether a call that began at `startMs` has used up half of a claim's time. With a short claim, BullMQ renews soon enough. */
export function isLate(startMs: number, lockDuration: number): boolean {
  return performance.now() - startMs > Math.max(lockDuration / 2, 1_000);
}
