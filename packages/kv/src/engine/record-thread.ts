import { on } from 'node:events';
import type { Worker } from 'node:worker_threads';
import { toError } from '@quorate/protocol/realms';
import { startThread } from './start-thread.ts';

/** Identifies the records to encode: those that the store had at an earlier moment. */
export type RecordsOfState = {
  /** The store had the records before this position. */
  readonly nextPosition: number;
  /** No record was removed since then if the store has the same compacted revision, and at least this applied index. */
  readonly compactedRevision: number;
  readonly appliedIndex: number;
};

/** What the thread needs to know. */
export type RecordTask = {
  /** The database file. */
  readonly file: string;
  readonly state: RecordsOfState;
  /** A single counter: the total number of chunks that the worker may send. A negative value tells it to stop. */
  readonly allowance: Int32Array<SharedArrayBuffer>;
};

/** What the thread sends for each chunk. */
export type EncodedRecords = {
  readonly chunk: Uint8Array;
  /** The number of records in this chunk and those before it, and the position of the last one. */
  readonly records: number;
  readonly lastPosition: number;
};

/** The maximum number of chunks that wait for the consumer. */
const waitingMax = 16;
/** The allowance that stops the worker. It is so low that it stays negative while the consumer takes more chunks. */
const none = -(2 ** 31);

/**
 * A worker thread that reads the records of a database and encodes them for a snapshot. That takes some microseconds
 * per record, which would otherwise be spent on the event loop.
 */
export class RecordThread {
  /** Resolves when the thread has ended and the file is closed. */
  readonly ended: Promise<void>;
  readonly #worker: Worker;
  readonly #allowance: Int32Array<SharedArrayBuffer>;
  readonly #messages: AsyncIterator<[EncodedRecords]>;
  #failure: Error | null = null;

  static start(file: string, state: RecordsOfState): RecordThread {
    const allowance = new Int32Array(new SharedArrayBuffer(4)).fill(waitingMax);
    const task: RecordTask = { file, state, allowance };
    return new RecordThread(startThread('snapshot/record-worker', task), allowance);
  }

  private constructor(worker: Worker, allowance: Int32Array<SharedArrayBuffer>) {
    this.#worker = worker;
    this.#allowance = allowance;
    this.#messages = on(worker, 'message', { close: ['exit'] }) as AsyncIterator<[EncodedRecords]>;
    worker.on('error', (error: unknown) => {
      this.#failure = toError(error);
    });
    this.ended = new Promise((resolve) => {
      worker.once('exit', (code) => {
        if (code !== 0) this.#failure ??= new Error(`it has ended with code ${code}`);
        resolve();
      });
    });
    // A thread whose chunks nobody takes must not keep the process alive. Adding a message listener after `unref` would
    // undo it.
    worker.unref();
  }

  /** The error that has ended the thread, or null. */
  get failure(): Error | null {
    return this.#failure;
  }

  /** Yields chunks until the thread ends. If it fails, or records were removed before it began, some are missing. */
  async *chunks(): AsyncGenerator<EncodedRecords, void> {
    this.#worker.ref();
    try {
      for (;;) {
        const next = await this.#messages.next().catch(() => null);
        if (next === null || next.done === true) return;
        Atomics.add(this.#allowance, 0, 1);
        Atomics.notify(this.#allowance, 0);
        yield next.value[0];
      }
    } finally {
      this.#worker.unref();
    }
  }

  /** Ends the thread. Idempotent. */
  async close(): Promise<void> {
    Atomics.store(this.#allowance, 0, none);
    Atomics.notify(this.#allowance, 0);
    this.#worker.ref();
    await this.ended;
  }
}
