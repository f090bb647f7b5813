import type { MemberId, Message } from '@quorate/raft';
import type { RandomStream } from '@quorate/raft/testing';
import type { Peer } from '@quorate/replica';
import type { Kernel } from '../kernel/kernel.ts';
import type { Trace } from '../kernel/trace.ts';
import { Connection } from './connection.ts';
import { memberName, parcelText } from './message-text.ts';
import { type NetworkProfile, Paths } from './paths.ts';
import { SimulatedTransport } from './simulated-transport.ts';
import type { Endpoint, Fate, NetworkCounts, Parcel, Wire } from './wire.ts';

/**
 * The network between the hosts. As with the server's transport, two processes have a connection for each direction.
 * Paths can be slow, lossy or blocked.
 *
 * It is less reliable than TCP where the contract of `PeerTransport` allows that: messages on a connection may get
 * lost, overtake each other and arrive twice. But no message arrives after its sender or its receiver has ended.
 * Commands, calls and their answers arrive at most once. `replica` relies on that, as TCP ensures it.
 */
export class Network {
  readonly paths: Paths;
  readonly counts: NetworkCounts = { sent: 0, delivered: 0, lost: 0, duplicated: 0 };
  readonly #random: RandomStream;
  readonly #trace: Trace;
  readonly #wire: Wire;
  readonly #endpoints: (Endpoint | null)[];
  readonly #transports = new Map<Endpoint, SimulatedTransport>();
  readonly #connections = new Set<Connection>();
  readonly #watchers: ((message: Message) => void)[] = [];

  constructor(parts: {
    readonly kernel: Kernel;
    readonly random: RandomStream;
    readonly profile: NetworkProfile;
    readonly hostCount: number;
    readonly trace: Trace;
  }) {
    this.#random = parts.random;
    this.#trace = parts.trace;
    this.paths = new Paths(parts.hostCount, parts.profile, parts.random, parts.kernel);
    this.#endpoints = Array.from({ length: parts.hostCount }, () => null);
    this.#wire = {
      kernel: parts.kernel,
      random: parts.random,
      profile: parts.profile,
      paths: this.paths,
      counts: this.counts,
      endpointAt: (host) => this.#endpoints[host] ?? null,
      sideOf: (endpoint) => this.#transports.get(endpoint) ?? null,
      reached: (from, to) => this.#reached(from, to),
      watch: (parcels) => this.#watch(parcels),
      tell: (from, fate, parcels) => this.#tell(from, fate, parcels),
    };
  }

  /** The constant faults. They end with `heal`. */
  get profile(): NetworkProfile {
    return this.#wire.profile;
  }

  /** Calls `watch` with every message of the consensus protocol that a member sends, even if it gets lost. */
  watchMessages(watch: (message: Message) => void): void {
    this.#watchers.push(watch);
  }

  /** Connects a process to the network, until `disconnect` or until it closes its transport. */
  connect(endpoint: Endpoint): SimulatedTransport {
    this.#endpoints[endpoint.host] = endpoint;
    const transport = new SimulatedTransport(endpoint, {
      open: (to) => this.#open(endpoint, to),
      hangUp: (isPeer) => this.#hangUp(endpoint, isPeer),
      leave: () => this.disconnect(endpoint, true),
    });
    this.#transports.set(endpoint, transport);
    return transport;
  }

  /**
   * Handles the end of a process. If its host still runs, it closes the connections, and the peers are told. If the
   * host has lost power, they notice that only when they send something.
   */
  disconnect(endpoint: Endpoint, hostRuns: boolean): void {
    if (this.#endpoints[endpoint.host] === endpoint) {
      this.#endpoints[endpoint.host] = null;
    }
    this.#transports.delete(endpoint);
    for (const connection of [...this.#connections]) {
      if (connection.from === endpoint) {
        connection.close();
        this.#connections.delete(connection);
      } else if (connection.peer === endpoint) {
        connection.peerDied(hostRuns);
      }
    }
  }

  /** Breaks all connections from one host to another. Parcels in flight are lost. */
  reset(from: number, to: number): void {
    for (const connection of this.#connections) {
      if (connection.from.host === from && connection.toHost === to) {
        connection.break(this.#random.chance(0.3) ? 'closed' : 'unreachable');
      }
    }
  }

  /** Must be called after paths were opened. Sends the parcels that waited for them. */
  flush(): void {
    for (const connection of this.#connections) {
      connection.flush();
    }
  }

  /** Ends all faults of the network. */
  heal(): void {
    const none = { lossChance: 0, duplicateChance: 0, reorderChance: 0, retransmitChance: 0, resetChance: 0 };
    this.#wire.profile = { ...this.#wire.profile, ...none };
    this.paths.heal();
    this.flush();
  }

  /** The number of messages in flight on all connections. */
  get inFlight(): number {
    let count = 0;
    for (const connection of this.#connections) {
      count += connection.inFlightCount;
    }
    return count;
  }

  #open(from: Endpoint, to: Peer): Connection {
    const connection = new Connection(this.#wire, from, to);
    this.#connections.add(connection);
    return connection;
  }

  /** Ends the connections from members that are no longer peers of the process. */
  #hangUp(endpoint: Endpoint, isPeer: (id: MemberId) => boolean): void {
    for (const connection of this.#connections) {
      if (connection.peer === endpoint && !isPeer(connection.from.id)) {
        connection.break('closed');
      }
    }
  }

  /** When a member is reached, it knows that its peer runs, and connects back at once. */
  #reached(from: Endpoint, to: MemberId): void {
    for (const connection of this.#connections) {
      if (connection.from.id === to && connection.to === from.id) {
        connection.hurry();
      }
    }
  }

  #watch(parcels: readonly Parcel[]): void {
    this.counts.sent += parcels.length;
    for (const parcel of parcels) {
      if (parcel.type === 'call' || parcel.type === 'answer') {
        continue;
      }
      for (const watch of this.#watchers) {
        watch(parcel);
      }
    }
  }

  #tell(from: Endpoint, fate: Fate, parcels: readonly Parcel[]): void {
    if (this.#trace.tellsDetail) {
      for (const parcel of parcels) {
        this.#trace.detail(
          memberName(from.id),
          () => `${fate} ${memberName(parcel.to)}: ${parcelText(parcel)}`,
        );
      }
    }
  }
}
