import type { ServerCall } from '@quorate/grpc/server';

/** The requests of a call, as methods take them: those together that have come at the same time. */
export class RequestStream implements AsyncIterableIterator<readonly Uint8Array[]> {
  readonly #call: ServerCall;

  constructor(call: ServerCall) {
    this.#call = call;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<readonly Uint8Array[], undefined>> {
    const value = await this.#call.receive();
    return value.length === 0 ? { done: true, value: undefined } : { done: false, value };
  }
}
