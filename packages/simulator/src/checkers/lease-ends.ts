import { decodeCommand } from '@quorate/kv';
import type { Input, Output, RaftCore } from '@quorate/raft';
import type { Clock, Replica } from '@quorate/replica';
import type { MemberIdentity, RunObserver } from '../cluster/run-observer.ts';
import { wallOriginMs } from '../host/simulated-clock.ts';
import { clockErrorMs } from './clock-error.ts';

/** How a lease ended, and the true time at which a member first knew the entry that ended it as committed. */
export type LeaseEnd = {
  readonly kind: 'expired' | 'revoked';
  readonly atUs: number;
  /** When the leader of that entry first committed one, and how far its clock may be ahead. */
  readonly leader?: { readonly sinceUs: number; readonly clockErrorMs: number };
};

/** Records the ends of leases from the committed log. */
export class LeaseEnds implements RunObserver {
  readonly #nowUs: () => number;
  readonly #ends = new Map<bigint, LeaseEnd>();
  readonly #endsSinceLastGrant = new Map<bigint, LeaseEnd>();
  /** By host, its clock and the extremes of its offset from the true time. */
  readonly #clockOffsets = new Map<number, { readonly clock: Clock; lowMs: number; highMs: number }>();
  #fewestVoters = Infinity;
  #leadership = { term: 0, sinceUs: 0 };
  #lastIndex = 0;

  constructor(nowUs: () => number) {
    this.#nowUs = nowUs;
  }

  /** The end of the first lease with this id, or of the last if it `reusesId`. */
  of(id: bigint, reusesId: boolean): LeaseEnd | null {
    return (reusesId ? this.#endsSinceLastGrant : this.#ends).get(id) ?? null;
  }

  memberStarted({ host }: MemberIdentity, { clock }: Replica): void {
    this.#clockOffsets.set(host, { lowMs: 0, highMs: 0, ...this.#clockOffsets.get(host), clock });
  }

  coreStepped({ host }: MemberIdentity, core: RaftCore, _input: Input, output: Output): void {
    this.#noteClockOffset(host);
    for (const entry of output.entriesToApply) {
      if (entry.term > this.#leadership.term) this.#leadership = { term: entry.term, sinceUs: this.#nowUs() };
      // A member that catches up would bring back the end of an earlier lease with the same id.
      if (entry.kind !== 'command' || entry.index <= this.#lastIndex) continue;
      this.#lastIndex = entry.index;
      this.#fewestVoters = Math.min(this.#fewestVoters, core.configuration.voters.length);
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

  #noteClockOffset(host: number): void {
    const offsets = this.#clockOffsets.get(host);
    if (offsets === undefined) return;
    const offsetMs = Math.round(offsets.clock.wallMs() - wallOriginMs - this.#nowUs() / 1000);
    offsets.lowMs = Math.min(offsets.lowMs, offsetMs);
    offsets.highMs = Math.max(offsets.highMs, offsetMs);
  }

  /** The first end counts, because later ones find no lease. */
  #ended(id: bigint, kind: LeaseEnd['kind']): void {
    const { sinceUs } = this.#leadership;
    const leader = {
      sinceUs,
      clockErrorMs: clockErrorMs([...this.#clockOffsets.values()], this.#fewestVoters),
    };
    for (const ends of [this.#ends, this.#endsSinceLastGrant]) {
      if (!ends.has(id)) ends.set(id, { kind, atUs: this.#nowUs(), leader });
    }
  }
}
