import { readdirSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { type HeapInfo, setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import type { Worker } from 'node:worker_threads';
import type { Journal, Role } from './journal.ts';

const mebibyte = 2 ** 20;

/** With `thread`, the member's heap is not part of `process.memoryUsage`. */
const threads = new Set<Worker>();
process.on('worker', (thread) => threads.add(thread.once('exit', () => threads.delete(thread))));

/** Records the memory of all threads of this process, and its descriptors, until `signal` aborts. */
export async function keepSampling(
  journal: Journal,
  role: Role,
  pauseMs: number,
  signal: AbortSignal,
): Promise<void> {
  setFlagsFromString('--expose-gc');
  const collectGarbage = runInNewContext('gc') as () => void;
  using collector = await ThreadCollector.open();
  // The pause begins after the sample, so that collections leave time for the member on a slow machine.
  for (; !signal.aborted; await Promise.allSettled([sleep(pauseMs, undefined, { signal })])) {
    // The memory of dead buffers is freed in the background, and the second collection waits for that.
    await collector.collect();
    await collector.collect();
    const heaps = (await Promise.all([...threads].map(heapOf))).filter((heap) => heap !== null);
    collectGarbage();
    collectGarbage();
    const { heapUsed, external, rss } = process.memoryUsage();
    journal.append({
      type: 'sample',
      role,
      seconds: process.uptime(),
      heap: heaps.reduce((sum, heap) => sum + heap.used_heap_size, heapUsed) / mebibyte,
      external: heaps.reduce((sum, heap) => sum + heap.external_memory, external) / mebibyte,
      resident: rss / mebibyte,
      descriptors: readdirSync('/proc/self/fd').length,
    });
  }
}

/** Null if the thread ends first. */
async function heapOf(thread: Worker): Promise<HeapInfo | null> {
  const { promise: ended, resolve } = Promise.withResolvers<null>();
  const onExit = (): void => resolve(null);
  thread.once('exit', onExit);
  try {
    return await Promise.race([thread.getHeapStatistics(), ended]);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_WORKER_NOT_RUNNING') return null;
    throw error;
  } finally {
    thread.off('exit', onExit);
  }
}

/** Collects the garbage of the worker threads. Only the inspector can do that from outside of a thread. */
class ThreadCollector implements Disposable {
  readonly #session = new Session();
  /** For each running thread, what ends the wait for its collection. */
  readonly #waits = new Map<string, (() => void) | null>();

  static async open(): Promise<ThreadCollector> {
    const collector = new ThreadCollector();
    const session = collector.#session;
    session.connect();
    const waits = collector.#waits;
    session.on('NodeWorker.attachedToWorker', ({ params }) => waits.set(params.sessionId, null));
    session.on('NodeWorker.receivedMessageFromWorker', ({ params }) => waits.get(params.sessionId)?.());
    // A member's threads end with it, and an ended thread never answers.
    session.on('NodeWorker.detachedFromWorker', ({ params }) => {
      waits.get(params.sessionId)?.();
      waits.delete(params.sessionId);
    });
    await session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
    return collector;
  }

  async collect(): Promise<void> {
    const message = JSON.stringify({ id: 1, method: 'HeapProfiler.collectGarbage' });
    for (const sessionId of this.#waits.keys()) {
      const answer = new Promise<void>((resolve) => this.#waits.set(sessionId, resolve));
      await this.#session.post('NodeWorker.sendMessageToWorker', { sessionId, message });
      await answer;
    }
  }

  [Symbol.dispose](): void {
    this.#session.disconnect();
  }
}
