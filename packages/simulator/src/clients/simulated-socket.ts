import type { WriteTurn } from '@quorate/api';
import type { Cluster } from '../cluster/cluster.ts';
import type { MemberApi } from '../cluster/member-api.ts';
import type { Life } from '../host/life.ts';
import type { Kernel } from '../kernel/kernel.ts';

/** As TCP does, a sender retries while its path is blocked. It gives up after as long as a client's keepalive does. */
const retransmitUs = 200_000;
const blockedMaxUs = 15_000_000;

/** Where a client's process is, and how it reaches the members. */
export type ClientSite = {
  readonly name: string;
  readonly kernel: Kernel;
  readonly cluster: Cluster;
  readonly life: Life;
  /** The host whose partitions and slow links the client shares. With null it reaches all members. */
  readonly host: number | null;
  /** Multiplies the delays of the network. It is 0 for a client in the process of its member. */
  readonly delayFactor: number;
  /** The present one-way delay of the client's own link, which adds to those of the network. Default: none. */
  readonly linkUs?: (() => number) | undefined;
  /** A member pauses a stream while so many of its bytes are unread. */
  windowBytes: number;
  /** Decides whether a connection breaks while a packet is in flight. */
  breaks(): boolean;
};

/** A call on a socket. */
export interface SocketUser {
  /** The client has noticed that the connection is lost. */
  lostAtClient(): void;
  /** The member has noticed it. */
  lostAtMember(): void;
}

/** What one side has sent at one instant. */
type Packet = { readonly sentUs: number; readonly dueUs: number; readonly deliveries: (() => void)[] };

/** One direction of a socket. */
type Direction = {
  readonly from: number;
  readonly to: number;
  readonly sender: Life;
  readonly receiver: Life;
  readonly packets: Packet[];
};

/**
 * A connection between a client's process and a member's. As with TCP, everything arrives in order and once, until the
 * connection breaks. What arrives is an event of the receiving process, so it waits during a pause.
 */
export class SimulatedSocket {
  readonly site: ClientSite;
  readonly api: MemberApi;
  /** Identifies the connection to the member, whose limits count by connection and by address. */
  readonly connection: { readonly remoteAddress: string };
  readonly users = new Set<SocketUser>();
  /** The state as the client knows it. */
  state: 'connecting' | 'ready' | 'lost' = 'connecting';
  /** When either side last sent something. */
  usedUs: number;
  readonly #out: Direction;
  readonly #back: Direction;
  /** Unlike `connection`, it is not shared by the sockets of a balancer. */
  readonly #pipeline = { remoteAddress: undefined };
  #isBroken = false;

  constructor(site: ClientSite, host: number, api: MemberApi, connection = { remoteAddress: site.name }) {
    this.site = site;
    this.api = api;
    this.connection = connection;
    this.usedUs = site.kernel.nowUs;
    // The path from a host to itself has the usual delay, and no fault blocks it.
    const here = site.host ?? host;
    this.#out = { from: here, to: host, sender: site.life, receiver: api.life, packets: [] };
    this.#back = { from: host, to: here, sender: api.life, receiver: site.life, packets: [] };
    api.connections.add(this);
  }

  /** Calls `deliver` in the member's process when it has arrived there. */
  toMember(deliver: () => void): void {
    this.#send(this.#out, deliver);
  }

  /** Calls `deliver` in the client's process when it has arrived there. */
  toClient(deliver: () => void): void {
    this.#send(this.#back, deliver);
  }

  /** The place of a write of HTTP among those of this socket. Call it in the member's process. */
  enterOrder(): WriteTurn {
    return this.api.order.enter(this.#pipeline);
  }

  /** Drops the packets in flight. Each side notices that after a delay, if its process still runs. */
  break(): void {
    if (this.#isBroken) return;
    this.#isBroken = true;
    this.api.connections.delete(this);
    const users = [...this.users];
    this.api.life.after(this.#delayUs(this.#out), () => {
      for (const user of users) user.lostAtMember();
    });
    this.site.life.after(this.#delayUs(this.#back), () => this.close());
  }

  /** Ends all calls at once for the client, and breaks the connection. */
  close(): void {
    this.break();
    this.state = 'lost';
    for (const user of [...this.users]) user.lostAtClient();
  }

  #send(direction: Direction, deliver: () => void): void {
    if (this.#isBroken || !direction.sender.alive) return;
    const { nowUs } = this.site.kernel;
    this.usedUs = nowUs;
    const { packets } = direction;
    const last = packets.at(-1);
    if (last?.sentUs === nowUs) {
      last.deliveries.push(deliver);
      return;
    }
    packets.push({ sentUs: nowUs, dueUs: nowUs + this.#delayUs(direction), deliveries: [deliver] });
    if (last === undefined) this.#awaitNext(direction);
  }

  #awaitNext(direction: Direction): void {
    const [next] = direction.packets;
    if (next === undefined) return;
    const delayUs = Math.max(0, next.dueUs - this.site.kernel.nowUs);
    direction.receiver.after(delayUs, () => this.#arrive(direction, next));
  }

  #arrive(direction: Direction, packet: Packet): void {
    if (this.#isBroken) return;
    const { kernel, cluster } = this.site;
    if (cluster.network.paths.isBlocked(direction.from, direction.to)) {
      if (kernel.nowUs - packet.sentUs >= blockedMaxUs) this.break();
      else direction.receiver.after(retransmitUs, () => this.#arrive(direction, packet));
    } else if (this.site.breaks()) {
      this.break();
    } else {
      direction.packets.shift();
      this.#awaitNext(direction);
      for (const deliver of packet.deliveries) deliver();
    }
  }

  #delayUs({ from, to }: Direction): number {
    const { delayFactor, cluster, linkUs } = this.site;
    return delayFactor * cluster.network.paths.delayUs(from, to) + (linkUs?.() ?? 0);
  }
}
