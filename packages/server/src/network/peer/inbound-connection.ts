import type { Socket } from 'node:net';
import type { Wording } from '@quorate/text';
import type { MemberId, Message } from '@quorate/raft';
import { type Clock, type PeerAnswer, type PeerRequest, refuse, type Timer } from '@quorate/replica';
import { remoteOf } from '../listen/refusal-log.ts';
import { decodeCall, encodeAnswer } from './call-codec.ts';
import { ReceivedClaims } from './claim-codec.ts';
import { FramedSocket, type EndReason } from './framed-socket.ts';
import type { Frame } from './frame.ts';
import {
  type Caller,
  encodeHelloReply,
  type MemberIntroduction,
  checkHello,
  type Refusal,
} from './greeting.ts';
import { decodeInquiry, type Inquiry } from './inquiry.ts';
import { decodeBatch } from './message-codec.ts';
import type { TransportLimits } from './transport-limits.ts';
import type { Traffic } from './traffic.ts';

export type InboundConnectionOptions = {
  /** What this member says about itself now. */
  readonly introduction: () => MemberIntroduction;
  readonly clock: Clock;
  readonly limits: TransportLimits;
  /** Whether the caller is a peer. */
  readonly recognises: (caller: Caller) => boolean;
  /** Null if the caller's certificate is for the member `from`. Otherwise describes whom the certificate is for. */
  readonly foreignCertificate: (from: MemberId) => string | null;
  /** Whether a member is known to have run before. */
  readonly hasRun: (member: MemberId) => boolean;
  /** Encodes the reply to an inquiry, within a time limit. */
  readonly describeCluster: (inquiry: Inquiry) => Promise<Uint8Array>;
  /** The caller has sent an inquiry, and the connection is closed already. */
  readonly inquired: () => void;
  /**
   * Confirms the caller's identity, and that it has no other live connection. Resolves with null if the caller is
   * accepted.
   */
  readonly admit: (from: MemberId, greeting: bigint) => Promise<AdmissionRefusal | null>;
  /** The caller was accepted. */
  readonly established: (from: MemberId) => void;
  /** The caller was refused. The connection is closed already. */
  readonly refused: (refusal: Refusal, explanation: Wording) => void;
  readonly receive: (message: Message) => void;
  /** The caller has sent a request. `reply` sends the answer. */
  readonly asked: (from: MemberId, request: PeerRequest, reply: (answer: PeerAnswer) => void) => void;
  /** Called once, unless the owner has closed the connection. `from` is null if the caller was not accepted yet. */
  readonly ended: (from: MemberId | null, reason: EndReason) => void;
};

export type AdmissionRefusal = Extract<Refusal, 'already-connected' | 'unconfirmed'>;

const explanations: Readonly<Record<AdmissionRefusal, string>> = {
  'already-connected': 'another running process has the same member id',
  unconfirmed: 'the claimed member does not answer at its peer URL',
};

/** A connection that a peer has opened. Checks its Hello, then receives its batches and answers its calls. */
export class InboundConnection {
  /** The caller's host and port. */
  readonly remote: string;
  readonly #options: InboundConnectionOptions;
  readonly #socket: FramedSocket;
  readonly #claims = new ReceivedClaims();
  #greetingTimer: Timer | null;
  #from: MemberId | null = null;
  #closed = false;
  /** Whether the caller has sent a valid Hello or an inquiry. It may send only one such frame. */
  #hasGreeted = false;

  static accept(socket: Socket, options: InboundConnectionOptions): InboundConnection {
    const remote = remoteOf(socket);
    const framed = new FramedSocket(socket, options.clock, {
      receive: (frame) => connection.#receiveFrame(frame),
      drained: () => undefined,
      ended: (reason) => connection.#end(reason),
    });
    const connection: InboundConnection = new InboundConnection(options, remote, framed);
    framed.start();
    return connection;
  }

  private constructor(options: InboundConnectionOptions, remote: string, socket: FramedSocket) {
    this.#options = options;
    this.remote = remote;
    this.#socket = socket;
    this.#greetingTimer = options.clock.setTimer(options.limits.greetingTimeoutMs, () => {
      this.#greetingTimer = null;
      this.#end({ kind: 'silent' });
    });
  }

  /** Checks whether the caller still answers. */
  probe(timeoutMs: number, answer: (alive: boolean) => void): void {
    this.#socket.probe(timeoutMs, answer);
  }

  /** Whether the caller was accepted, but its certificate no longer matches that member's peer URLs. */
  get hasForeignCertificate(): boolean {
    return this.#from !== null && this.#options.foreignCertificate(this.#from) !== null;
  }

  get traffic(): Traffic {
    return this.#socket.traffic;
  }

  close(): void {
    this.#closed = true;
    this.#stopGreeting();
    this.#socket.close();
  }

  #receiveFrame(frame: Frame): void {
    if (frame.type === 'batch' && this.#from !== null) {
      for (const message of decodeBatch(
        frame.payload,
        this.#from,
        this.#options.introduction().self,
        this.#claims,
      )) {
        this.#options.receive(message);
      }
    } else if (frame.type === 'call' && this.#from !== null) {
      this.#receiveCall(frame.payload, this.#from);
    } else if (frame.type === 'hello' && !this.#hasGreeted) {
      this.#receiveHello(frame.payload);
    } else if (frame.type === 'inquiry' && !this.#hasGreeted) {
      this.#stopGreeting();
      this.#hasGreeted = true;
      void this.#options.describeCluster(decodeInquiry(frame.payload)).then((reply) => {
        if (this.#closed) return;
        this.#socket.write('inquiry-reply', reply);
        this.#socket.closeAfterWriting();
        this.#options.inquired();
      });
    } else {
      this.#end({ kind: 'malformed', message: `a ${frame.type} frame out of turn` });
    }
  }

  #receiveCall(payload: Buffer, from: MemberId): void {
    const { id, request } = decodeCall(payload, this.#claims);
    if (request === null) {
      this.#answer(id, refuse('unsupported-request', 'this release does not know this kind of request'));
    } else {
      this.#options.asked(from, request, (answer) => this.#answer(id, answer));
    }
  }

  #answer(id: number, answer: PeerAnswer): void {
    if (this.#closed) return;
    const { answerMaxBytes, answerWindowBytes } = this.#options.limits;
    if (answer.ok && this.#socket.bufferedBytes >= answerWindowBytes) {
      this.#answer(id, refuse('overloaded', 'the caller does not read the answers to its other calls'));
      return;
    }
    const payload = encodeAnswer(id, answer);
    if (answer.ok && payload.length > answerMaxBytes) {
      const message = `the answer takes ${payload.length} bytes, at most ${answerMaxBytes} are allowed`;
      this.#answer(id, refuse('response-too-large', message));
      return;
    }
    this.#socket.write('answer', payload);
  }

  #receiveHello(payload: Buffer): void {
    const hello = checkHello(payload, this.#options.introduction(), this.#options.recognises);
    if (!hello.accepted) {
      this.#refuse(hello.refusal, hello.explanation);
      return;
    }
    const foreign = this.#options.foreignCertificate(hello.from);
    if (foreign !== null) {
      const claimed = hello.from.toString(16);
      this.#refuse(
        'foreign-certificate',
        `it claims to be ${claimed}, but its certificate is for ${foreign}`,
      );
      return;
    }
    this.#hasGreeted = true;
    void this.#options.admit(hello.from, hello.greeting).then((refusal) => {
      if (this.#closed) return;
      if (refusal === null) this.#welcome(hello.from);
      else this.#refuse(refusal, explanations[refusal]);
    });
  }

  #refuse(refusal: Refusal, explanation: Wording): void {
    this.#stopGreeting();
    this.#socket.write('hello-reply', encodeHelloReply(this.#options.introduction(), refusal, false));
    this.#socket.closeAfterWriting();
    this.#options.refused(refusal, explanation);
  }

  #welcome(from: MemberId): void {
    this.#stopGreeting();
    this.#from = from;
    this.#socket.acceptPayloads(this.#options.limits.payloadMaxBytes);
    const { introduction, hasRun } = this.#options;
    this.#socket.write('hello-reply', encodeHelloReply(introduction(), null, hasRun(from)));
    this.#socket.watchSilence(this.#options.limits, false);
    this.#options.established(from);
  }

  #stopGreeting(): void {
    this.#greetingTimer?.cancel();
    this.#greetingTimer = null;
  }

  #end(reason: EndReason): void {
    this.close();
    this.#options.ended(this.#from, reason);
  }
}
