import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { freePorts } from '@quorate/bench';
import { thisCheckout } from '../comparison/built-quorate.ts';

export const callNames = ['get', 'put', 'transact'] as const;
export type CallName = (typeof callNames)[number];

/** What a process does for a time: it blocks its event loop, or makes calls while tasks take `busyPart` of the time. */
export type BusyOrder = { readonly durationMs: number } & (
  | { readonly type: 'block' }
  | { readonly type: 'call'; readonly call: CallName; readonly busyPart: number }
);

/** The three processes share one member, or have one each. */
export type BusyService = { readonly members: 1 | 3; readonly thread: boolean };

export type BusyFigures = {
  /** The mean latency of each of `callNames`. */
  readonly meansMs: readonly number[];
  /** The longest put of the other processes while one with a member is blocked. */
  readonly longestPutMs: number;
};

const busyProgram = join(thisCheckout, 'benchmarks/src/embedded/busy-process.ts');
const names = ['a', 'b', 'c'];
const busyPart = 0.6;
const blockMs = 3_000;
/** How long a process may need for its start, or beyond the duration of an order. */
const answerTimeoutMs = 60_000;

/** Measures each call for `durationMs` in three busy processes. Then it blocks the process of each member in turn. */
export async function measureBusyService(
  directory: string,
  service: BusyService,
  durationMs: number,
): Promise<BusyFigures> {
  await using parts = new AsyncDisposableStack();
  const processes = await startProcesses(directory, service, parts);
  const run = async (orderOf: (index: number) => BusyOrder): Promise<number[]> => {
    const answers = processes.map((child, index) => {
      const order = orderOf(index);
      child.send(order);
      return answerOf(child, order.durationMs);
    });
    return (await Promise.all(answers)).flat();
  };
  // This round warms up.
  await run(() => ({ type: 'call', call: 'transact', busyPart: 0, durationMs }));
  const meansMs: number[] = [];
  for (const call of callNames) {
    const latenciesMs = await run(() => ({ type: 'call', call, busyPart, durationMs }));
    meansMs.push(latenciesMs.reduce((sum, latencyMs) => sum + latencyMs) / latenciesMs.length);
  }
  const put: BusyOrder = { type: 'call', call: 'put', busyPart: 0, durationMs: blockMs + 1_000 };
  let longestPutMs = 0;
  for (let blocked = 0; blocked < service.members; blocked += 1) {
    const latenciesMs = await run((index) =>
      index === blocked ? { type: 'block', durationMs: blockMs } : put,
    );
    longestPutMs = Math.max(longestPutMs, ...latenciesMs);
  }
  return { meansMs, longestPutMs };
}

async function startProcesses(
  directory: string,
  service: BusyService,
  parts: AsyncDisposableStack,
): Promise<ChildProcess[]> {
  const ports = await freePorts(names.length);
  const members = Object.fromEntries(names.map((name, index) => [name, `127.0.0.1:${ports[index]}`]));
  const processes: ChildProcess[] = [];
  const starts: Promise<unknown>[] = [];
  for (const name of names) {
    const place =
      service.members === 1 ? { dataDir: directory } : { dataDir: join(directory, name), name, members };
    const child = fork(busyProgram, [JSON.stringify({ ...place, shared: true, thread: service.thread })]);
    const exit = once(child, 'exit');
    parts.defer(async () => {
      child.kill('SIGKILL');
      await exit;
    });
    processes.push(child);
    starts.push(answerOf(child, 0));
    // The first process must become the host of a single member.
    if (service.members === 1) await starts.at(-1);
  }
  await Promise.all(starts);
  return processes;
}

async function answerOf(child: ChildProcess, durationMs: number): Promise<number[]> {
  const [latenciesMs] = await once(child, 'message', {
    signal: AbortSignal.timeout(durationMs + answerTimeoutMs),
  });
  return latenciesMs as number[];
}
