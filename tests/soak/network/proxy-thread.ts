/** The thread of `DistantLinks`. */
import { on } from 'node:events';
import { type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { LinkProxy, Network, type Path } from '@quorate/bench';
import { seededRandom } from '@quorate/raft/testing';
import type { Distance } from './distant-links.ts';

/** A path keeps a delay for this long. */
const drawEveryMs = 50;
/** TLS hides who calls, so all callers of a member are one party. */
const callers = 'peers';

const { roundTripMs, jitterMs, seed }: Distance & { readonly seed: number } = workerData;
const random = seededRandom(seed, 'soak.jitter');
const network = new Network({
  nowMs: () => performance.now(),
  dateMs: () => Date.now(),
  setTimer(delayMs, callback) {
    const timer = setTimeout(callback, delayMs);
    return () => clearTimeout(timer);
  },
});
const paths: Path[] = [];
let ends: readonly (() => void)[] = [];

function drawDelays(): void {
  for (const end of ends) end();
  ends = paths.map((path) => {
    const delayMs = (roundTripMs + (jitterMs * random.between(-100, 100)) / 100) / 2;
    return network.disturb([path], { kind: 'delay', delayMs });
  });
}

setInterval(drawDelays, drawEveryMs);
if (parentPort === null) throw new Error('proxy-thread.ts runs only as a worker of DistantLinks');
for await (const [request] of on(parentPort, 'message')) {
  const { name, port, reply }: { name: string; port: number; reply: MessagePort } = request;
  paths.push({ from: callers, to: name }, { from: name, to: callers });
  drawDelays();
  const proxy = await LinkProxy.forDialler(network, name, port, callers);
  reply.postMessage(proxy.port, []);
}
