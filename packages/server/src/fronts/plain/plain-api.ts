import {
  type ApiError,
  failureAnswer,
  type PlainAnswer,
  replicaFailure,
  Reservation,
  toApiError,
  type ProposalOrder,
} from '@quorate/api';
import type { FrontContext } from '../front.ts';
import { writeAnswer } from '../gateway/answer-writer.ts';
import { HttpCall } from '../gateway/http-call.ts';
import { readBody } from '../gateway/request-body.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';
import { isOrderedWrite } from '../pipelined-writes.ts';
import { writeEvents } from './event-stream.ts';

/**
 * Serves the `/kv/` routes over HTTP connections. It is only an adapter: the API's `PlainRoutes` decides the response.
 */
export class PlainApi {
  readonly #context: FrontContext;
  readonly #bodyTimeoutMs: number;
  readonly #order: ProposalOrder;

  constructor(context: FrontContext, bodyTimeoutMs: number, order: ProposalOrder) {
    this.#order = order;
    this.#context = context;
    this.#bodyTimeoutMs = bodyTimeoutMs;
  }

  async handle(request: HttpRequest, response: HttpResponse): Promise<void> {
    const { api, clock, clients } = this.#context;
    const call = new HttpCall(request, response);
    // Reserves memory for the request while the call waits, and then for the response until the client has read it.
    const held = new Reservation(api.memory, call.connection);
    if (isOrderedWrite(request)) call.batch = this.#order.enter(call.connection);
    try {
      const body = await this.#readValue(request, held);
      held.resize(body.length);
      const { method = '', url = '', headers } = request;
      const answer = await api.plain.answer({ method, url, headers, body }, call);
      if (answer.events === undefined) {
        await writeAnswer(response, held, answer.body?.length ?? 0, () => send(response, answer));
        return;
      }
      if (!response.destroyed) response.writeHead(answer.status, answer.headers);
      await writeEvents(response, answer.events, clock);
    } catch (error) {
      const failure = toApiError(error);
      if (failure === null) throw error;
      clients?.count(call, clock.monotonicMs(), 1, failure);
      send(response, failureAnswer(failure));
    } finally {
      call.batch?.end();
      held.resize(0);
    }
  }

  /** The content type is ignored, because `curl -d` labels every body as a form. */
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
}

function send(response: HttpResponse, { status, headers, body }: PlainAnswer): void {
  if (response.destroyed) return;
  // Close the connection to avoid reading the rest of a refused request. HTTP/2 resets the stream instead.
  if (status >= 400 && response.req.complete === false) response.setHeader('connection', 'close');
  response.writeHead(status, headers);
  response.end(body);
}
