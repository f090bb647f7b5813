import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer, request, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

/** Serves a member under another path and another host name, as operators do with nginx. */
export class PathProxy implements AsyncDisposable {
  readonly #server: Server;

  private constructor(server: Server) {
    this.#server = server;
  }

  /** `path` is such as `/quorate`, and a target such as `127.0.0.1:2379`. Targets get requests in turn, healthy or not. */
  static async open(path: string, ...targets: string[]): Promise<PathProxy> {
    let turn = 0;
    const server = createServer((incoming, outgoing) => {
      const { url = '', method, headers } = incoming;
      if (!url.startsWith(`${path}/`)) {
        outgoing.writeHead(404).end();
        return;
      }
      turn += 1;
      const target = targets[turn % targets.length];
      const options = { method, headers: { ...headers, host: 'member.internal' } };
      const passed = request(`http://${target}${url.slice(path.length)}`, options, (response) => {
        outgoing.writeHead(response.statusCode ?? 502, response.headers);
        response.pipe(outgoing);
      });
      passed.on('error', () => (outgoing.headersSent ? outgoing.destroy() : outgoing.writeHead(502).end()));
      outgoing.on('close', () => passed.destroy());
      incoming.pipe(passed);
    });
    server.listen(0, '127.0.0.1');
    await once(server, 'listening');
    return new PathProxy(server);
  }

  get endpoint(): string {
    const address = this.#server.address();
    assert(address !== null);
    return `127.0.0.1:${(address as AddressInfo).port}`;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#server.closeAllConnections();
    this.#server.close();
    await once(this.#server, 'close');
  }
}
