import { readdirSync } from 'node:fs';
import { Session } from 'node:inspector/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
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
    const heaps = await Promise.all([...threads].map(async (thread) => thread.getHeapStatistics()));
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

/** Collects the garbage of the worker threads. Only the inspector can do that from outside of a thread. */
class ThreadCollector implements Disposable {
  readonly #session = new Session();
  readonly #sessionIds: string[] = [];

  static async open(): Promise<ThreadCollector> {
    const collector = new ThreadCollector();
    const session = collector.#session;
    session.connect();
    session.on('NodeWorker.attachedToWorker', ({ params }) => collector.#sessionIds.push(params.sessionId));
    await session.post('NodeWorker.enable', { waitForDebuggerOnStart: false });
    return collector;
  }

  async collect(): Promise<void> {
    const message = JSON.stringify({ id: 1, method: 'HeapProfiler.collectGarbage' });
    for (const sessionId of this.#sessionIds) {
      const answer = new Promise((resolve) =>
        this.#session.once('NodeWorker.receivedMessageFromWorker', resolve),
      );
      await this.#session.post('NodeWorker.sendMessageToWorker', { sessionId, message });
      await answer;
    }
  }

  [Symbol.dispose](): void {
    this.#session.disconnect();
  }
}
