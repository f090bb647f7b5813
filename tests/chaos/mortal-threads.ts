// A member loads this file first. SIGUSR2 then kills its worker threads, which no signal can do by itself.
import { isMainThread, type Worker } from 'node:worker_threads';

if (isMainThread) {
  const threads = new Set<Worker>();
  process.on('worker', (thread) => {
    threads.add(thread);
    thread.once('exit', () => threads.delete(thread));
  });
  process.on('SIGUSR2', () => {
    for (const thread of threads) {
      process.stderr.write(`${JSON.stringify({ msg: 'a thread is killed' })}\n`);
      void thread.terminate();
    }
  });
}
