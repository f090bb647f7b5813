import { once } from 'node:events';
import type { Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import type { TestContext } from 'node:test';

/** Runs a server on loopback until the test ends. Returns its `host:port`. */
export async function listen(context: TestContext, server: Server): Promise<string> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  context.after(() => server.close().closeAllConnections());
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** A bucket's clock that moves only when the test says so. */
export class SteppedClock {
  readonly timers = new Map<() => void, number>();
  #nowMs = 0;

  monotonicMs = (): number => this.#nowMs;
  wallMs = (): number => Date.now();

  setTimer(delayMs: number, callback: () => void): { cancel(): void } {
    this.timers.set(callback, this.#nowMs + delayMs);
    return { cancel: () => void this.timers.delete(callback) };
  }

  advance(ms: number): void {
    this.#nowMs += ms;
    for (const [callback, dueMs] of this.timers) {
      if (dueMs <= this.#nowMs && this.timers.delete(callback)) callback();
    }
  }
}
