import type { Connection, IncomingCall, WriteTurn } from '@quorate/api';
import { parseGrpcTimeout } from '@quorate/grpc/server';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';

/**
 * A call over HTTP. Its metadata are the headers that etcd's gateway passes on: `Authorization`, and those with the
 * prefix `Grpc-Metadata-`.
 */
export class HttpCall implements IncomingCall {
  readonly timeoutMs: number | null;
  readonly signal: AbortSignal;
  readonly connection: Connection;
  /** Proposes this request's write in order with the other pipelined writes of its connection. */
  batch: WriteTurn | undefined = undefined;
  readonly #request: HttpRequest;

  constructor(request: HttpRequest, response: HttpResponse) {
    const controller = new AbortController();
    this.#request = request;
    this.connection = request.socket;
    this.signal = controller.signal;
    this.timeoutMs = parseGrpcTimeout(this.#header('grpc-timeout') ?? undefined);
    response.once('close', () => {
      if (!response.writableFinished) controller.abort();
    });
  }

  metadata(name: string): string | null {
    return this.#header(name === 'authorization' ? name : `grpc-metadata-${name}`);
  }

  #header(name: string): string | null {
    const value = this.#request.headers[name];
    return typeof value === 'string' ? value : null;
  }
}
