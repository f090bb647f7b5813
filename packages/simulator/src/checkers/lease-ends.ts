import { decodeCommand } from '@quorate/kv';
import type { Input, Output, RaftCore } from '@quorate/raft';
import type { MemberIdentity, RunObserver } from '../cluster/run-observer.ts';

/** How a lease ended, and the true time at which a member first knew the entry that ended it as committed. */
export type LeaseEnd = { readonly kind: 'expired' | 'revoked'; readonly atUs: number };

/** Records the ends of leases from the committed log. */
export class LeaseEnds implements RunObserver {
  readonly #nowUs: () => number;
  readonly #ends = new Map<bigint, LeaseEnd>();

  constructor(nowUs: () => number) {
    this.#nowUs = nowUs;
  }

  of(id: bigint): LeaseEnd | null {
    return this.#ends.get(id) ?? null;
  }

  coreStepped(_member: MemberIdentity, _core: RaftCore, _input: Input, output: Output): void {
    for (const entry of output.entriesToApply) {
      if (entry.kind !== 'command') continue;
      const { body } = decodeCommand(entry.data);
      if (body.$case === 'leaseRevoke') {
        const { id, expiredInTerm } = body.leaseRevoke;
        if (expiredInTerm === 0) this.#ended(id, 'revoked');
        else if (expiredInTerm === entry.term) this.#ended(id, 'expired');
      } else if (body.$case === 'expireLeases' && body.expireLeases.term === entry.term) {
        for (const id of body.expireLeases.ids) this.#ended(id, 'expired');
      }
    }
  }

  /** Each id is used for one lease only, so the first end counts. */
  #ended(id: bigint, kind: LeaseEnd['kind']): void {
    if (!this.#ends.has(id)) this.#ends.set(id, { kind, atUs: this.#nowUs() });
  }
}
