import { once } from 'node:events';
import { MessageChannel, Worker } from 'node:worker_threads';

/** A round trip takes `roundTripMs`, give or take up to `jitterMs`. */
export type Distance = { readonly roundTripMs: number; readonly jitterMs: number };

/**
 * Proxies that delay what members send to each other. They have a thread of their own, because judging a window blocks
 * the event loop of the run, which would silence every link.
 */
export class DistantLinks implements AsyncDisposable {
  readonly #worker: Worker;

  constructor(distance: Distance, seed: number) {
    this.#worker = new Worker(new URL('./proxy-thread.ts', import.meta.url), {
      workerData: { ...distance, seed },
    });
  }

  /** Puts a proxy before the peer port of a member, and returns the port of the proxy. */
  async expose(name: string, port: number): Promise<number> {
    const { port1: answers, port2: reply } = new MessageChannel();
    this.#worker.postMessage({ name, port, reply }, [reply]);
    const [exposed] = await once(answers, 'message');
    answers.close();
    return Number(exposed);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#worker.terminate();
  }
}
