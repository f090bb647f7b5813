import type { MemberId } from '@quorate/raft';
import type { PeerEvents, PeerTransport } from '../peers/peer-transport.ts';
import { ReplicaError } from '../replica-error.ts';
import { areOfOtherTimelines, type HistoryClaim, type StampedRequest } from './history-claim.ts';
import type { OwnTimeline } from './own-timeline.ts';

/** What a transport needs to compare timelines when it connects, before it believes anything that a peer says. */
export type TimelineHandshake = {
  claim(): HistoryClaim;
  /** See `OwnTimeline.summary`. */
  summary(): string | null;
  /**
   * The process at a peer's address has refused this member because their timelines differ, and has described its own
   * data.
   */
  met(peer: MemberId, summary: string, claim: HistoryClaim): void;
};

type TalkingEvents = PeerEvents & { readonly history?: TimelineHandshake };

/** Null if `events` does not come from a replica. */
export function timelineHandshakeOf(events: TalkingEvents): TimelineHandshake | null {
  return events.history ?? null;
}

/** Connects a transport whose calls carry this member's claim, and which refuses the calls of other timelines. */
export function connectWithTimeline(
  connect: (events: PeerEvents) => PeerTransport,
  events: PeerEvents,
  own: OwnTimeline,
  met: TimelineHandshake['met'],
): PeerTransport {
  const talking: TalkingEvents = {
    ...events,
    history: { claim: () => own.presentClaim(), summary: () => own.summary(), met },
    asked: async (from, { history, ...request }: StampedRequest) => {
      if (history !== undefined && areOfOtherTimelines(own.claim, history)) {
        throw new ReplicaError('other-history', own.summary() ?? 'data that it has not read yet');
      }
      return events.asked(from, request);
    },
  };
  const transport = connect(talking);
  return {
    setPeers: (peers, committed) => transport.setPeers(peers, committed),
    send: (messages) => transport.send(messages),
    call: async (peer, request, call) => transport.call(peer, { ...request, history: own.claim }, call),
    close: async () => transport.close(),
  };
}
