import { StoreError } from '@quorate/kv';
import { messageOf } from '@quorate/protocol/realms';
import type { MemberId } from '@quorate/raft';
import { StorageError } from '@quorate/storage';
import {
  type PeerAnswer,
  PeerCallError,
  type PeerRefusal,
  PeerRefused,
  type PeerRequest,
  type PeerResponse,
  type ResponseTo,
} from './peer-call.ts';
import type { Clock } from '../ports.ts';
import { ReplicaError } from '../replica-error.ts';
import type { Call } from '../call.ts';

/** The limits of calls between two members, in each direction. */
type PeerCallLimits = {
  /** The most unanswered calls to one peer. */
  readonly waitingMax: number;
  /** The most calls of one peer that are answered at a time. */
  readonly answeringMax: number;
};

export const peerCallLimits: PeerCallLimits = { waitingMax: 256, answeringMax: 256 };

/** The result of sending a call. */
export type CallSending = 'sent' | 'not-connected' | 'overloaded' | 'too-large';

export type PeerCallsOptions = {
  readonly clock: Clock;
  /** Sends a call. The answer has the same `id`. Never blocks and never throws. */
  readonly send: (peer: MemberId, id: number, request: PeerRequest) => CallSending;
  /** Handles a peer's request. */
  readonly asked: (from: MemberId, request: PeerRequest) => Promise<PeerResponse>;
};

type WaitingCall = {
  readonly peer: MemberId;
  readonly type: PeerRequest['type'];
  /** Settles the call and removes it. */
  readonly settle: (outcome: PeerResponse | PeerCallError) => void;
};

/**
 * The calls between one member and its peers. It matches answers with calls, and keeps deadlines and limits. Every
 * transport uses it, and only has to carry numbered calls and answers: each at most once, and an answer only to the
 * process that has sent the call.
 */
export class PeerCalls {
  readonly #options: PeerCallsOptions;
  readonly #waiting = new Map<number, WaitingCall>();
  readonly #answering = new Map<MemberId, number>();
  #nextId = 1;
  #closed = false;

  constructor(options: PeerCallsOptions) {
    this.#options = options;
  }

  /** The number of unanswered calls, to all peers. */
  get waitingCount(): number {
    return this.#waiting.size;
  }

  /** Sends a request to a peer. Rejects with a `PeerCallError`, at the call's deadline at the latest. */
  async call<Request extends PeerRequest>(
    peer: MemberId,
    request: Request,
    call: Call,
  ): Promise<ResponseTo<Request>> {
    if (call.signal?.aborted === true) {
      throw new PeerCallError('cancelled', 'the caller gave up');
    }
    if (this.#closed) {
      throw new PeerCallError('not-connected', 'the transport is closed');
    }
    const { waitingMax } = peerCallLimits;
    if (this.#waitingFor(peer) >= waitingMax) {
      throw new PeerCallError('overloaded', `${waitingMax} calls wait for this peer already`);
    }
    const id = this.#nextId;
    this.#nextId += 1;
    const sending = this.#options.send(peer, id, request);
    if (sending !== 'sent') {
      throw new PeerCallError(sending, explanations[sending]);
    }
    return this.#wait(id, peer, request, call) as Promise<ResponseTo<Request>>;
  }

  /** Called when a peer has answered. Ignores late answers. */
  answered(peer: MemberId, id: number, answer: PeerAnswer): void {
    const call = this.#waiting.get(id);
    if (call === undefined || call.peer !== peer) {
      return;
    }
    if (!answer.ok) {
      const { code, message } = answer.refusal;
      call.settle(new PeerCallError('refused', `the peer refused (${code}): ${message}`, answer.refusal));
    } else if (answer.response.type === call.type) {
      call.settle(answer.response);
    } else {
      const refusal = {
        code: 'internal',
        message: 'its response has another type than the request',
      };
      call.settle(new PeerCallError('refused', refusal.message, refusal));
    }
  }

  /** Called when a peer has sent a request. `reply` sends the answer, if the connection still exists. */
  asked(from: MemberId, request: PeerRequest, reply: (answer: PeerAnswer) => void): void {
    const answering = this.#answering.get(from) ?? 0;
    const { answeringMax } = peerCallLimits;
    if (answering >= answeringMax) {
      reply(refuse('overloaded', `${answering} calls of this peer are being answered already`));
      return;
    }
    this.#answering.set(from, answering + 1);
    const done = (answer: PeerAnswer): void => {
      const left = (this.#answering.get(from) ?? 1) - 1;
      if (left === 0) {
        this.#answering.delete(from);
      } else {
        this.#answering.set(from, left);
      }
      if (!this.#closed) {
        reply(answer);
      }
    };
    this.#options.asked(from, request).then(
      (response) => done({ ok: true, response }),
      (error: unknown) => done({ ok: false, refusal: refusalOf(error) }),
    );
  }

  /** Called when the connection to a peer has ended. The outcome of its calls is unknown. */
  lost(peer: MemberId): void {
    for (const call of this.#waiting.values()) {
      if (call.peer === peer) {
        call.settle(new PeerCallError('lost', 'the connection ended before the answer came'));
      }
    }
  }

  /** Fails all calls. */
  close(): void {
    this.#closed = true;
    for (const call of this.#waiting.values()) {
      call.settle(new PeerCallError('lost', 'the transport is closed'));
    }
  }

  async #wait(
    id: number,
    peer: MemberId,
    request: PeerRequest,
    { deadlineMs, signal }: Call,
  ): Promise<PeerResponse> {
    const { promise, resolve, reject } = Promise.withResolvers<PeerResponse>();
    const { clock } = this.#options;
    const settle = (outcome: PeerResponse | PeerCallError): void => {
      this.#waiting.delete(id);
      timer.cancel();
      signal?.removeEventListener('abort', cancel);
      if (outcome instanceof PeerCallError) {
        reject(outcome);
      } else {
        resolve(outcome);
      }
    };
    const cancel = (): void => settle(new PeerCallError('cancelled', 'the caller gave up'));
    const timer = clock.setTimer(Math.max(0, deadlineMs - clock.monotonicMs()), () =>
      settle(new PeerCallError('timed-out', 'no answer came before the deadline')),
    );
    signal?.addEventListener('abort', cancel, { once: true });
    this.#waiting.set(id, { peer, type: request.type, settle });
    return promise;
  }

  #waitingFor(peer: MemberId): number {
    let count = 0;
    for (const call of this.#waiting.values()) {
      count += call.peer === peer ? 1 : 0;
    }
    return count;
  }
}

const explanations: Readonly<Record<Exclude<CallSending, 'sent'>, string>> = {
  'not-connected': 'the peer is not connected',
  overloaded: 'too many bytes wait to be sent to the peer',
  'too-large': 'the request is too large for a call between members',
};

export function refuse(code: string, message: string): PeerAnswer {
  return { ok: false, refusal: { code, message } };
}

function refusalOf(error: unknown): PeerRefusal {
  if (
    error instanceof ReplicaError ||
    error instanceof StoreError ||
    error instanceof StorageError ||
    error instanceof PeerRefused
  ) {
    return { code: error.code, message: error.message };
  }
  return { code: 'internal', message: messageOf(error) };
}
