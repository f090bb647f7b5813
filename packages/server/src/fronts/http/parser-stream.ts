import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/** A socket reports only completed writes, so a long response is sent in slices to show that its client is reading. */
const sliceBytes = 64 * 1024;

type Done = (error?: Error | null) => void;

/**
 * The stream that Node's HTTP server gets instead of a socket: its `connection` event accepts any Duplex. The server
 * reads only what the owning `HttpConnection` pushes. The server's writes go to the socket, but only the owner ends the
 * socket. Routes see this stream as `request.socket`.
 */
export class ParserStream extends Duplex {
  readonly remoteAddress: string | undefined;
  /** Exists only with TLS, as on a socket. */
  declare readonly encrypted?: true;
  /** The number of bytes that the operating system has accepted for sending. */
  sentBytes = 0;
  readonly #socket: Socket;

  constructor(socket: Socket) {
    super();
    this.#socket = socket;
    this.remoteAddress = socket.remoteAddress;
    if ('encrypted' in socket) this.encrypted = true;
  }

  setTimeout(timeoutMs: number): this {
    this.#socket.setTimeout(timeoutMs);
    return this;
  }

  override _read(): void {
    // The owner pushes when a request may begin.
  }

  override _writev(chunks: Array<{ chunk: Buffer }>, done: Done): void {
    this.#send(chunks.map(({ chunk }) => chunk).reverse(), done);
  }

  override _destroy(error: Error | null, done: Done): void {
    this.#socket.destroy();
    done(error);
  }

  /** `rest` holds the chunks in reverse order, so the next chunk is its last element. */
  #send(rest: Buffer[], done: Done): void {
    let bytes = 0;
    const sent: Done = (error) => {
      this.sentBytes += bytes;
      if (error || rest.length === 0) done(error);
      else this.#send(rest, done);
    };
    this.#socket.cork();
    for (let chunk = rest.pop(); chunk !== undefined; chunk = rest.pop()) {
      const slice = chunk.subarray(0, sliceBytes - bytes);
      if (slice.length < chunk.length) rest.push(chunk.subarray(slice.length));
      bytes += slice.length;
      const isLast = rest.length === 0 || bytes === sliceBytes;
      this.#socket.write(slice, isLast ? sent : undefined);
      if (isLast) break;
    }
    this.#socket.uncork();
  }
}
