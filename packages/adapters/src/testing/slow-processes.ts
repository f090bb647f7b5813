import assert from 'node:assert/strict';
import type { TestContext } from 'node:test';
import { type ClientSite, SimulatedConnection } from '@quorate/simulator/cluster';
import type { TestProcess } from 'quorate/testing';

/**
 * Slows down processes of a test cluster. Create it before the cluster. A process must have sent a request before you
 * pass it to `delay` or `block`.
 */
export class SlowProcesses {
  readonly #sites = new Map<string, ClientSite>();

  constructor(context: TestContext) {
    const sites = this.#sites;
    const prototype = SimulatedConnection.prototype as unknown as { socketForCall(): { site?: ClientSite } };
    const original = Reflect.get(prototype, 'socketForCall');
    // Patch the method by hand, because a mock of the test runner would record each of its very many calls.
    prototype.socketForCall = function (this: unknown) {
      const socket = original.call(this);
      if (socket.site !== undefined) sites.set(socket.site.name, socket.site);
      return socket;
    };
    context.after(() => void (prototype.socketForCall = original));
  }

  /** Adds this time to each round trip of the process. */
  delay(process: TestProcess, roundTripMs: number): void {
    Object.assign(this.#siteOf(process), { linkUs: () => roundTripMs * 500 });
  }

  /** Blocks the event loop of the process, as code that computes does. */
  async block(process: TestProcess, ms: number): Promise<void> {
    const { life, kernel } = this.#siteOf(process);
    life.pause();
    await new Promise<void>((resolve) => {
      kernel.schedule(ms * 1_000, () => {
        life.resume();
        resolve();
      });
    });
  }

  #siteOf({ name }: TestProcess): ClientSite {
    const site = this.#sites.get(name);
    assert.ok(site, `the process ${name} has sent a request`);
    return site;
  }
}
