import type { Input, Message } from '@quorate/raft';
import type { TestMember } from '@quorate/raft/testing';

const answers: readonly Message['type'][] = ['heartbeat-response', 'append-response', 'snapshot-response'];

/**
 * Knows which peers have answered a leader. The core's `recentlyActive` does not say so: a new peer counts as active
 * until the next quorum check, even if it has never answered.
 */
export class AnsweredPeers {
  /** The core's records of peers. Every leadership makes new ones, so no answer counts for a later term. */
  readonly #answered = new WeakSet<object>();

  /** Call it after each step of a member. */
  note({ running }: TestMember, input: Input): void {
    const { role } = running.state;
    if (role.kind === 'leader' && input.type === 'message') {
      const { type, term, from } = input.message;
      const peer = role.peers.get(from);
      if (peer !== undefined && term === running.term && answers.includes(type)) {
        this.#answered.add(peer);
      }
    }
  }

  /** The numbers of the peers that have answered this leader since its election and its last quorum check. */
  heardBy({ running }: TestMember): readonly number[] {
    const { role } = running.state;
    return [...(role.kind === 'leader' ? role.peers : [])]
      .filter(([, peer]) => peer.recentlyActive && this.#answered.has(peer))
      .map(([id]) => Number(id));
  }
}
