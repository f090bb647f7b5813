import { type ClientCall, type ClientConnection, grpcStatus } from '@quorate/grpc/client';
import type { MessageStream } from './connection.ts';
import { toFailure, type TransportFailure } from './transport-failure.ts';

/** A `MessageStream` over the network, implemented as a gRPC call. */
export class NetworkStream implements MessageStream {
  readonly #call: ClientCall;
  readonly #connection: ClientConnection;

  constructor(call: ClientCall, connection: ClientConnection) {
    this.#call = call;
    this.#connection = connection;
  }

  /** Whether flow control is holding back bytes that were passed to `send`. */
  get hasBacklog(): boolean {
    return this.#call.stream.unsentBytes > 0;
  }

  send(body: Uint8Array): void {
    this.#call.send(body);
  }

  room(): Promise<void> | null {
    return this.#call.room();
  }

  end(): void {
    this.#call.end();
  }

  setIdle(isIdle: boolean): void {
    this.#connection.setIdle(this.#call, isIdle);
  }

  cancel(): void {
    this.#call.cancel();
  }

  async *messages(): AsyncGenerator<Uint8Array, TransportFailure | null, undefined> {
    const call = this.#call;
    try {
      for (let message = await call.receive(); message !== null; message = await call.receive())
        yield message;
      return call.status === null || call.status.code === grpcStatus.ok ? null : toFailure(call.status);
    } finally {
      call.cancel();
    }
  }
}
