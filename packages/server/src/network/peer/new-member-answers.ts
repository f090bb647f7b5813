import type { Socket } from 'node:net';
import { type LogIndex, type MemberId, noIndex } from '@quorate/raft';
import type { Clock } from '@quorate/replica';
import { FramedSocket } from './framed-socket.ts';
import { configurationOfHello } from './greeting.ts';
import { encodeDescription } from './inquiry.ts';
import { defaultTransportLimits } from './transport-limits.ts';

/** Answers the inquiries of others while this member has no data yet: it knows of no cluster. */
export class NewMemberAnswers implements Disposable {
  readonly #clock: Clock;
  readonly #reply: Uint8Array;
  readonly #open = new Set<FramedSocket>();
  #heardOf: LogIndex = noIndex;
  #isClosed = false;

  /** The ids are those that this member gets if it founds the cluster. */
  constructor(clusterId: bigint, memberId: MemberId, clock: Clock) {
    this.#clock = clock;
    this.#reply = encodeDescription({
      clusterId,
      memberId,
      settled: null,
      started: [],
      isOwnGreeting: null,
      isIncomplete: false,
    });
  }

  /**
   * The latest configuration that a running member has when it greets this one. 0 if none does. Its cluster may have
   * another id than the one that this member would found, because it was recovered or restored.
   */
  get heardOf(): LogIndex {
    return this.#heardOf;
  }

  /** Takes a connection to this member's peer address. Running members that greet this one must try again later. */
  accept(socket: Socket): void {
    if (this.#isClosed) {
      socket.destroy();
      return;
    }
    const connection = new FramedSocket(socket, this.#clock, {
      receive: ({ type, payload }) => {
        this.#open.delete(connection);
        if (type !== 'inquiry') {
          if (type === 'hello') this.#hear(payload);
          connection.close();
          return;
        }
        connection.write('inquiry-reply', this.#reply);
        connection.closeAfterWriting();
      },
      drained: () => undefined,
      ended: () => this.#open.delete(connection),
    });
    this.#open.add(connection);
    connection.start();
    connection.watchSilence(defaultTransportLimits, false);
  }

  #hear(hello: Uint8Array): void {
    const asOf = configurationOfHello(hello);
    if (asOf > this.#heardOf) this.#heardOf = asOf;
  }

  [Symbol.dispose](): void {
    this.#isClosed = true;
    for (const connection of this.#open) connection.close();
    this.#open.clear();
  }
}
