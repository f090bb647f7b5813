import { type LogIndex, type MemberId, membersOf } from '@quorate/raft';
import type { ReplicaOptions } from '../options/replica-options.ts';
import { PeerCallError } from '../peers/peer-call.ts';

/**
 * Notices that a member was removed while it has no core yet, and so no `Membership`. The rule is the same: a single
 * peer may be wrong, so a majority must report the removal. Unreachable peers do not count, because they may be gone for good.
 */
export class RemovalWatch {
  readonly #peers: readonly MemberId[];
  /** A committed configuration that lacks this member means a removal only if it comes after this index. */
  readonly #knownAt: number;
  readonly #dismissing = new Set<MemberId>();
  readonly #unreachable = new Set<MemberId>();

  constructor(
    { log, memberId, joinedAt }: Pick<ReplicaOptions, 'log' | 'memberId' | 'joinedAt'>,
    peers: readonly MemberId[],
  ) {
    const { snapshot, configurations } = log.recovered;
    const first = [snapshot ?? [], configurations]
      .flat()
      .find(({ configuration }) => membersOf(configuration).includes(memberId));
    this.#knownAt = Math.max(first?.index ?? 0, joinedAt ?? 0);
    this.#peers = peers;
  }

  /** Read this only between two fetch attempts. Early in an attempt, the peer's connection may still be opening. */
  get isRemoved(): boolean {
    const judges = this.#peers.filter((id) => this.#dismissing.has(id) || !this.#unreachable.has(id));
    return judges.filter((id) => this.#dismissing.has(id)).length * 2 > judges.length;
  }

  turnedAway(peer: MemberId, asOf: LogIndex): void {
    if (asOf > this.#knownAt) this.#dismissing.add(peer);
  }

  /** Passes on the result of a call, and records whether there was a connection for it. */
  async observe<Response>(peer: MemberId, call: Promise<Response>): Promise<Response> {
    this.#unreachable.delete(peer);
    try {
      return await call;
    } catch (error) {
      if (error instanceof PeerCallError && error.code === 'not-connected') this.#unreachable.add(peer);
      throw error;
    }
  }
}
