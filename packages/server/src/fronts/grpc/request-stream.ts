import type { ServerCall } from '@quorate/grpc/server';

/** The requests of a streaming call, as the API methods take them: in batches of requests that arrived together. */
export class RequestStream implements AsyncIterableIterator<readonly Uint8Array[]> {
  /** Whether the method has taken a request. */
  hasBegun = false;
  readonly #call: ServerCall;
  #last: Uint8Array[] = [];

  constructor(call: ServerCall) {
    this.#call = call;
  }

  [Symbol.asyncIterator](): this {
    return this;
  }

  async next(): Promise<IteratorResult<readonly Uint8Array[], undefined>> {
    this.#last.length = 0; // The generators of an idle stream still refer to this list.
    const value = [...(await this.#call.receive())];
    this.#last = value;
    this.hasBegun ||= value.length > 0;
    return value.length === 0 ? { done: true, value: undefined } : { done: false, value };
  }
}
