import { hostname, type NetworkInterfaceInfo, networkInterfaces } from 'node:os';
import { startWorker } from '@quorate/protocol/runtime';

/** What a member can find out about the machine that it runs on. */
export interface Host {
  name(): string;
  /** The IP addresses of its interfaces. */
  addresses(): readonly string[];
  /** The IP addresses of host names. A name is missing if its lookup has failed or taken too long. */
  resolve(names: readonly string[]): ReadonlyMap<string, readonly string[]>;
}

export const thisHost: Host = {
  name: hostname,
  addresses: () => interfaces().map(({ address }) => address),
  resolve,
};

/**
 * The host's network interfaces. Empty if the process may not list them, as under systemd's RestrictAddressFamilies.
 */
export function interfaces(): readonly NetworkInterfaceInfo[] {
  try {
    return Object.values(networkInterfaces()).flatMap((addresses) => addresses ?? []);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ERR_SYSTEM_ERROR') return [];
    throw error;
  }
}

const lookupTimeoutMs = 10_000;

const lookupProgram = `
const { names, port, done } = process.getBuiltinModule('node:worker_threads').workerData;
const { lookup } = process.getBuiltinModule('node:dns/promises');
const tell = async (name) => port.postMessage([name, (await lookup(name, { all: true })).map((each) => each.address)]);
Promise.allSettled(names.map(tell)).then(() => {
  Atomics.store(done, 0, 1);
  Atomics.notify(done, 0);
});`;

/** Blocks on a worker thread, because reading a configuration is synchronous and Node.js has no synchronous lookup. */
function resolve(names: readonly string[]): ReadonlyMap<string, readonly string[]> {
  const found = new Map<string, readonly string[]>();
  if (names.length === 0) return found;
  const { MessageChannel, receiveMessageOnPort } = process.getBuiltinModule('node:worker_threads');
  const { port1: answers, port2: port } = new MessageChannel();
  const done = new Int32Array(new SharedArrayBuffer(4));
  const worker = startWorker(lookupProgram, {
    eval: true,
    resourceLimits: { codeRangeSizeMb: 16 },
    workerData: { names, port, done },
    transferList: [port],
  });
  Atomics.wait(done, 0, 0, lookupTimeoutMs);
  for (let next = receiveMessageOnPort(answers); next !== undefined; next = receiveMessageOnPort(answers)) {
    found.set(...(next.message as [string, string[]]));
  }
  answers.close();
  void worker.terminate();
  return found;
}
