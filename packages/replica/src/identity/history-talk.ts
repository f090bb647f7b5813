import type { MemberId } from '@quorate/raft';
import type { PeerEvents, PeerTransport } from '../peers/peer-transport.ts';
import { ReplicaError } from '../replica-error.ts';
import { areOfOtherHistories, type HistoryClaim, type StampedRequest } from './history-claim.ts';
import type { OwnHistory } from './own-history.ts';

/** What a transport needs to compare histories when it connects, before it believes anything that a peer says. */
export type HistoryTalk = {
  claim(): HistoryClaim;
  /** See `OwnHistory.summary`. */
  summary(): string | null;
  /** The process at a peer's address has refused this member for its history, and has described its own data. */
  met(peer: MemberId, summary: string, claim: HistoryClaim): void;
};

type TalkingEvents = PeerEvents & { readonly history?: HistoryTalk };

/** Null for events that no replica has made. */
export function historyTalkOf(events: TalkingEvents): HistoryTalk | null {
  return events.history ?? null;
}

/** Connects a transport whose calls carry this member's claim, and which refuses the calls of other histories. */
export function connectWithHistory(
  connect: (events: PeerEvents) => PeerTransport,
  events: PeerEvents,
  own: OwnHistory,
  met: HistoryTalk['met'],
): PeerTransport {
  const talking: TalkingEvents = {
    ...events,
    history: { claim: () => own.presentClaim(), summary: () => own.summary(), met },
    asked: async (from, { history, ...request }: StampedRequest) => {
      if (history !== undefined && areOfOtherHistories(own.claim, history)) {
        throw new ReplicaError('other-history', own.summary() ?? 'data that it has not read yet');
      }
      return events.asked(from, request);
    },
  };
  const transport = connect(talking);
  return {
    setPeers: (peers, settled) => transport.setPeers(peers, settled),
    send: (messages) => transport.send(messages),
    call: async (peer, request, call) => transport.call(peer, { ...request, history: own.claim }, call),
    close: async () => transport.close(),
  };
}
