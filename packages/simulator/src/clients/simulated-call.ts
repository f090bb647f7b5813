import { ApiError, Inbox, type IncomingCall, type PlainMessage, statusNumbers } from '@quorate/api';
import type { MessageStream, TransportFailure } from '@quorate/client';
import type { SimulatedSocket, SocketUser } from './simulated-socket.ts';

/** A failure that the client finds out by itself. */
export function localFailure(status: keyof typeof statusNumbers, details: string): TransportFailure {
  return { grpcCode: statusNumbers[status], details, isStated: false, statedOutcome: null, neverSent: false };
}

export const cancelled = localFailure('cancelled', 'the call was cancelled');
const connectionLost = localFailure('unavailable', 'the connection was lost');

/**
 * Both ends of one call, as gRPC has them: the client's stream, and the invocation of a method of the member's API. A
 * unary call is a stream with one message in each direction. A request of plain HTTP takes the place of the method's path.
 * Its first response is the status and the headers in JSON, and the others are the body or the pieces of its events.
 */
export class SimulatedCall implements MessageStream, SocketUser {
  readonly #socket: SimulatedSocket;
  readonly #requests = new Inbox();
  readonly #responses = new Inbox();
  /** Aborted at the member when the call is over. */
  readonly #over = new AbortController();
  /** Undefined until the call has ended for the client. */
  #failure: TransportFailure | null | undefined;
  #unreadBytes = 0;
  /** Lets the member continue a stream that waits for the client to read. */
  #resume: (() => void) | null = null;

  constructor(
    socket: SimulatedSocket,
    target: string | PlainMessage,
    metadata: Readonly<Record<string, string | null>>,
    timeoutMs: number | null,
  ) {
    this.#socket = socket;
    socket.users.add(this);
    const { connection } = socket;
    const call = { signal: this.#over.signal, timeoutMs, connection };
    socket.toMember(() => void this.#serve(target, { ...call, metadata: (name) => metadata[name] ?? null }));
  }

  send(body: Uint8Array): void {
    this.#socket.toMember(() => this.#requests.add(body));
  }

  end(): void {
    this.#socket.toMember(() => this.#requests.end());
  }

  setIdle(): void {
    // Nothing here keeps the real process running.
  }

  cancel(failure = cancelled): void {
    this.#responses.waiting.length = 0;
    if (this.#failure !== undefined) return;
    this.#finish(failure);
    this.#socket.toMember(() => this.lostAtMember());
  }

  async *messages(): AsyncGenerator<Uint8Array, TransportFailure | null, undefined> {
    try {
      while (await this.#responses.hasMore()) {
        const message = this.#responses.waiting.shift();
        if (message === undefined) continue;
        this.#noteRead(message.length);
        yield message;
      }
      return this.#failure ?? null;
    } finally {
      this.cancel();
    }
  }

  lostAtClient(): void {
    this.#socket.users.delete(this);
    this.#finish(connectionLost);
  }

  lostAtMember(): void {
    this.#over.abort(cancelled);
    this.#requests.end();
    this.#resume?.();
    if (this.#failure !== undefined) this.#socket.users.delete(this);
  }

  #finish(failure: TransportFailure | null): void {
    if (this.#failure === undefined) this.#failure = failure;
    this.#responses.end();
  }

  #noteRead(bytes: number): void {
    this.#unreadBytes -= bytes;
    const resume = this.#resume;
    if (resume === null || this.#unreadBytes >= this.#socket.site.windowBytes) return;
    this.#resume = null;
    this.#socket.toMember(resume);
  }

  /** Rejects if the API throws anything but an `ApiError`, which is a fault of the member. */
  async #serve(target: string | PlainMessage, call: IncomingCall): Promise<void> {
    let failure: TransportFailure | null = null;
    try {
      await (typeof target === 'string' ? this.#invoke(target, call) : this.#answer(target, call));
    } catch (error) {
      if (!(error instanceof ApiError)) throw error;
      failure = {
        ...localFailure(error.status, error.message),
        isStated: true,
        statedOutcome: error.outcome,
        ...(error.operationIndex !== undefined && { operationIndex: error.operationIndex }),
      };
    }
    this.lostAtMember();
    this.#socket.toClient(() => {
      this.#socket.users.delete(this);
      this.#finish(failure);
    });
  }

  async #invoke(path: string, call: IncomingCall): Promise<void> {
    const method = this.#socket.api.methods.get(path);
    if (method === undefined) throw new ApiError('unimplemented', `there is no method ${path}`, 'none');
    if (method.kind === 'bidi-stream') return this.#stream(method.invoke(this.#requests, call));
    await this.#requests.hasMore();
    const [request] = this.#requests.waiting;
    if (request === undefined || call.signal.aborted) return;
    if (method.kind === 'unary') this.#respond(await method.invoke(request, call));
    else await this.#stream(method.invoke(request, call));
  }

  async #answer(message: PlainMessage, call: IncomingCall): Promise<void> {
    // As in the server, a write takes its place before it waits for anything.
    const batch = message.method === 'GET' ? undefined : this.#socket.enterOrder();
    const batched = { ...call, batch };
    const { status, headers, body, events } = await this.#socket.api.plain.answer(message, batched);
    batch?.end();
    this.#respond(Buffer.from(JSON.stringify({ status, headers })));
    if (body !== undefined) this.#respond(Buffer.from(body));
    if (events !== undefined) await this.#stream(copiesOf(events));
  }

  async #stream(batches: AsyncIterable<Iterable<Uint8Array>>): Promise<void> {
    const { signal } = this.#over;
    for await (const batch of batches) {
      for (const message of batch) this.#respond(message);
      if (this.#unreadBytes >= this.#socket.site.windowBytes && !signal.aborted) {
        await new Promise<void>((resolve) => {
          this.#resume = resolve;
        });
      }
      if (signal.aborted) return;
    }
  }

  #respond(message: Uint8Array): void {
    this.#unreadBytes += message.length;
    this.#socket.toClient(() => this.#responses.add(message));
  }
}

/** A socket copies what is written to it. */
async function* copiesOf(pieces: AsyncIterable<Uint8Array>): AsyncGenerator<readonly Uint8Array[]> {
  for await (const piece of pieces) yield [Buffer.from(piece)];
}
