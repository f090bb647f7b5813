import type { Socket } from 'node:net';
import { type LogIndex, type MemberId, noIndex, toMemberId } from '@quorate/raft';
import type { Clock } from '@quorate/replica';
import { FramedSocket } from './framed-socket.ts';
import { claimsOfHello, newGreeting, peerVersionMin } from './greeting.ts';
import { decodeInquiry, encodeDescription, encodeTooOld } from './inquiry.ts';
import type { PeerLinks } from './peer-links.ts';
import { defaultTransportLimits } from './transport-limits.ts';

type NewMemberOptions = {
  /** The cluster that this member would bootstrap. */
  readonly clusterId: bigint;
  /** Whether this member's directory has data. If so, its peers must not bootstrap a cluster. */
  readonly hasData: boolean;
  /** See `Description`. Default: this member has no restored state. */
  readonly restoredFrom?: readonly bigint[];
  readonly links: PeerLinks;
  readonly clock: Clock;
};

const greetersMax = 16;

/** Answers the inquiries of peers while this member is not running yet. */
export class NewMemberAnswers implements Disposable {
  /** A random id, which distinguishes this process from another process with the same configuration. */
  readonly id: MemberId = toMemberId(newGreeting() | 1n);
  /** The peer URLs of running members that have sent a Hello to this member and hold the cluster secret. */
  readonly greeters: Set<string> = new Set();
  readonly #links: PeerLinks;
  readonly #clock: Clock;
  readonly #reply: Uint8Array;
  readonly #open = new Set<FramedSocket>();
  #heardOf: LogIndex = noIndex;
  #isClosed = false;

  constructor({ clusterId, hasData, restoredFrom, links, clock }: NewMemberOptions) {
    this.#links = links;
    this.#clock = clock;
    this.#reply = encodeDescription({
      clusterId,
      memberId: this.id,
      committed: null,
      started: [],
      isOwnGreeting: null,
      isIncomplete: hasData,
      restoredFrom,
    });
  }

  /**
   * The highest log index of a configuration that a running member has announced in a Hello, or 0 if there was none.
   * That member's cluster may have been recovered or restored, so its id may differ from the id that this member would
   * bootstrap.
   */
  get heardOf(): LogIndex {
    return this.#heardOf;
  }

  /** Accepts a connection to this member's peer address. A running member that sends a Hello must retry later. */
  accept(socket: Socket): void {
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const connection = new FramedSocket(socket, this.#clock, {
      receive: ({ type, payload }) => {
        this.#open.delete(connection);
        if (type !== 'inquiry') {
          if (type === 'hello') this.#hear(payload, socket);
          connection.close();
          return;
        }
        // An old member then neither admits this process, nor bootstraps a cluster with it.
        const isTooOld = decodeInquiry(payload).versionMax < peerVersionMin;
        connection.write('inquiry-reply', isTooOld ? encodeTooOld(peerVersionMin) : this.#reply);
        connection.closeAfterWriting();
      },
      drained: () => undefined,
      ended: () => this.#open.delete(connection),
    });
    this.#open.add(connection);
    connection.start();
    connection.watchSilence(defaultTransportLimits, false);
  }

  #hear(hello: Uint8Array, caller: Socket): void {
    const { asOf, peerUrl } = claimsOfHello(hello);
    if (this.greeters.size < greetersMax && this.#links.holdsSecret(caller)) this.greeters.add(peerUrl);
    if (asOf > this.#heardOf) this.#heardOf = asOf;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const connection of this.#open) connection.close();
    this.#open.clear();
  }
}
