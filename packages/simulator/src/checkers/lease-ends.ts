import { decodeCommand } from '@quorate/kv';
import type { Input, Output, RaftCore } from '@quorate/raft';
import type { MemberIdentity, RunObserver } from '../cluster/run-observer.ts';

/** How a lease ended, and the true time at which a member first knew the entry that ended it as committed. */
export type LeaseEnd = { readonly kind: 'expired' | 'revoked'; readonly atUs: number };

/** Records the ends of leases from the committed log. */
export class LeaseEnds implements RunObserver {
  readonly #nowUs: () => number;
  readonly #ends = new Map<bigint, LeaseEnd>();
  readonly #endsSinceLastGrant = new Map<bigint, LeaseEnd>();
  #lastIndex = 0;

  constructor(nowUs: () => number) {
    this.#nowUs = nowUs;
  }

  /** The end of the first lease with this id, or of the last if it `reusesId`. */
  of(id: bigint, reusesId: boolean): LeaseEnd | null {
    return (reusesId ? this.#endsSinceLastGrant : this.#ends).get(id) ?? null;
  }

  coreStepped(_member: MemberIdentity, _core: RaftCore, _input: Input, output: Output): void {
    for (const entry of output.entriesToApply) {
      // A member that catches up would bring back the end of an earlier lease with the same id.
      if (entry.kind !== 'command' || entry.index <= this.#lastIndex) continue;
      this.#lastIndex = entry.index;
      const { body } = decodeCommand(entry.data);
      if (body.$case === 'leaseGrant') {
        this.#endsSinceLastGrant.delete(body.leaseGrant.ID);
      } else if (body.$case === 'leaseRevoke') {
        const { id, expiredInTerm } = body.leaseRevoke;
        if (expiredInTerm === 0) this.#ended(id, 'revoked');
        else if (expiredInTerm === entry.term) this.#ended(id, 'expired');
      } else if (body.$case === 'expireLeases' && body.expireLeases.term === entry.term) {
        for (const id of body.expireLeases.ids) this.#ended(id, 'expired');
      }
    }
  }

  /** The first end counts, because later ones find no lease. */
  #ended(id: bigint, kind: LeaseEnd['kind']): void {
    for (const ends of [this.#ends, this.#endsSinceLastGrant]) {
      if (!ends.has(id)) ends.set(id, { kind, atUs: this.#nowUs() });
    }
  }
}
