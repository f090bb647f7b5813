import { request as httpRequest } from 'node:http';
import { type ClientHttp2Session, connect as connectHttp2 } from 'node:http2';
import { connect, type Socket } from 'node:net';

/**
 * A request that was sent. `began` resolves when the member has begun to answer, or has closed the connection. Nothing of
 * the answer is read before `outcome` is called, which returns `ok`, the error in the words of the protocol, or `closed`.
 */
export type Sent = { readonly began: Promise<unknown>; outcome(): Promise<string> };

/** A stream stays open, and its outcome is `ok` while it does. An idle one has read its first MiB before `began` resolves. */
export type CallKind = 'unary' | 'unread stream' | 'idle stream';

/** One address gets at most half of a pool, so the clients come from several loopback addresses. */
const addresses = 8;

/** Clients that send whatever they are told to at once, and read answers late or never. Linux only. */
export class GreedyClients implements Disposable {
  readonly #sockets: Socket[] = [];

  /** A connection for gRPC calls. */
  grpcConnection(port: number): ClientHttp2Session {
    const createConnection = (): Socket => this.#connect(port);
    const options = { createConnection, maxSessionMemory: 4_096 };
    return connectHttp2(`http://127.0.0.1:${port}`, options).on('error', () => undefined);
  }

  /** `message` has its head: see `grpcMessage`. */
  grpc(connection: ClientHttp2Session, path: string, message: Buffer, kind: CallKind): Sent {
    const stream = connection.request({
      ':method': 'POST',
      ':path': path,
      'content-type': 'application/grpc',
    });
    let status: string | undefined;
    const note = (headers: { 'grpc-status'?: string }): void => {
      status ??= headers['grpc-status'];
    };
    stream
      .on('response', note)
      .on('trailers', note)
      .on('error', () => undefined);
    if (kind === 'unary') stream.end(message);
    else stream.write(message);
    let readBytes = 0;
    if (kind === 'idle stream') {
      stream.on('data', ({ length }: Buffer) => (readBytes += length) > 2 ** 20 && stream.emit('mebibyte'));
    }
    const closed = first(stream, 'close');
    return {
      began: kind === 'idle stream' ? first(stream, 'mebibyte', 'close') : first(stream, 'response', 'close'),
      outcome: async () => {
        if (kind !== 'unary' && status === undefined && !stream.closed) return 'ok';
        stream.resume();
        await closed;
        // gRPC's clients report ENHANCE_YOUR_CALM as RESOURCE_EXHAUSTED.
        if (status === undefined) return stream.rstCode === 11 ? 'status 8' : 'closed';
        return status === '0' ? 'ok' : `status ${status}`;
      },
    };
  }

  /** A request to the JSON gateway, on a connection of its own. */
  json(port: number, path: string, body: Buffer): Sent {
    const request = httpRequest({ method: 'POST', path, createConnection: () => this.#connect(port) });
    const outcome = new Promise<string>((resolve) => {
      request.on('response', (response) => {
        response.on('error', () => undefined);
        resolve(response.statusCode === 200 ? 'ok' : `HTTP ${response.statusCode}`);
      });
      request.on('error', () => resolve('closed'));
    });
    request.end(body);
    return { began: outcome, outcome: async () => outcome };
  }

  /** Commands of memcached, on a connection of their own. The outcome is that of the first. */
  memcached(port: number, commands: Buffer): Sent {
    const socket = this.#connect(port);
    socket.write(commands);
    const began = first(socket, 'readable', 'close');
    return {
      began,
      outcome: async () => {
        await began;
        const [line = ''] = String(socket.read() ?? 'closed').split('\r\n', 1);
        return /^(STORED|VALUE )/.test(line) ? 'ok' : line;
      },
    };
  }

  [Symbol.dispose](): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  #connect(port: number): Socket {
    const localAddress = `127.0.0.${1 + (this.#sockets.length % addresses)}`;
    const socket = connect({ host: '127.0.0.1', port, localAddress });
    socket.on('error', () => undefined); // The outcome tells of it.
    this.#sockets.push(socket);
    return socket;
  }
}

/** An encoded request behind the head that gRPC gives each message. */
export function grpcMessage(request: Uint8Array): Buffer {
  const head = Buffer.alloc(5);
  head.writeUInt32BE(request.length, 1);
  return Buffer.concat([head, request]);
}

async function first(emitter: NodeJS.EventEmitter, ...events: readonly string[]): Promise<void> {
  return new Promise((resolve) => {
    for (const event of events) emitter.once(event, () => resolve());
  });
}
