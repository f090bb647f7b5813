import { fastWritesService, RecordResponse } from '@quorate/protocol/internal';
import type { Connection, MessageStream } from '../transport/connection.ts';

const connectMs = 1_000;

/** Gets a voter's answer to one message, or null if the stream ended without it. */
export type RecordListener = { answered(response: RecordResponse | null): void };

/** Sends messages with writes to the durability log of one voter. */
export class RecordStream {
  readonly #connection: Connection;
  #stream: MessageStream | null = null;
  #isClosed = false;
  #isLate = false;
  /** For the messages without an answer, in their order. */
  #listeners: RecordListener[] = [];

  constructor(connection: Connection) {
    this.#connection = connection;
  }

  /** Whether the voter can be asked at once. Otherwise this connects for the next time. */
  get isReady(): boolean {
    if (this.#connection.isReady) return !this.#isLate;
    void this.#connection.connect(connectMs, undefined);
    return false;
  }

  /** Sends an encoded RecordRequest. */
  send(request: Uint8Array, listener: RecordListener): void {
    if (this.#isClosed) return listener.answered(null);
    this.#listeners.push(listener);
    this.#openStream().send(request);
  }

  /** A listener has waited in vain. If this voter owes it an answer, the voter is not ready until it gives one. */
  noteLate(listener: RecordListener): void {
    this.#isLate ||= this.#listeners.includes(listener);
  }

  /** Ends the stream. Messages without an answer get none. */
  close(): void {
    this.#isClosed = true;
    this.#stream?.cancel();
  }

  #openStream(): MessageStream {
    if (this.#stream === null) {
      this.#stream = this.#connection.openStream(fastWritesService.methods.record.path, false);
      void this.#receive(this.#stream);
    }
    this.#stream.setIdle(false);
    return this.#stream;
  }

  async #receive(stream: MessageStream): Promise<void> {
    try {
      for await (const message of stream.messages()) {
        const response = RecordResponse.decode(message);
        this.#isLate = false;
        this.#listeners.shift()?.answered(response);
        if (this.#listeners.length === 0) stream.setIdle(true);
      }
    } catch {
      // A malformed answer says nothing. The writes go to the leader.
      stream.cancel();
    }
    this.#stream = null;
    this.#isLate = false;
    const listeners = this.#listeners;
    this.#listeners = [];
    for (const listener of listeners) listener.answered(null);
  }
}
