import { type FastWrite, fastWritesService, RecordRequest, RecordResponse } from '@quorate/protocol/internal';
import { type Clock, defer } from '../clock.ts';
import type { Connection, MessageStream } from '../transport/connection.ts';

/** A write in the client session. */
export type SessionWrite = {
  readonly session: bigint;
  readonly firstIncomplete: number;
  readonly write: FastWrite;
};

/** What a voter said of a write: nothing if it could not be asked, or did not answer. */
export type Acknowledgement = {
  readonly member: bigint;
  readonly term: number;
  readonly leads: boolean;
  readonly isDurable: boolean;
  /** Whether the voter may have the write, and it may take effect. */
  readonly mayHaveEffect: boolean;
} | null;

type Waiting = { readonly sequence: number; readonly resolve: (acknowledgement: Acknowledgement) => void };

const writesMax = 1024;

/** Sends writes to the durability log of one voter. Those of one turn of the event loop leave in one message. */
export class RecordStream {
  readonly #connection: Connection;
  readonly #voters: readonly bigint[];
  readonly #clock: Clock;
  #stream: MessageStream | null = null;
  #isClosed = false;
  #isLate = false;
  #unsent: (SessionWrite & { readonly resolve: Waiting['resolve'] })[] = [];
  /** The messages without an answer, in their order. */
  #sent: (readonly Waiting[])[] = [];

  constructor(connection: Connection, voters: readonly bigint[], clock: Clock) {
    this.#connection = connection;
    this.#voters = voters;
    this.#clock = clock;
  }

  /** Whether the voter can be asked at once. Otherwise this connects for the next time. */
  get isReady(): boolean {
    if (this.#connection.isReady) return !this.#isLate;
    void this.#connection.connect(connectMs, undefined);
    return false;
  }

  record(write: SessionWrite): Promise<Acknowledgement> {
    return new Promise((resolve) => {
      if (this.#unsent.length === 0) defer(this.#clock, () => this.#send());
      this.#unsent.push({ ...write, resolve });
    });
  }

  /** A write has waited in vain. If this voter owes an answer, it is not ready until it gives one. */
  noteLateWrite(): void {
    this.#isLate = this.#sent.length > 0;
  }

  /** Ends the stream. Writes without an answer get none. */
  close(): void {
    this.#isClosed = true;
    this.#stream?.cancel();
  }

  #send(): void {
    const unsent = this.#unsent;
    this.#unsent = [];
    if (this.#isClosed) {
      for (const { resolve } of unsent) resolve(null);
      return;
    }
    const stream = this.#openStream();
    for (let start = 0; start < unsent.length; ) {
      const { session, firstIncomplete } = unsent[start] as SessionWrite;
      let end = start;
      while (end < unsent.length && end - start < writesMax && unsent[end]?.session === session) end += 1;
      const part = unsent.slice(start, end);
      start = end;
      this.#sent.push(part.map(({ write, resolve }) => ({ sequence: write.sequence, resolve })));
      const writes = part.map(({ write }) => write);
      stream.send(
        RecordRequest.encode({ voters: [...this.#voters], session, firstIncomplete, writes }).finish(),
      );
    }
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
        const { member, term, leads, acknowledged, mayHaveOthers } = RecordResponse.decode(message);
        this.#isLate = false;
        const durable = new Set(acknowledged);
        for (const { sequence, resolve } of this.#sent.shift() ?? []) {
          const isDurable = durable.has(sequence);
          resolve({ member, term, leads, isDurable, mayHaveEffect: isDurable || mayHaveOthers });
        }
        if (this.#sent.length === 0) stream.setIdle(true);
      }
    } catch {
      // A malformed answer says nothing. The writes go to the leader.
      stream.cancel();
    }
    this.#stream = null;
    this.#isLate = false;
    const sent = this.#sent;
    this.#sent = [];
    for (const { resolve } of sent.flat()) resolve(null);
  }
}

const connectMs = 1_000;
