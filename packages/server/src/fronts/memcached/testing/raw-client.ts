import { once } from 'node:events';
import { connect, type NetConnectOpts, type Socket } from 'node:net';

/** Sends the bytes that a test gives, and collects what comes back. */
export class RawClient implements Disposable {
  readonly #socket: Socket;
  #received = '';

  static async open(address: NetConnectOpts): Promise<RawClient> {
    const socket = connect({ ...address, allowHalfOpen: true });
    await once(socket, 'connect');
    return new RawClient(socket);
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.setEncoding('latin1');
    socket.on('data', (text: string) => {
      this.#received += text;
    });
    socket.on('error', () => socket.destroy());
  }

  send(text: string): void {
    this.#socket.write(text, 'latin1');
  }

  /** Sends commands and returns their replies. Ends with a command that always has a reply, to know when that is. */
  async ask(text: string): Promise<string> {
    this.send(`${text}mn\r\n`);
    return this.until('MN\r\n');
  }

  /** Returns what comes before `end`, or until the connection closes. */
  async until(end: string): Promise<string> {
    for (;;) {
      const index = this.#received.indexOf(end);
      if (index !== -1) {
        const text = this.#received.slice(0, index);
        this.#received = this.#received.slice(index + end.length);
        return text;
      }
      if (this.#socket.closed || this.#socket.readableEnded) return `${this.#received}(closed)`;
      const { promise, resolve } = Promise.withResolvers<void>();
      const events = ['data', 'end', 'close'] as const;
      for (const event of events) this.#socket.once(event, resolve);
      await promise;
      for (const event of events) this.#socket.off(event, resolve);
    }
  }

  /** Sends the end of the stream, and returns everything that comes until the server closes the connection, too. */
  async finish(): Promise<string> {
    this.#socket.end();
    return (await this.until('\0nothing ends like this')).replace(/\(closed\)$/, '');
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}
