import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';

/** A socket reports only whole writes, so a long response leaves in slices to show that its client reads. */
const sliceBytes = 64 * 1024;

type Done = (error?: Error | null) => void;

/**
 * What Node's HTTP server gets in place of a socket, since its event `connection` takes any Duplex. The server reads only
 * what the owner pushes. Its writes go to the socket, but its end is left to the owner. Routes see it as `request.socket`.
 */
export class ParserStream extends Duplex {
  readonly remoteAddress: string | undefined;
  /** Exists only with TLS, as on a socket. */
  declare readonly encrypted?: true;
  /** The bytes that the operating system has taken. */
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

  /** `rest` has the next chunk at its end. */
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
