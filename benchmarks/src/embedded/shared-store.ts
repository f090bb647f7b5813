import { type ChildProcess, fork } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { openMember, type QuorateClient } from 'quorate';
import { thisCheckout } from '../comparison/built-quorate.ts';

export type SharedStore = AsyncDisposable & {
  readonly client: QuorateClient;
  /** The process that runs the member. It closes the member at SIGTERM. */
  readonly host: ChildProcess;
};

const peerProgram = join(thisCheckout, 'benchmarks/src/embedded/peer.ts');
const startTimeoutMs = 60_000;

/** Lets a new process host a shared store in `dataDir`, and then opens the store in this process. */
export async function startShared(dataDir: string): Promise<SharedStore> {
  const options = { dataDir, shared: true };
  await using parts = new AsyncDisposableStack();
  const host = fork(peerProgram, [JSON.stringify(options)]);
  const exit = once(host, 'exit');
  parts.defer(async () => {
    host.kill('SIGKILL');
    await exit;
  });
  // The host answers only when its member is ready.
  host.send('leads?');
  await once(host, 'message', { signal: AbortSignal.timeout(startTimeoutMs) });
  const { client } = parts.use(await openMember(options));
  const owned = parts.move();
  return { client, host, [Symbol.asyncDispose]: async () => owned.disposeAsync() };
}
