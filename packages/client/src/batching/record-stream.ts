import { fastWritesService, RecordResponse } from '@quorate/protocol';
import type { Clock } from '../clock.ts';
import type { Connection, MessageStream } from '../transport/connection.ts';
import { isRefusedUnseen } from '../transport/transport-failure.ts';
import { inBackground } from '../diagnostics/call-context.ts';

const connectMs = 1_000;

export type RecordListener = {
  /** From this time on, the answer is late. */
  readonly lateAtMs: number;
  /**
   * Gets a voter's answer to one message. If the stream ended first, gets `refused` if the voter never processed the
   * message, and otherwise `lost`.
   */
  answered(response: RecordResponse | 'refused' | 'lost'): void;
};

/** Sends messages with writes to the durability log of one voter. */
export class RecordStream {
  readonly #connection: Connection;
  readonly #clock: Clock;
  #stream: MessageStream | null = null;
  #isClosed = false;
  /** The listeners of the unanswered messages, in the order of sending. */
  #listeners: RecordListener[] = [];

  constructor(connection: Connection, clock: Clock) {
    this.#connection = connection;
    this.#clock = clock;
  }

  /**
   * Whether the voter can be asked at once. False while an answer is overdue, which bounds the unanswered messages.
   * Without a connection, starts to connect for later writes.
   */
  get isReady(): boolean {
    if (this.#connection.isReady) return this.#clock.nowMs() < (this.#listeners[0]?.lateAtMs ?? Infinity);
    void this.#connection.connect(connectMs, undefined);
    return false;
  }

  /** Sends an encoded RecordRequest. */
  send(request: Uint8Array, listener: RecordListener): void {
    if (this.#isClosed) return listener.answered('lost');
    this.#listeners.push(listener);
    this.#openStream().send(request);
  }

  /** Ends the stream. Messages without an answer get none. */
  close(): void {
    this.#isClosed = true;
    this.#stream?.cancel();
  }

  /** Closes this stream, and returns another one to the same voter. */
  replace(): RecordStream {
    this.close();
    return new RecordStream(this.#connection, this.#clock);
  }

  #openStream(): MessageStream {
    if (this.#stream === null) {
      this.#stream = this.#connection.openStream(fastWritesService.methods.record.path, false);
      void inBackground('connection', this.#receive.bind(this, this.#stream));
    }
    this.#stream.setIdle(false);
    return this.#stream;
  }

  async #receive(stream: MessageStream): Promise<void> {
    const messages = stream.messages();
    let end: 'refused' | 'lost' = 'lost';
    try {
      let next = await messages.next();
      for (; next.done !== true; next = await messages.next()) {
        const response = RecordResponse.decode(next.value);
        this.#listeners.shift()?.answered(response);
        if (this.#listeners.length === 0) stream.setIdle(true);
      }
      if (next.value !== null && isRefusedUnseen(next.value)) end = 'refused';
    } catch {
      // A malformed answer is no acknowledgement, so the writes go to the leader.
      stream.cancel();
    }
    this.#stream = null;
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) listener.answered(end);
  }
}
