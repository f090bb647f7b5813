// One process of a service whose event loop has other work. Its argument is the JSON of its member's options. It sends its parent
// a message when the store is ready, and answers each `BusyOrder` with the latencies of its calls in milliseconds.
import { setTimeout as sleep } from 'node:timers/promises';
import { openMember } from 'quorate';
import type { BusyOrder, CallName } from './busy-service.ts';

/** The time for which one of the service's own requests occupies the event loop. */
const taskMs = 10;

process.on('disconnect', () => process.exit());
const { client } = await openMember(JSON.parse(process.argv[2] ?? ''));
const key = `process/${process.pid}`;
const patient = { timeoutMs: 60_000 };
const calls: Record<CallName, () => Promise<unknown>> = {
  get: () => client.get(key, patient),
  put: () => client.put(key, 'x', patient),
  transact: () =>
    client.transact(async (transaction) => {
      await transaction.get(key);
      transaction.put(key, 'y');
    }, patient),
};

/** Waits instead of computing, as if each process had a core of its own. */
function block(durationMs: number): void {
  Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, durationMs);
}

/** Tasks arrive at random. All that have arrived run in one iteration of the event loop, as a server's requests do. */
async function runTasks(busyPart: number, endMs: number): Promise<void> {
  const gapMs = (): number => (-Math.log(Math.random()) * taskMs) / busyPart;
  for (let nextMs = performance.now() + gapMs(); nextMs < endMs; ) {
    await sleep(Math.max(0, nextMs - performance.now()));
    for (const nowMs = performance.now(); nextMs <= nowMs; nextMs += gapMs()) block(taskMs);
  }
}

async function timeCalls(call: CallName, endMs: number): Promise<number[]> {
  const latenciesMs: number[] = [];
  while (performance.now() < endMs) {
    const startMs = performance.now();
    await calls[call]();
    latenciesMs.push(performance.now() - startMs);
    await sleep(5 + Math.random() * 10);
  }
  return latenciesMs;
}

async function obey(order: BusyOrder): Promise<number[]> {
  if (order.type === 'block') {
    block(order.durationMs);
    return [];
  }
  const endMs = performance.now() + order.durationMs;
  const [latenciesMs] = await Promise.all([timeCalls(order.call, endMs), runTasks(order.busyPart, endMs)]);
  return latenciesMs;
}

await calls.put();
process.on(
  'message',
  (order: BusyOrder) => void obey(order).then((latenciesMs) => process.send?.(latenciesMs)),
);
process.send?.([]);
