import type { Socket } from 'node:net';
import { adviceOf, type Wording } from '@quorate/text';
import type { Clock, Timer } from '@quorate/replica';
import { type Traffic } from './traffic.ts';
import { encodeHeader, type Frame, FrameReader, type FrameType, MalformedFrame } from './frame.ts';

/**
 * Why a connection ended.
 *
 * - `closed-by-peer`: the peer's host sent a FIN or a reset. Its process has ended or closed the connection.
 * - `lost`: the network failed.
 * - `silent`: nothing was received for several pings.
 * - `malformed`: the received bytes cannot be interpreted.
 */
export type EndReason =
  | { readonly kind: 'closed-by-peer' }
  | { readonly kind: 'lost'; readonly message: Wording }
  | { readonly kind: 'silent' }
  | { readonly kind: 'malformed'; readonly message: string };

/** The events of a framed socket. */
export type FramedSocketEvents = {
  /** May throw `MalformedFrame`. */
  readonly receive: (frame: Frame) => void;
  /** All buffered bytes have been written. */
  readonly drained: () => void;
  /** The peer has answered a ping. */
  readonly pingAnswered?: (roundTripMs: number) => void;
  /** Called once, unless the owner has closed the socket. The socket is closed already. */
  readonly ended: (reason: EndReason) => void;
};

/** How to detect a connection whose other host has vanished. */
export type SilenceOptions = {
  readonly pingIntervalMs: number;
  /** The connection is closed after this number of intervals without received bytes. */
  readonly silentIntervalsMax: number;
};

/** A socket that carries frames. Owns the socket and one timer, and frees both when the connection closes or ends. */
export class FramedSocket {
  readonly #socket: Socket;
  readonly #clock: Clock;
  readonly #events: FramedSocketEvents;
  readonly #reader = new FrameReader();
  #silenceTimer: Timer | null = null;
  #silentIntervals = 0;
  /** When the unanswered ping was sent. */
  #pingedMs: number | null = null;
  readonly #probes = new Set<(alive: boolean) => void>();
  #ended = false;

  /** `start` must follow in the same iteration of the event loop. */
  constructor(socket: Socket, clock: Clock, events: FramedSocketEvents) {
    this.#socket = socket;
    this.#clock = clock;
    this.#events = events;
  }

  start(): void {
    this.#socket.setNoDelay(true);
    this.#socket.on('data', (chunk: Buffer) => this.#receive(chunk));
    this.#socket.on('drain', () => {
      if (!this.#ended) this.#events.drained();
    });
    this.#socket.on('end', () => this.#end({ kind: 'closed-by-peer' }));
    this.#socket.on('error', (error: NodeJS.ErrnoException) => this.#end(reasonOf(error)));
    this.#socket.on('close', () => this.#end({ kind: 'lost', message: 'the socket was closed' }));
  }

  /** Accepts payloads up to this size from now on. */
  acceptPayloads(maxBytes: number): void {
    this.#reader.payloadMaxBytes = maxBytes;
  }

  /**
   * Closes the connection if nothing is received for too long. The connecting side sends pings and the other side
   * answers them, so each side receives something in every interval. This method counts intervals, not elapsed time, so
   * that a process that was suspended does not blame the peer.
   */
  watchSilence(options: SilenceOptions, sendPings: boolean): void {
    this.#silenceTimer = this.#clock.setTimer(options.pingIntervalMs, () => {
      this.#silentIntervals += 1;
      if (this.#silentIntervals > options.silentIntervalsMax) {
        this.#end({ kind: 'silent' });
        return;
      }
      if (sendPings) {
        this.#pingedMs ??= this.#clock.monotonicMs();
        this.write('ping', noPayload);
      }
      this.watchSilence(options, sendPings);
    });
  }

  /** Sends a ping, and reports whether anything was received in time. */
  probe(timeoutMs: number, answer: (alive: boolean) => void): void {
    const settle = (alive: boolean): void => {
      this.#probes.delete(settle);
      timer.cancel();
      answer(alive);
    };
    const timer = this.#clock.setTimer(timeoutMs, () => settle(false));
    this.#probes.add(settle);
    this.write('ping', noPayload);
  }

  /** The bytes that wait to be written. */
  get bufferedBytes(): number {
    return this.#socket.writableLength;
  }

  get traffic(): Traffic {
    return { sentBytes: this.#socket.bytesWritten, receivedBytes: this.#socket.bytesRead };
  }

  write(type: FrameType, payload: Uint8Array): void {
    this.writeFrame(encodeHeader(type, payload), payload);
  }

  /** `header` is what `encodeHeader` returns for the payload. */
  writeFrame(header: Uint8Array, payload: Uint8Array): void {
    if (this.#ended) return;
    if (payload.length <= copiedPayloadMaxBytes) {
      this.#socket.write(Buffer.concat([header, payload]));
      return;
    }
    this.#socket.cork();
    this.#socket.write(header);
    this.#socket.write(payload);
    this.#socket.uncork();
  }

  /** Closes the connection when all buffered bytes are written. `ended` is not called. */
  closeAfterWriting(): void {
    this.#stop();
    this.#socket.destroySoon();
  }

  /** Closes the connection at once. `ended` is not called. */
  close(): void {
    this.#stop();
    this.#socket.destroy();
  }

  #receive(chunk: Buffer): void {
    if (this.#ended) return;
    this.#silentIntervals = 0;
    for (const settle of this.#probes) settle(true);
    try {
      this.#reader.push(chunk, (frame) => {
        if (this.#ended) return;
        if (frame.type === 'ping') this.write('pong', noPayload);
        else if (frame.type === 'pong') this.#receivePong();
        else this.#events.receive(frame);
      });
    } catch (error) {
      if (!(error instanceof MalformedFrame)) throw error;
      this.#end({ kind: 'malformed', message: error.message });
    }
  }

  #receivePong(): void {
    if (this.#pingedMs !== null) this.#events.pingAnswered?.(this.#clock.monotonicMs() - this.#pingedMs);
    this.#pingedMs = null;
  }

  #end(reason: EndReason): void {
    if (this.#ended) return;
    this.close();
    this.#events.ended(reason);
  }

  #stop(): void {
    this.#ended = true;
    this.#silenceTimer?.cancel();
    this.#silenceTimer = null;
    for (const settle of this.#probes) settle(false);
  }
}

const noPayload = new Uint8Array(0);

/** Up to this size, copying the payload into the buffer of the header is cheaper than a second write. */
const copiedPayloadMaxBytes = 16 * 1024;

function reasonOf(error: NodeJS.ErrnoException): EndReason {
  if (error.code === 'ECONNRESET' || error.code === 'EPIPE') return { kind: 'closed-by-peer' };
  return { kind: 'lost', message: adviceOf(error) };
}
