// Measures one takeover of a shared store. The arguments are the directory, the signal that ends the host, and the time for which
// the store takes puts before that. It sends its parent the longest wait for a put after the signal, in milliseconds.
import assert from 'node:assert/strict';
import { keyName, valueOf } from '@quorate/bench';
import { measureSpeed } from '../speed.ts';
import { startShared } from './shared-store.ts';

const [dataDir = '', signal, roundMs] = process.argv.slice(2);
const value = valueOf(256);
await using store = await startShared(dataDir);
const { client, host } = store;
const put = (number: number): Promise<unknown> => client.put(keyName(number), value, { timeoutMs: 60_000 });
await measureSpeed(put, 1, undefined, Number(roundMs));

assert(host.kill(signal as NodeJS.Signals), 'the host could not be signalled');
let pauseMs = 0;
// The old host may still answer some puts. One that begins after its exit needs the new host.
for (let hasExited = false; !hasExited; ) {
  hasExited = host.exitCode !== null || host.signalCode !== null;
  const startMs = performance.now();
  await put(0);
  pauseMs = Math.max(pauseMs, performance.now() - startMs);
}
process.send?.(pauseMs);
