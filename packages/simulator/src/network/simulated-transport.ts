import {
  type Entry,
  type LoggedConfiguration,
  type LogIndex,
  type MemberId,
  type Message,
  noIndex,
} from '@quorate/raft';
import {
  type Call,
  type Peer,
  PeerCalls,
  type PeerRequest,
  type PeerTransport,
  type ResponseTo,
} from '@quorate/replica';
import type { Connection } from './connection.ts';
import type { VersionTalk } from './version-talk.ts';
import type { AnswerParcel, CallParcel, WireEnd, Endpoint } from './wire.ts';

/** The methods of the network that a process uses. */
export type NetworkSide = {
  readonly open: (to: Peer) => Connection;
  /** Ends the connections from members that are no longer peers. */
  readonly hangUp: (isPeer: (id: MemberId) => boolean) => void;
  readonly leave: () => void;
};

/** The transport of one process. */
export class SimulatedTransport implements PeerTransport, WireEnd {
  readonly #network: NetworkSide;
  readonly #calls: PeerCalls;
  readonly #talk: VersionTalk | undefined;
  #connections = new Map<MemberId, Connection>();
  #committed: LoggedConfiguration | null = null;
  /** Members that know a later configuration than this process. They may be peers in that configuration. */
  readonly #guests = new Map<MemberId, LogIndex>();
  #closed = false;

  constructor(endpoint: Endpoint, network: NetworkSide) {
    const { events, talk } = endpoint;
    this.#network = network;
    this.#talk = talk;
    this.#calls = new PeerCalls({
      clock: endpoint.clock,
      send: (to, id, request) => {
        const sent = this.#connections.get(to)?.send([{ type: 'call', to, id, request }]);
        return sent === true ? 'sent' : 'not-connected';
      },
      asked: async (from, request) =>
        talk?.asked(request, async () => events.asked(from, request)) ?? events.asked(from, request),
    });
  }

  get asOf(): LogIndex {
    return this.#committed?.index ?? noIndex;
  }

  setPeers(peers: readonly Peer[], committed: LoggedConfiguration | null): void {
    if (this.#closed) {
      return;
    }
    this.#committed = committed;
    const next = new Map<MemberId, Connection>();
    for (const peer of peers) {
      next.set(peer.id, this.#connections.get(peer.id) ?? this.#network.open(peer));
    }
    for (const [id, connection] of this.#connections) {
      if (next.has(id)) {
        continue;
      }
      if ((this.#guests.get(id) ?? noIndex) > this.asOf) {
        next.set(id, connection);
      } else {
        connection.close();
        this.#calls.lost(id);
      }
    }
    this.#connections = next;
    for (const id of this.#guests.keys()) {
      if (!next.has(id)) {
        this.#guests.delete(id);
      }
    }
    this.#network.hangUp((id) => next.has(id));
  }

  recognises(caller: Peer, asOf: LogIndex): boolean {
    if (this.#closed || this.#connections.has(caller.id)) {
      return !this.#closed;
    }
    if (asOf <= this.asOf) {
      return false;
    }
    this.#guests.set(caller.id, asOf);
    this.#connections.set(caller.id, this.#network.open(caller));
    return true;
  }

  send(messages: readonly Message[]): readonly Message[] {
    if (this.#closed) {
      return messages;
    }
    const batches = new Map<MemberId, Message[]>();
    for (const message of messages) {
      freeze(message);
      const batch = batches.get(message.to);
      if (batch === undefined) {
        batches.set(message.to, [message]);
      } else {
        batch.push(message);
      }
    }
    return [...batches].flatMap(([to, batch]) =>
      this.#connections.get(to)?.send(batch) === true ? [] : batch,
    );
  }

  async call<Request extends PeerRequest>(
    peer: MemberId,
    request: Request,
    call: Call,
  ): Promise<ResponseTo<Request>> {
    const answer = this.#calls.call(peer, request, call);
    return request.type === 'ping' ? (this.#talk?.ping(peer, answer) ?? answer) : answer;
  }

  /** Answers a call, on the connection from this process to the caller. */
  receiveCall({ id, request }: CallParcel, caller: Endpoint): void {
    const reply = (answer: AnswerParcel['answer']): void => {
      this.#connections.get(caller.id)?.send([{ type: 'answer', to: caller.id, id, answer, caller }]);
    };
    this.#calls.asked(caller.id, request, reply);
  }

  receiveAnswer({ id, answer }: AnswerParcel, from: MemberId): void {
    this.#calls.answered(from, id, answer);
  }

  callsLost(peer: MemberId): void {
    this.#calls.lost(peer);
  }

  async close(): Promise<void> {
    this.#closed = true;
    this.#connections = new Map();
    this.#calls.close();
    this.#network.leave();
  }
}

/**
 * Simulated members share their memory. Messages are frozen, so that no member can change the data of another one. The
 * real transport encodes messages instead.
 */
function freeze(message: Message): void {
  Object.freeze(message);
  if (message.type === 'append-request' && !Object.isFrozen(message.entries)) {
    Object.freeze(message.entries);
    for (const entry of message.entries) {
      freezeEntry(entry);
    }
  }
}

function freezeEntry(entry: Entry): void {
  Object.freeze(entry);
}
