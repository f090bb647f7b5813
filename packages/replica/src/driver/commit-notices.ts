import type { MemberId, Message } from '@quorate/raft';
import type { Clock, Timer } from '../ports.ts';
import type { PeerTransport } from '../peers/peer-transport.ts';

/** The longest delay of a notice. Serializable reads at a follower may be this much more stale. */
export const noticeDelayMaxMs = 5;

/**
 * Delays commit notices, the appends that carry only the commit index, to followers where no client waits for that
 * index. A notice and its response cost almost as much CPU time as the entry did, just when the leader has a client to
 * answer. The next append also carries the commit index, and replaces the notice.
 *
 * This needs no proof, because Raft lets the network delay or lose any message (section 5.1).
 */
export class CommitNotices {
  readonly #clock: Pick<Clock, 'setTimer'>;
  readonly #transport: Pick<PeerTransport, 'send'>;
  /** The followers that last reported no waiting client. */
  readonly #patient = new Set<MemberId>();
  /** At most one for each peer. */
  readonly #held = new Map<MemberId, Message>();
  /** Runs while a notice is held. */
  #timer: Timer | null = null;

  constructor(clock: Pick<Clock, 'setTimer'>, transport: Pick<PeerTransport, 'send'>) {
    this.#clock = clock;
    this.#transport = transport;
  }

  /** Sends messages, except notices that can wait. Keeps the order for each peer. Returns the dropped messages. */
  send(messages: readonly Message[]): readonly Message[] {
    const due: Message[] = [];
    for (const message of messages) {
      const held = this.#take(message.to);
      const isAppend = message.type === 'append-request';
      if (held !== undefined && !isAppend) due.push(held);
      const canWait = isAppend && message.entries.length === 0 && this.#patient.has(message.to);
      if (canWait) this.#held.set(message.to, message);
      else due.push(message);
    }
    if (this.#held.size === 0) this.#stopTimer();
    else this.#timer ??= this.#clock.setTimer(noticeDelayMaxMs, () => this.release());
    return due.length === 0 ? due : this.#transport.send(due);
  }

  /** Learns from a peer's message whether a client waits there. If so, the peer gets its notice at once. */
  heard(message: Message): void {
    if (message.type === 'heartbeat-response') return;
    if (message.type === 'append-response' && message.commitMayWait === true) {
      this.#patient.add(message.from);
    } else if (this.#patient.delete(message.from)) {
      const held = this.#take(message.from);
      if (held !== undefined) this.#transport.send([held]);
    }
  }

  /** Sends all notices now. */
  release(): void {
    this.#stopTimer();
    if (this.#held.size === 0) return;
    const held = [...this.#held.values()];
    this.#held.clear();
    this.#transport.send(held);
  }

  #take(peer: MemberId): Message | undefined {
    const held = this.#held.get(peer);
    if (held !== undefined) this.#held.delete(peer);
    return held;
  }

  #stopTimer(): void {
    this.#timer?.cancel();
    this.#timer = null;
  }
}

/** Adds to a follower's acknowledgement that no client waits for the commit index. */
export function allowLateNotice(message: Message): Message {
  if (message.type !== 'append-response' || message.result.kind !== 'matched') return message;
  return { ...message, commitMayWait: true };
}
