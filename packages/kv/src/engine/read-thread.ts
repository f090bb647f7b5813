import type { Worker } from 'node:worker_threads';
import { messageOf } from '@quorate/protocol/realms';
import type { PositionedRecord } from './engine.ts';
import { type Script, startThread } from './start-thread.ts';

/** Records in one buffer. `numbers` has the position of each, and the lengths of its header and its value. */
export type JoinedRecords = { readonly numbers: string; readonly bytes: Uint8Array<ArrayBuffer> };

/** Fewer records are not worth a round trip to the thread, and a smaller store is not worth the thread's memory. */
export const readAheadMinRecords = 32;
export const readAheadMinDataBytes = 16 * 1024 * 1024;

/** With this many requests pending, callers read the records themselves. */
const requestsMax = 32;
/** After this many threads in a row have failed without an answer, no new thread is started. */
const failuresMax = 3;

/** Does `Engine.readAhead` in a thread, which starts when it is first needed. Its script answers with a list of `JoinedRecords`. */
export class ReadThread<Request> {
  readonly #script: Script;
  readonly #file: string;
  readonly #warn: (warning: Error) => void;
  readonly #waiting: ((records: readonly PositionedRecord[]) => void)[] = [];
  #worker: Worker | null = null;
  #ending: Promise<void> | null = null;
  #failures = 0;

  constructor(script: Script, file: string, warn: (warning: Error) => void) {
    this.#script = script;
    this.#file = file;
    this.#warn = warn;
  }

  /** Whether a thread may have the file open. */
  get isRunning(): boolean {
    return this.#worker !== null;
  }

  read(request: Request): Promise<readonly PositionedRecord[]> | null {
    if (this.#ending !== null || this.#failures >= failuresMax || this.#waiting.length >= requestsMax)
      return null;
    try {
      this.#worker ??= this.#start();
    } catch (error) {
      this.#failed(error);
      return null;
    }
    this.#worker.ref();
    this.#worker.postMessage(request);
    return new Promise((resolve) => this.#waiting.push(resolve));
  }

  /** Ends the thread after the waiting requests. A later `read` starts another one. */
  async end(): Promise<void> {
    const worker = this.#worker;
    if (worker === null) return;
    this.#ending ??= new Promise((resolve) => {
      worker.once('exit', () => resolve());
      worker.ref();
      worker.postMessage('close');
    });
    await this.#ending;
  }

  #start(): Worker {
    const worker = startThread(this.#script, this.#file);
    worker.on('message', (answer: readonly JoinedRecords[]) => {
      this.#failures = 0;
      this.#waiting.shift()?.(split(answer));
      if (this.#waiting.length === 0 && this.#ending === null) worker.unref();
    });
    worker.on('error', (error: unknown) => this.#failed(error));
    worker.once('exit', () => {
      this.#worker = null;
      this.#ending = null;
      for (const resolve of this.#waiting.splice(0)) resolve([]);
    });
    return worker;
  }

  /** Only warns. If the file is at fault, the caller's own read reports the error. */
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
