import assert from 'node:assert/strict';
import {
  type Author,
  type MethodDescription,
  type WatchCreateRequest,
  watchService,
} from '@quorate/protocol';
import type { CancelSignal } from '@quorate/replica';
import type { Batch, IncomingCall } from '../calls/call-context.ts';
import type { Connection } from '../calls/fair-pool.ts';
import type { FormattedCall, WatchFormat } from '../calls/watch-format.ts';
import type { ApiMethod } from '../method.ts';
import { WatchPiece } from '../watch/watch-piece.ts';
import { headerOf, type PlainMessage } from './plain-message.ts';

/** Calls methods of the API on behalf of one HTTP request. */
export class PlainCall implements IncomingCall, FormattedCall {
  readonly timeoutMs: number | null;
  readonly signal: CancelSignal;
  readonly connection: Connection;
  login: Author | undefined = undefined;
  batch: Batch | undefined = undefined;
  watchFormat: WatchFormat | undefined = undefined;
  /** `USER:PASSWORD` in base64, if the request has them. */
  readonly credentials: string | undefined;
  readonly #incoming: IncomingCall;
  readonly #methods: ReadonlyMap<string, ApiMethod>;

  constructor(message: PlainMessage, incoming: IncomingCall, methods: ReadonlyMap<string, ApiMethod>) {
    this.timeoutMs = incoming.timeoutMs;
    this.signal = incoming.signal;
    this.connection = incoming.connection;
    this.#incoming = incoming;
    this.credentials = /^basic +(.*)$/i.exec(headerOf(message, 'authorization') ?? '')?.[1];
    this.#methods = methods;
  }

  metadata(name: string): string | null {
    // A partitioned member must end a watch, or the client would take the silence to mean that nothing has changed.
    if (name === 'hasleader' && this.watchFormat !== undefined) return 'true';
    return name === 'authorization' && this.credentials !== undefined ? null : this.#incoming.metadata(name);
  }

  /** Like `ask`, but the messages are not encoded, so they keep fields that the wire format lacks. */
  async askDecoded<Request, Response>(
    rpc: MethodDescription<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const method = this.#methods.get(rpc.path);
    assert(method?.kind === 'unary', `the API has ${rpc.path}`);
    return (await method.call(request, this)) as Response;
  }

  async ask<Request, Response>(
    rpc: MethodDescription<Request, Response>,
    request: Request,
  ): Promise<Response> {
    const method = this.#methods.get(rpc.path);
    assert(method?.kind === 'unary', `the API has ${rpc.path}`);
    return rpc.response.decode(await method.invoke(rpc.request.encode(request).finish(), this));
  }

  /** Opens a watch stream with one watcher, and yields its text piece by piece. */
  async *watch(createRequest: WatchCreateRequest, format: WatchFormat): AsyncGenerator<WatchPiece> {
    const rpc = watchService.methods.watch;
    const method = this.#methods.get(rpc.path);
    assert(method?.kind === 'bidi-stream', `the API has ${rpc.path}`);
    this.watchFormat = format;
    const request = new Uint8Array(
      rpc.request.encode({ requestUnion: { $case: 'createRequest', createRequest } }).finish(),
    );
    for await (const piece of method.invoke(only(request), this)) {
      assert(piece instanceof WatchPiece, 'a watch with a format comes in pieces');
      yield piece;
      piece.release();
    }
  }
}

async function* only(request: Uint8Array): AsyncGenerator<readonly Uint8Array[]> {
  yield [request];
}
