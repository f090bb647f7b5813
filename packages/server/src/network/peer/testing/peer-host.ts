import { once } from 'node:events';
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net';
import { RecordingLogger } from '@quorate/api/testing';
import { type LogIndex, type MemberId, type Message, toLogIndex, toMemberId } from '@quorate/raft';
import {
  type Clock,
  type PeerEvents,
  type PeerRequest,
  type PeerResponse,
  ReplicaError,
} from '@quorate/replica';
import type { TlsAcceptor } from '../../listen/tls-acceptor.ts';
import { SystemClock } from '../../../platform/system-clock.ts';
import { SystemRandom } from '../../../platform/system-random.ts';
import { peerVersionMin } from '../greeting.ts';
import { type PeerLinks, PlainLinks } from '../peer-links.ts';
import { memberNames, TcpPeerTransport } from '../tcp-peer-transport.ts';
import { defaultTransportLimits, type TransportLimits } from '../transport-limits.ts';

export const clusterId = 0xc1n;

/** Listens on the given port, or on one that the system chooses. */
export async function listenOnLoopback(accept: (socket: Socket) => void, port = 0): Promise<Server> {
  const server = createServer(accept);
  server.listen(port, '127.0.0.1');
  await once(server, 'listening');
  return server;
}

export function portOf(server: Server): number {
  return (server.address() as AddressInfo).port;
}

export function urlOf(server: Server): string {
  return `http://127.0.0.1:${portOf(server)}`;
}

/** A member that has only a transport, and records all its events. */
export class PeerHost implements PeerEvents {
  readonly id: MemberId;
  readonly server: Server;
  readonly url: string;
  readonly transport: TcpPeerTransport;
  readonly logger = new RecordingLogger();
  readonly received: Message[] = [];
  readonly connectedPeers: MemberId[] = [];
  readonly closedPeers: MemberId[] = [];
  readonly unreachablePeers: MemberId[] = [];
  /** The peers that do not know this member, with the log index of their configuration. */
  readonly turnedAwayBy: (readonly [MemberId, number])[] = [];
  /** The peers that know that it has run before, with another data directory. */
  readonly knownBeforeBy: MemberId[] = [];
  /** Whether no peer can know yet that it runs. */
  isUnpublished = false;
  requiredVersion: number = peerVersionMin;
  /** The peers that sent requests, in order. */
  readonly asking: MemberId[] = [];
  /** The response to requests of peers. */
  answer: (request: PeerRequest) => Promise<PeerResponse> = async () => {
    throw new ReplicaError('stopped', 'this host answers nothing');
  };

  static async open(id: bigint, settings: Partial<HostSettings> = {}): Promise<PeerHost> {
    const server = await listenOnLoopback((socket) => {
      if (tls === null) host.transport.accept(socket);
      else tls.acceptor.accept(socket);
    }, settings.port);
    const tls = (await settings.secure?.(portOf(server))) ?? null;
    const host: PeerHost = new PeerHost(toMemberId(id), server, tls, settings);
    tls?.acceptor.serve((socket) => host.transport.accept(socket));
    return host;
  }

  private constructor(
    id: MemberId,
    server: Server,
    tls: HostSecurity | null,
    settings: Partial<HostSettings>,
  ) {
    this.id = id;
    this.server = server;
    this.url = tls?.url ?? urlOf(server);
    this.transport = new TcpPeerTransport({
      own: {
        clusterId: settings.clusterId ?? clusterId,
        self: id,
        peerUrl: this.url,
        isUnpublished: () => this.isUnpublished,
        requiredVersion: () => this.requiredVersion,
      },
      links: tls?.links ?? new PlainLinks(false),
      events: this,
      clock: settings.clock ?? new SystemClock(),
      random: new SystemRandom(),
      logger: this.logger,
      nameOf: memberNames([1n, 2n, 3n].map((number) => ({ id: toMemberId(number), name: `n${number}` }))),
      startedMembers: () => [toMemberId(2n)],
      hasReadLog: () => true,
      initialUrls: settings.initialUrls ?? [],
      limits: { ...defaultTransportLimits, ...settings.limits },
    });
  }

  receive(message: Message): void {
    this.received.push(message);
  }

  connected(peer: MemberId): void {
    this.connectedPeers.push(peer);
  }

  closed(peer: MemberId): void {
    this.closedPeers.push(peer);
  }

  unreachable(peer: MemberId): void {
    this.unreachablePeers.push(peer);
  }

  async asked(from: MemberId, request: PeerRequest): Promise<PeerResponse> {
    this.asking.push(from);
    return this.answer(request);
  }

  turnedAway(peer: MemberId, asOf: LogIndex): void {
    this.turnedAwayBy.push([peer, asOf]);
  }

  knownBefore(peer: MemberId): void {
    this.knownBeforeBy.push(peer);
  }

  /** Sets the peers to these hosts. */
  meet(...hosts: readonly { readonly id: MemberId; readonly url: string }[]): void {
    this.meetAsOf(0, ...hosts);
  }

  /** The same, by a committed configuration at this log index. */
  meetAsOf(index: number, ...hosts: readonly { readonly id: MemberId; readonly url: string }[]): void {
    const peers = hosts.map((host) => ({ id: host.id, urls: [host.url] }));
    const addresses = peers.map(({ id, urls }) => ({ id, name: `n${id}`, peerUrls: urls }));
    const configuration = {
      voters: peers.map(({ id }) => id),
      outgoingVoters: [],
      learners: [],
      learnersNext: [],
      addresses,
    };
    this.transport.setPeers(peers, index === 0 ? null : { index: toLogIndex(index), configuration });
  }

  async close(): Promise<void> {
    await this.transport.close();
    this.server.close();
    if (this.server.listening) await once(this.server, 'close');
  }
}

/** How a host speaks TLS. */
export type HostSecurity = {
  readonly url: string;
  readonly acceptor: TlsAcceptor;
  readonly links: PeerLinks;
};

type HostSettings = {
  readonly port: number;
  readonly clusterId: bigint;
  readonly clock: Clock;
  readonly initialUrls: readonly string[];
  /** Makes the certificate of a host that listens on this port. Default: it has no TLS. */
  readonly secure: (port: number) => Promise<HostSecurity>;
  readonly limits: Partial<TransportLimits>;
};
