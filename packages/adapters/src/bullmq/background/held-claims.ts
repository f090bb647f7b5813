/** A program that fetches jobs by hand may never end some of them, so the oldest claims are forgotten. */
const claimsMax = 10_000;

/** `sinceMs` is when the claim or its last renewal was requested, by `performance.now()`. */
export type HeldClaim = {
  readonly id: string;
  readonly token: string;
  readonly durationMs: number;
  readonly sinceMs: number;
};

/** The claims of one worker, so that it can renew all of them after an outage. */
export class HeldClaims {
  readonly #claims = new Map<string, HeldClaim>();

  add(claim: HeldClaim): void {
    this.#claims.set(claim.id, claim);
    if (this.#claims.size > claimsMax) this.#claims.delete(this.#claims.keys().next().value as string);
  }

  /** Does nothing if the claim has been removed. */
  update(claim: HeldClaim): void {
    if (this.#claims.get(claim.id)?.token === claim.token) this.#claims.set(claim.id, claim);
  }

  remove(id: string, token: string): void {
    if (this.#claims.get(id)?.token === token) this.#claims.delete(id);
  }

  /** The claims that have used up half of their time. */
  late(): HeldClaim[] {
    return [...this.#claims.values()].filter(({ sinceMs, durationMs }) => isLate(sinceMs, durationMs));
  }
}

/** Whether a call that began at `startMs` has used up half of a claim's time. With a short claim, BullMQ renews soon enough. */
export function isLate(startMs: number, lockDuration: number): boolean {
  return performance.now() - startMs > Math.max(lockDuration / 2, 1_000);
}
