import { type ApiError, replicaFailure, Reservation, toApiError } from '@quorate/api/internal';
import type { FrontContext } from '../front.ts';
import { writeAnswer } from '../gateway/answer-writer.ts';
import { readBody } from '../gateway/request-body.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';
import { BasicLogins } from './basic-logins.ts';
import { changeEvents } from './change-events.ts';
import { getKey, jsonAnswer, listKeys, type PlainAnswer, writeKey } from './key-operations.ts';
import { PlainCall } from './plain-call.ts';
import { plainFailureOf } from './plain-failure.ts';
import { keyMethods, parseRequest } from './plain-request.ts';

/** The console has the same origin, so a stored value must never become a page, a script or a style. */
const guards = {
  'x-content-type-options': 'nosniff',
  'content-security-policy': "sandbox; default-src 'none'; frame-ancestors 'none'",
  'cross-origin-resource-policy': 'same-origin',
  'cache-control': 'no-store',
};
/** The last header keeps nginx from holding events back. */
const eventHeaders = { ...guards, 'content-type': 'text/event-stream', 'x-accel-buffering': 'no' };
/** Proxies close silent connections, and only a write finds out that a client is gone. */
const heartbeatMs = 15_000;

/** Serves keys as resources of HTTP, with the value as the body. */
export class PlainApi {
  readonly #context: FrontContext;
  readonly #bodyTimeoutMs: number;
  readonly #logins: BasicLogins;

  constructor(context: FrontContext, bodyTimeoutMs: number) {
    this.#context = context;
    this.#bodyTimeoutMs = bodyTimeoutMs;
    this.#logins = new BasicLogins(context);
  }

  async handle(request: HttpRequest, response: HttpResponse): Promise<void> {
    const { methods, memory } = this.#context.api;
    const call = new PlainCall(request, response, methods);
    // It holds the request while the call waits, and then the answer until that is read.
    const held = new Reservation(memory, call.connection);
    try {
      const value = await this.#readValue(request, held);
      held.resize(value.length);
      const parsed = parseRequest(request);
      if (call.credentials !== undefined) call.login = await this.#logins.authorOf(call.credentials, call);
      const { operation } = parsed;
      if (operation === 'watch') {
        await this.#stream(response, changeEvents(call, parsed), held);
        return;
      }
      const execute = operation === 'get' ? getKey : operation === 'list' ? listKeys : writeKey;
      const answer = await execute(call, parsed, value);
      await writeAnswer(response, held, answer.content?.bytes.length ?? 0, () => send(response, answer));
    } catch (error) {
      const failure = toApiError(error);
      if (failure === null) throw error;
      fail(response, failure);
    } finally {
      held.resize(0);
    }
  }

  /** The content type is ignored: `curl -d` calls everything a form. */
  async #readValue(request: HttpRequest, reservation: Reservation): Promise<Uint8Array> {
    if (request.method === 'GET' || request.method === 'HEAD') return new Uint8Array();
    const { clock, api } = this.#context;
    const tooLarge = (): ApiError => replicaFailure('request-too-large');
    return readBody(request, {
      maxBytes: api.messageMaxBytes,
      tooLarge,
      reservation,
      clock,
      timeoutMs: this.#bodyTimeoutMs,
    });
  }

  /** Takes the next events only when the client has room, so a slow reader falls behind in the store, not in memory. */
  async #stream(response: HttpResponse, events: AsyncIterable<string>, unread: Reservation): Promise<void> {
    const { clock } = this.#context;
    const beat = (): void => {
      if (response.headersSent && !response.destroyed && !response.writableNeedDrain) response.write(':\n\n');
      timer = clock.setTimer(heartbeatMs, beat);
    };
    let timer = clock.setTimer(heartbeatMs, beat);
    try {
      for await (const text of events) {
        if (response.destroyed) return;
        if (!response.headersSent) response.writeHead(200, eventHeaders);
        await writeAnswer(response, unread, text.length, () => response.write(text));
      }
      if (!response.destroyed) response.end();
    } finally {
      timer.cancel();
    }
  }
}

function send(response: HttpResponse, { status, revision, content }: PlainAnswer): void {
  if (response.destroyed) return;
  const headers: Record<string, string | number> = { ...guards };
  if (revision !== undefined) headers['etag'] = `"${revision}"`;
  if (content !== undefined) {
    headers['content-type'] = content.type;
    headers['content-length'] = content.bytes.length;
  }
  response.writeHead(status, headers);
  response.end(content?.bytes);
}

function fail(response: HttpResponse, error: ApiError): void {
  if (response.destroyed) return;
  const { status, json } = plainFailureOf(error);
  if (response.headersSent) {
    response.end(`event: error\ndata: ${json}\n\n`);
    return;
  }
  response.setHeader('quorate-outcome', error.outcome);
  if (status === 401) response.setHeader('www-authenticate', 'Basic realm="Quorate", charset="UTF-8"');
  if (status === 405) response.setHeader('allow', keyMethods.join(', '));
  // Do not read the rest of the request. HTTP/2 resets the stream instead.
  if (response.req.complete === false) response.setHeader('connection', 'close');
  send(response, jsonAnswer(status, json));
}
