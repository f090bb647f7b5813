/**
 * Counts the voters that have a one-round-trip write on their disks. The write is complete when enough of them have said
 * so in one term, its leader among them.
 */
export class Acknowledgements {
  readonly #needed: number;
  readonly #terms = new Map<number, { readonly members: Set<bigint>; hasLeader: boolean }>();

  /** `needed` is the number that the cluster demands, for the voters whom the client has asked. */
  constructor(needed: number) {
    this.#needed = needed;
  }

  /** Notes the acknowledgement of one voter, which counts once in a term. Returns whether the write is complete. */
  add(voter: bigint, term: number, leads: boolean): boolean {
    const known = this.#terms.get(term) ?? { members: new Set(), hasLeader: false };
    known.members.add(voter);
    known.hasLeader ||= leads;
    this.#terms.set(term, known);
    return known.hasLeader && known.members.size >= this.#needed;
  }
}
