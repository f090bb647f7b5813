import type { Socket } from 'node:net';
import type { Clock } from '@quorate/client';
import { resetSocket } from '@quorate/client/reset-socket';
import type { Conditions } from './network.ts';

/** Data, or the end of the connection: a normal end or a failure. */
type Item = { readonly content: Buffer | 'end' | 'reset'; readonly dueMs: number };

/** The most bytes in the queue. The sender then has to wait, as with TCP. */
const queueMaxBytes = 1024 * 1024;

/**
 * Forwards data from one socket to another in order, as the conditions of the path allow. The end of a connection is
 * forwarded like data, so a held path delays it, too.
 */
export class Pipe {
  readonly #source: Socket;
  readonly #sink: Socket;
  readonly #conditions: () => Conditions;
  readonly #clock: Clock;
  readonly #delivered: () => void;
  readonly #queue: Item[] = [];
  #queuedBytes = 0;
  /** The time at which the last byte in the queue may be sent. */
  #lastDueMs = 0;
  #cancelTimer: () => void = () => undefined;
  #sourceEnded = false;

  constructor(parts: {
    readonly source: Socket;
    readonly sink: Socket;
    readonly conditions: () => Conditions;
    readonly clock: Clock;
    /** Called for each forwarded chunk. */
    readonly delivered: () => void;
  }) {
    this.#source = parts.source;
    this.#sink = parts.sink;
    this.#conditions = parts.conditions;
    this.#clock = parts.clock;
    this.#delivered = parts.delivered;
    this.#source.on('data', (chunk: Buffer) => this.take(chunk));
    this.#source.on('end', () => this.#sourceEnds('end'));
    this.#source.on('close', () => this.#sourceEnds('reset'));
    this.#sink.on('drain', () => this.pump());
    this.#sink.on('close', () => this.#stop());
  }

  /** Adds data from the source to the queue. */
  take(chunk: Buffer): void {
    this.#queuedBytes += chunk.length;
    this.#add(chunk, chunk.length);
    if (this.#queuedBytes >= queueMaxBytes) {
      this.#source.pause();
    }
  }

  /** Forwards the data that may be sent now. Must be called when the conditions have changed. */
  pump(): void {
    this.#cancelTimer();
    while (!this.#sink.destroyed && !this.#sink.writableNeedDrain) {
      const [head] = this.#queue;
      if (head === undefined || this.#conditions().isHeld) {
        return;
      }
      const waitMs = head.dueMs - this.#clock.nowMs();
      if (waitMs > 0) {
        this.#cancelTimer = this.#clock.setTimer(waitMs, () => this.pump());
        return;
      }
      this.#queue.shift();
      this.#deliver(head.content);
    }
  }

  #sourceEnds(how: 'end' | 'reset'): void {
    if (!this.#sourceEnded) {
      this.#sourceEnded = true;
      this.#add(how, 0);
    }
  }

  #add(content: Item['content'], bytes: number): void {
    const { delayMs, bytesPerSecond } = this.#conditions();
    const startMs = Math.max(this.#clock.nowMs() + delayMs, this.#lastDueMs);
    this.#lastDueMs = startMs + (bytes / bytesPerSecond) * 1000;
    this.#queue.push({ content, dueMs: this.#lastDueMs });
    this.pump();
  }

  #deliver(content: Item['content']): void {
    if (content === 'end') {
      this.#sink.end();
    } else if (content === 'reset') {
      resetSocket(this.#sink);
    } else {
      this.#queuedBytes -= content.length;
      this.#sink.write(content);
      this.#delivered();
      if (this.#queuedBytes < queueMaxBytes) {
        this.#source.resume();
      }
    }
  }

  /** Drops all data, because the receiver has gone. */
  #stop(): void {
    this.#queue.length = 0;
    this.#queuedBytes = 0;
    this.#cancelTimer();
    this.#source.resume();
  }
}
