import assert from 'node:assert/strict';
import type { Api } from '@quorate/api/internal';
import type { Author, MethodDescription } from '@quorate/protocol';
import { HttpCall } from '../gateway/http-call.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';

/** Calls methods of the API on behalf of one HTTP request. */
export class PlainCall extends HttpCall {
  login: Author | undefined = undefined;
  /** `USER:PASSWORD` in base64, if the request has them. */
  readonly credentials: string | undefined;
  readonly #methods: Api['methods'];
  #isStream = false;

  constructor(request: HttpRequest, response: HttpResponse, methods: Api['methods']) {
    super(request, response);
    this.credentials = /^basic +(.*)$/i.exec(request.headers.authorization ?? '')?.[1];
    this.#methods = methods;
  }

  override metadata(name: string): string | null {
    // A member that is cut off must end a watch, or its silence would look like no changes.
    if (name === 'hasleader' && this.#isStream) return 'true';
    return name === 'authorization' && this.credentials !== undefined ? null : super.metadata(name);
  }

  async ask<Request, Response>(
    rpc: MethodDescription<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const method = this.#methods.get(rpc.path);
    assert(method?.kind === 'unary', `the API has ${rpc.path}`);
    return rpc.response.decode(await method.invoke(rpc.request.encode(request).finish(), this));
  }

  /** Opens a stream with one request. The bytes in a response are valid until the next one is asked for. */
  async *follow<Request, Response>(
    rpc: MethodDescription<Request, Response>,
    request: Request,
  ): AsyncGenerator<Response> {
    const method = this.#methods.get(rpc.path);
    assert(method?.kind === 'bidi-stream', `the API has ${rpc.path}`);
    this.#isStream = true;
    for await (const messages of method.invoke(only(rpc.request.encode(request).finish()), this)) {
      for (const message of messages) yield rpc.response.decode(message);
      messages.release();
    }
  }
}

async function* only(request: Uint8Array): AsyncGenerator<readonly Uint8Array[]> {
  yield [request];
}
