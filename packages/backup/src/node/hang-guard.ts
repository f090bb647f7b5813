import { BucketError } from '../format/bucket.ts';
import type { Clock, Timer } from './clock.ts';

/** Node.js has four threads for files by default, and the write-ahead log needs the others. */
const threadsMax = 2;
/** On a healthy disk, an aborted operation has cleaned up within this time. */
const cleanupMaxMs = 1000;
const silenceMaxMs = 30_000;

/**
 * Isolates a folder that hangs, as a mount of NFS does without its server. A system call cannot be cancelled, so an operation
 * is abandoned instead: its caller gets an error, and it cleans up by itself if the folder returns.
 */
export class HangGuard {
  readonly #url: string;
  readonly #clock: Clock;
  /** At most one for each operation. */
  readonly #waiting: (() => void)[] = [];
  #threads = 0;
  #abandoned = 0;

  constructor(url: string, clock: Clock) {
    this.#url = url;
    this.#clock = clock;
  }

  /** Runs a step that makes one system call at a time, once the folder has a thread for it. */
  async step<T>(call: () => Promise<T>): Promise<T> {
    if (this.#threads < threadsMax) this.#threads++;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await call();
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#threads--;
      else next();
    }
  }

  /** Runs an operation until `signal` aborts it. It has no time limit, because a large flush shows no progress. */
  async run<T>(operation: () => Promise<T>, signal: AbortSignal | undefined): Promise<T> {
    this.#admit(signal);
    return this.#wait(operation(), signal, null);
  }

  /** Passes on the items, each of which must come within 30 seconds. */
  async *iterate<T>(
    items: AsyncGenerator<T, void>,
    signal: AbortSignal | undefined,
  ): AsyncGenerator<T, void> {
    this.#admit(signal);
    let isSuspended = false;
    try {
      for (;;) {
        isSuspended = false;
        const next = await this.#wait(items.next(), signal, silenceMaxMs, async () => items.return());
        if (next.done === true) return;
        isSuspended = true;
        yield next.value;
      }
    } finally {
      if (isSuspended) await this.#wait(items.return(), signal, silenceMaxMs);
    }
  }

  #admit(signal: AbortSignal | undefined): void {
    signal?.throwIfAborted();
    if (this.#abandoned >= threadsMax) throw this.#hung();
  }

  async #wait<T>(
    work: Promise<T>,
    signal: AbortSignal | undefined,
    limitMs: number | null,
    cleanUp?: () => Promise<unknown>,
  ): Promise<T> {
    const { promise, resolve, reject } = Promise.withResolvers<T>();
    let timer: Timer | undefined;
    const abandonAfter = (delayMs: number): void => {
      timer?.cancel();
      timer = this.#clock.setTimer(delayMs, () => {
        this.#abandoned++;
        void Promise.allSettled([work, cleanUp?.()]).then(() => this.#abandoned--);
        reject(signal?.aborted === true ? signal.reason : this.#hung());
      });
    };
    const abort = (): void => abandonAfter(cleanupMaxMs);
    if (signal?.aborted === true) abort();
    else if (limitMs !== null) abandonAfter(limitMs);
    signal?.addEventListener('abort', abort);
    work.then(resolve, reject);
    try {
      return await promise;
    } finally {
      timer?.cancel();
      signal?.removeEventListener('abort', abort);
    }
  }

  #hung(): BucketError {
    return new BucketError('unavailable', `the folder ${this.#url} does not answer; check its disk or mount`);
  }
}
