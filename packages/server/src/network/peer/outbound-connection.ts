import type { Socket } from 'node:net';
import type { MemberId } from '@quorate/raft';
import type {
  Clock,
  HistoryClaim,
  PeerAnswer,
  StampedMessage,
  StampedRequest,
  Timer,
} from '@quorate/replica';
import type { BatchEncoder } from './batch-encoder.ts';
import { decodeAnswer, encodeCall } from './call-codec.ts';
import { FramedSocket, type EndReason } from './framed-socket.ts';
import type { Frame } from './frame.ts';
import {
  encodeHello,
  type MemberIntroduction,
  checkHelloReply,
  newGreeting,
  type HelloRefusal,
} from './greeting.ts';
import { whenConnected } from './peer-links.ts';
import type { TransportLimits } from './transport-limits.ts';
import type { Traffic } from './traffic.ts';

/** Why a connection to a peer ended, or was refused. */
export type OutboundEnd = EndReason | ({ readonly kind: 'refused' } & HelloRefusal);

export type OutboundConnectionOptions = {
  /** Connects to the peer. */
  readonly dial: () => Socket;
  readonly own: MemberIntroduction;
  readonly peer: MemberId;
  readonly clock: Clock;
  readonly limits: TransportLimits;
  /** The peer has accepted this member. */
  readonly established: () => void;
  readonly drained: () => void;
  /** The peer has answered a call. */
  readonly answered: (id: number, answer: PeerAnswer) => void;
  /** The peer has answered a ping. */
  readonly pingAnswered: (roundTripMs: number) => void;
  /** Called once, unless the owner has closed the connection. */
  readonly ended: (end: OutboundEnd) => void;
};

/** A connection to a peer. Sends a Hello, and then batches and calls until the connection ends. */
export class OutboundConnection {
  /** The nonce in the Hello. With it, the peer can ask this member whether it has opened the connection. */
  readonly greeting = newGreeting();
  readonly #options: OutboundConnectionOptions;
  readonly #socket: FramedSocket;
  #greetingTimer: Timer | null;
  /** The last claim that was sent. */
  #known: HistoryClaim | undefined;

  static dial(options: OutboundConnectionOptions): OutboundConnection {
    const socket = options.dial();
    const connection: OutboundConnection = new OutboundConnection(
      options,
      new FramedSocket(socket, options.clock, {
        receive: (frame) => connection.#receiveFrame(frame),
        drained: options.drained,
        pingAnswered: options.pingAnswered,
        ended: (reason) => connection.#end(reason),
      }),
    );
    connection.#socket.start();
    // The greeting is a secret, so with TLS it must not be sent before the handshake has verified the peer.
    whenConnected(socket, () => {
      connection.#socket.write('hello', encodeHello(options.own, options.peer, connection.greeting));
    });
    return connection;
  }

  private constructor(options: OutboundConnectionOptions, socket: FramedSocket) {
    this.#options = options;
    this.#socket = socket;
    this.#greetingTimer = options.clock.setTimer(options.limits.greetingTimeoutMs, () => {
      this.#greetingTimer = null;
      this.#end({ kind: 'lost', message: `no answer within ${options.limits.greetingTimeoutMs} ms` });
    });
  }

  get bufferedBytes(): number {
    return this.#socket.bufferedBytes;
  }

  writeBatch(messages: readonly StampedMessage[], encoder: BatchEncoder): void {
    const { header, payload } = encoder.encode(messages, this.#known);
    this.#known = messages.at(-1)?.history;
    this.#socket.writeFrame(header, payload);
  }

  /** Returns false, and writes nothing, if the call is too large. */
  writeCall(id: number, request: StampedRequest): boolean {
    const payload = encodeCall(id, request, this.#known);
    if (payload.length > this.#options.limits.callMaxBytes) return false;
    this.#known = request.history;
    this.#socket.write('call', payload);
    return true;
  }

  get traffic(): Traffic {
    return this.#socket.traffic;
  }

  close(): void {
    this.#greetingTimer?.cancel();
    this.#socket.close();
  }

  #receiveFrame(frame: Frame): void {
    if (frame.type === 'answer' && this.#greetingTimer === null) {
      const { id, answer } = decodeAnswer(frame.payload);
      this.#options.answered(id, answer);
    } else if (frame.type === 'hello-reply' && this.#greetingTimer !== null) {
      this.#receiveReply(frame.payload, this.#greetingTimer);
    } else {
      this.#end({ kind: 'malformed', message: `a ${frame.type} frame out of turn` });
    }
  }

  #receiveReply(payload: Buffer, greetingTimer: Timer): void {
    const refusal = checkHelloReply(payload, this.#options.own, this.#options.peer);
    if (refusal !== null) {
      this.#end({ kind: 'refused', ...refusal });
      return;
    }
    greetingTimer.cancel();
    this.#greetingTimer = null;
    this.#socket.acceptPayloads(this.#options.limits.answerMaxBytes);
    this.#socket.watchSilence(this.#options.limits, true);
    this.#options.established();
  }

  #end(end: OutboundEnd): void {
    this.close();
    this.#options.ended(end);
  }
}
