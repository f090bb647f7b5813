import type { MemberReport } from './supervision.ts';

export type KnownLeader = { readonly leader: string | null; readonly term: number };

/** Combines the members' reports about their leader. The newest term counts. */
export class LeaderReports {
  readonly #byMember = new Map<string, KnownLeader>();
  /** Members whose process ended, with the newest term that was known then. They do not lead in terms up to it. */
  readonly #ended = new Map<string, number>();
  #current: KnownLeader = { leader: null, term: 0 };

  /** Adds a member's report. Returns the new leader, `none` if the leader is lost, or null if nothing changed. */
  add(member: string, report: Extract<MemberReport, { kind: 'leader' }>): KnownLeader | 'none' | null {
    this.#byMember.set(member, { leader: report.leader, term: report.term });
    return this.#update();
  }

  /** Removes the report of a member whose process ended. Returns the same as `add`. */
  remove(member: string): KnownLeader | 'none' | null {
    this.#byMember.delete(member);
    this.#ended.set(member, Math.max(0, ...[...this.#byMember.values()].map(({ term }) => term)));
    return this.#update();
  }

  #update(): KnownLeader | 'none' | null {
    const newest = [...this.#byMember.values()]
      .filter((view) => this.#isLeading(view))
      .reduce<KnownLeader | null>((best, view) => (view.term > (best?.term ?? 0) ? view : best), null);
    const before = this.#current;
    if (newest === null) {
      // No member has led yet, so no leader is lost.
      if (before.leader === null) return null;
      this.#current = { leader: null, term: before.term };
      return 'none';
    }
    const isOld = newest.term < before.term;
    if (isOld || (newest.leader === before.leader && newest.term === before.term)) return null;
    this.#current = newest;
    return newest;
  }

  #isLeading({ leader, term }: KnownLeader): boolean {
    if (leader === null) return false;
    const endedIn = this.#ended.get(leader);
    return endedIn === undefined || term > endedIn;
  }
}
