import assert from 'node:assert/strict';
import net, { type AddressInfo, Server, type ServerOpts, Socket } from 'node:net';
import type { Agenda } from './agenda.ts';

/** The most that Node.js reads from a socket at once. */
const readMaxBytes = 64 * 1024;
const host = '127.0.0.1';

/**
 * Replaces TCP by connections in memory, whose events are tasks of the agenda. Real TCP splits and delays data by the real
 * clock. Free ports would also change the counts, because the ids of members are hashes of their addresses.
 */
export function replaceNetwork(agenda: Agenda): void {
  const servers = new Map<number, MemoryServer>();
  const connect = (target: number | { readonly port: number }): Socket => {
    const port = typeof target === 'number' ? target : target.port;
    const socket = new MemorySocket(agenda, {});
    agenda.add(() => {
      const server = servers.get(port);
      if (socket.destroyed) return;
      if (server !== undefined) server.accept(socket);
      else socket.destroy(Object.assign(new Error(`nobody listens on ${port}`), { code: 'ECONNREFUSED' }));
    });
    return socket;
  };
  const createServer = (...parts: [ServerOpts, ((socket: Socket) => void)?]): Server =>
    new MemoryServer(agenda, servers, ...parts);
  Object.assign(net, { connect, createConnection: connect, createServer });
  const refuse = (): never =>
    assert.fail('a real socket is being opened: replace its function in network.ts');
  Socket.prototype.connect = refuse;
  Server.prototype.listen = refuse;
}

class MemoryServer extends Server {
  readonly #agenda: Agenda;
  readonly #servers: Map<number, MemoryServer>;
  readonly #options: ServerOpts;
  #port = 0;

  constructor(
    agenda: Agenda,
    servers: Map<number, MemoryServer>,
    options: ServerOpts,
    listener?: (socket: Socket) => void,
  ) {
    super(options, listener);
    this.#agenda = agenda;
    this.#servers = servers;
    this.#options = options;
  }

  override listen(target: unknown, ...rest: unknown[]): this {
    this.#port = typeof target === 'number' ? target : (target as { readonly port: number }).port;
    this.#servers.set(this.#port, this);
    const listener = rest.at(-1);
    if (typeof listener === 'function') this.once('listening', listener as () => void);
    this.#agenda.add(() => void this.emit('listening'));
    return this;
  }

  override address(): AddressInfo {
    return { address: host, family: 'IPv4', port: this.#port };
  }

  accept(caller: MemorySocket): void {
    const accepted = new MemorySocket(this.#agenda, this.#options);
    MemorySocket.join(caller, accepted);
    this.emit('connection', accepted);
    caller.emit('connect');
  }
}

class MemorySocket extends Socket {
  override connecting = true;
  readonly #agenda: Agenda;
  readonly #traffic = { bytesRead: 0, bytesWritten: 0 };
  #peer: MemorySocket | null = null;
  /** Writes that follow each other closely arrive together, as with TCP. */
  #unsent: Buffer[] = [];

  constructor(agenda: Agenda, { allowHalfOpen = false }: ServerOpts) {
    super({ allowHalfOpen });
    this.#agenda = agenda;
    Object.defineProperties(this, {
      remoteAddress: { value: host },
      localAddress: { value: host },
      bytesRead: { get: () => this.#traffic.bytesRead },
      bytesWritten: { get: () => this.#traffic.bytesWritten },
    });
  }

  static join(one: MemorySocket, other: MemorySocket): void {
    [one.#peer, other.#peer] = [other, one];
    [one.connecting, other.connecting] = [false, false];
  }

  override ref(): this {
    return this;
  }

  override unref(): this {
    return this;
  }

  override _read(): void {
    // The peer pushes its data unasked.
  }

  override _write(chunk: Uint8Array | string, _encoding: BufferEncoding, done: () => void): void {
    this._writev([{ chunk }], done);
  }

  override _writev(writes: readonly { readonly chunk: Uint8Array | string }[], done: () => void): void {
    if (this.#unsent.length === 0) this.#agenda.add(() => this.#deliver());
    for (const { chunk } of writes) {
      const copy = Buffer.from(chunk); // The writer may use its buffer again.
      this.#unsent.push(copy);
      this.#traffic.bytesWritten += copy.length;
    }
    done();
  }

  override _final(done: () => void): void {
    this.#sendEnd();
    done();
  }

  override _destroy(error: Error | null, done: (error?: Error | null) => void): void {
    this.#sendEnd();
    super._destroy(error, done);
  }

  #sendEnd(): void {
    this.#agenda.add(() => void this.#peer?.push(null));
  }

  #deliver(): void {
    const bytes = Buffer.concat(this.#unsent);
    this.#unsent = [];
    const peer = this.#peer;
    if (peer === null) return;
    for (let start = 0; start < bytes.length && !peer.destroyed; start += readMaxBytes) {
      // As with a real socket, each chunk has memory of its own. A member copies entries out of larger buffers.
      const chunk = Buffer.from(new Uint8Array(bytes.subarray(start, start + readMaxBytes)).buffer);
      peer.#traffic.bytesRead += chunk.length;
      peer.push(chunk);
    }
  }
}
