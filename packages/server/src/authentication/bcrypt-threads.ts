import type { Worker } from 'node:worker_threads';
import type { Bcrypt, BcryptTask } from '@quorate/api';
import { ReplicaError } from '@quorate/replica';

/**
 * Runs bcrypt in worker threads, because the library is JavaScript and would block the event loop. Each running task
 * has its own thread, so the caller must limit the number of tasks.
 */
export class BcryptThreads implements Bcrypt {
  /** Each thread that has not exited, with the promise of its running task, or null if it is idle. */
  readonly #threads = new Map<Worker, PromiseWithResolvers<string> | null>();
  readonly #idle: Worker[] = [];
  #isClosed = false;

  /** Rejects with the error of a thread that fails, and with the ReplicaError `stopped` after `close`. */
  async hash(task: BcryptTask): Promise<string> {
    // Imported lazily, because in the published package this module contains the source of the bcrypt library.
    const { startThread } = await import('./start-thread.ts');
    if (this.#isClosed) throw stopped();
    const thread = this.#idle.pop() ?? this.#adopt(startThread('bcrypt-worker'));
    const answer = Promise.withResolvers<string>();
    this.#threads.set(thread, answer);
    thread.postMessage(task);
    return answer.promise;
  }

  /** Ends the threads that have no task. */
  async endIdle(): Promise<void> {
    await Promise.all(this.#idle.splice(0).map(async (thread) => thread.terminate()));
  }

  /** Ends all threads, even in the middle of a task. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await Promise.all(Array.from(this.#threads.keys(), async (thread) => thread.terminate()));
  }

  #adopt(thread: Worker): Worker {
    thread.on('message', (hash: string) => {
      this.#threads.get(thread)?.resolve(hash);
      this.#threads.set(thread, null);
      this.#idle.push(thread);
    });
    thread.on('error', (error) => this.#threads.get(thread)?.reject(error));
    thread.on('exit', () => {
      this.#threads.get(thread)?.reject(stopped());
      this.#threads.delete(thread);
      if (this.#idle.includes(thread)) this.#idle.splice(this.#idle.indexOf(thread), 1);
    });
    return thread;
  }
}

function stopped(): ReplicaError {
  return new ReplicaError('stopped', 'the member has stopped');
}
