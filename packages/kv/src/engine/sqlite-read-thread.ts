import { clearTimeout, setTimeout } from 'node:timers';
import type { Worker } from 'node:worker_threads';
import { messageOf } from '@quorate/protocol/internal/realms';
import type { PositionedRecord } from './engine.ts';
import type { JoinedRecords, ReadRequest } from './sqlite-read-worker.ts';
import { startThread } from './start-thread.ts';

/** Beyond so many waiting requests, callers read by themselves. */
const requestsMax = 32;
/** A thread ends so long after its last request, which frees its memory. */
const defaultIdleMs = 60_000;
/** After so many threads in a row have failed without an answer, no other is started. */
const failuresMax = 3;

/** Does `Engine.readAhead` in a thread, which runs only while it is needed. */
export class SqliteReadThread {
  readonly #file: string;
  readonly #warn: (warning: Error) => void;
  readonly #idleMs: number;
  readonly #waiting: ((records: readonly PositionedRecord[]) => void)[] = [];
  #thread: { readonly worker: Worker; readonly idleTimer: NodeJS.Timeout } | null = null;
  #ending: Promise<void> | null = null;
  #failures = 0;

  constructor(file: string, warn: (warning: Error) => void, idleMs = defaultIdleMs) {
    this.#file = file;
    this.#warn = warn;
    this.#idleMs = idleMs;
  }

  /** Whether a thread may have the file open. */
  get isRunning(): boolean {
    return this.#thread !== null;
  }

  read(positions: readonly number[], maxBytes: number): Promise<readonly PositionedRecord[]> | null {
    if (this.#ending !== null || this.#failures >= failuresMax || this.#waiting.length >= requestsMax)
      return null;
    try {
      this.#thread ??= {
        worker: this.#start(),
        idleTimer: setTimeout(() => void this.end(), this.#idleMs).unref(),
      };
    } catch (error) {
      this.#failed(error);
      return null;
    }
    const { worker, idleTimer } = this.#thread;
    idleTimer.refresh();
    worker.ref();
    worker.postMessage({ positions, maxBytes } satisfies ReadRequest);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Ends the thread after the waiting requests. A later `read` starts another one. */
  async end(): Promise<void> {
    if (this.#thread === null) return;
    const { worker } = this.#thread;
    this.#ending ??= new Promise((resolve) => {
      worker.once('exit', () => resolve());
      worker.ref();
      worker.postMessage('close' satisfies ReadRequest);
    });
    await this.#ending;
  }

  #start(): Worker {
    const worker = startThread('engine/sqlite-read-worker', this.#file);
    worker.on('message', (answer: readonly JoinedRecords[]) => {
      this.#failures = 0;
      this.#waiting.shift()?.(split(answer));
      if (this.#waiting.length === 0 && this.#ending === null) worker.unref();
    });
    worker.on('error', (error: unknown) => this.#failed(error));
    worker.once('exit', () => {
      clearTimeout(this.#thread?.idleTimer);
      this.#thread = null;
      this.#ending = null;
      for (const resolve of this.#waiting.splice(0)) resolve([]);
    });
    return worker;
  }

  /** If the file is the cause, the read that follows reports that. */
  #failed(cause: unknown): void {
    this.#failures += 1;
    const isLasting = this.#failures >= failuresMax;
    const next = isLasting ? 'from now on, long reads delay other requests' : 'another one will start';
    const message = `the thread that reads ahead in ${this.#file} has failed: ${messageOf(cause)}; ${next}`;
    this.#warn(Object.assign(new Error(message, { cause }), { isLasting }));
  }
}

function split(answer: readonly JoinedRecords[]): PositionedRecord[] {
  const records: PositionedRecord[] = [];
  for (const { numbers, bytes } of answer) {
    const list = JSON.parse(`[${numbers}]`) as number[];
    for (let index = 0, at = 0; index < list.length; index += 3) {
      const valueAt = at + (list[index + 1] as number);
      const header = bytes.subarray(at, valueAt);
      at = valueAt + (list[index + 2] as number);
      records.push({ position: list[index] as number, header, value: bytes.subarray(valueAt, at) });
    }
  }
  return records;
}
