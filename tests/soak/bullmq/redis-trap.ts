import { once } from 'node:events';
import { type AddressInfo, createServer } from 'node:net';
import { Check } from '../shared/check.ts';

/** BullMQ's option `connection`. */
export type Connection = { readonly host: string; readonly port: number };

/** Listens where the soak tells BullMQ that Redis is. The backend ignores that option, so nothing may connect. */
export class RedisTrap implements Disposable {
  #connectionCount = 0;
  readonly #server = createServer((socket) => {
    this.#connectionCount += 1;
    socket.destroy();
  });

  static async open(): Promise<RedisTrap> {
    const trap = new RedisTrap();
    await once(trap.#server.listen(0, '127.0.0.1'), 'listening');
    return trap;
  }

  get connection(): Connection {
    return { host: '127.0.0.1', port: (this.#server.address() as AddressInfo).port };
  }

  check(): Check {
    const problem = this.#connectionCount > 0 ? `it has had ${this.#connectionCount} connections` : null;
    return new Check('nothing connects to the address that is given for Redis', 'port').observe(problem);
  }

  [Symbol.dispose](): void {
    this.#server.close();
  }
}
