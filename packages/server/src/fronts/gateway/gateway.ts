import assert from 'node:assert/strict';
import {
  ApiError,
  type ApiMethod,
  type ConnectedClients,
  type FairPool,
  gatewayRoutes,
  Reservation,
  toApiError,
  WatchPiece,
  withUnknownOutcome,
  type ProposalOrder,
} from '@quorate/api';
import type { MethodDescription } from '@quorate/protocol';
import { fromJson, JsonFormatError, jsonText, methodShapes, parseJson } from '@quorate/protocol/json';
import { type Clock, ReadTurns } from '@quorate/replica';
import { writeAnswer, writePiece } from './answer-writer.ts';
import { HttpCall } from './http-call.ts';
import { failureOf, streamFailureOf } from './http-failure.ts';
import { readBody, readObjects } from './request-body.ts';
import { watchJson } from './watch-json.ts';
import type { HttpRequest, HttpResponse } from '../http-messages.ts';
import { alsoReads, isOrderedWrite } from '../pipelined-writes.ts';

export type GatewayOptions = {
  readonly clock: Clock;
  /** The largest request, in bytes of JSON. */
  readonly bodyMaxBytes: number;
  /** The timeout for receiving the request of a unary call, in milliseconds. */
  readonly bodyTimeoutMs: number;
  /** The memory pool for requests that are being received or executed, and for responses that are still unread. */
  readonly memory: FairPool;
  readonly order: ProposalOrder;
  readonly clients?: ConnectedClients | undefined;
};

/** A method with the conversions between JSON and protobuf. */
type JsonMethod = {
  readonly method: ApiMethod;
  readonly encodeRequest: (text: string) => Uint8Array;
  /** Converts a response to JSON in slices, because the response may be long. */
  readonly decodeResponse: (bytes: Uint8Array) => ReturnType<typeof jsonText>;
};

/** The path prefix of etcd's gateway: `/v3/`, or `/v3beta/` as before etcd 3.4. */
const prefixes = /^\/v3(beta)?\//;

/**
 * Serves the API as JSON over HTTP, like etcd's gateway. A request is a POST, the response is one object, and a stream
 * has one object per line. The methods and guards are the same as for gRPC.
 */
export class Gateway {
  readonly #options: GatewayOptions;
  /** Long responses take turns at being converted to JSON. */
  readonly #turns: ReadTurns;
  readonly #methods: ReadonlyMap<string, JsonMethod>;

  constructor(
    methods: readonly ApiMethod[],
    descriptions: readonly MethodDescription<unknown, unknown>[],
    options: GatewayOptions,
  ) {
    this.#options = options;
    this.#turns = new ReadTurns(options.clock);
    const described = new Map(descriptions.map((description) => [description.path, description]));
    const spoken = methods.map((method) => [method.path, jsonMethod(method, described)] as const);
    this.#methods = new Map(
      spoken.filter((entry): entry is readonly [string, JsonMethod] => entry[1] !== null),
    );
  }

  /** Whether the gateway must answer this path, even if the method does not exist. */
  serves(path: string): boolean {
    return prefixes.test(path);
  }

  async handle(request: HttpRequest, response: HttpResponse, path: string): Promise<void> {
    const route = gatewayRoutes.get(path.replace(prefixes, '/v3/'));
    if (route === undefined) {
      answerPlainly(response, 404, { error: 'Not Found', message: `nothing is served at ${path}`, code: 5 });
    } else if (request.method !== 'POST') {
      response.setHeader('allow', 'POST');
      answerPlainly(response, 405, {
        error: 'Method Not Allowed',
        message: `${path} answers POST only`,
        code: 12,
      });
    } else {
      try {
        await this.#call(route, request, response);
      } catch (error) {
        const failure = toApiError(error);
        if (failure === null) throw error;
        fail(response, failure);
      }
    }
  }

  async #call(route: string, request: HttpRequest, response: HttpResponse): Promise<void> {
    const found = this.#methods.get(route);
    assert(found !== undefined, `the gateway has the method ${route}`);
    const { method, encodeRequest, decodeResponse } = found;
    const call = Object.assign(new HttpCall(request, response), { watchFormat: watchJson });
    const { clock, memory, bodyMaxBytes, bodyTimeoutMs, clients } = this.#options;
    const limits = { maxBytes: bodyMaxBytes, reservation: new Reservation(memory, call.connection) };
    // A request stays in memory while its call waits, such as for a leader.
    const held = new Reservation(memory, call.connection);
    const readOne = async (): Promise<Uint8Array> => {
      try {
        const body = await readBody(request, { ...limits, clock, timeoutMs: bodyTimeoutMs });
        const bytes = encodeRequest(body.toString('utf8'));
        held.resize(bytes.length);
        return bytes;
      } catch (error) {
        clients?.count(call, clock.monotonicMs(), 1, toApiError(error));
        throw error;
      }
    };
    const { signal, connection: caller } = call;
    const unread = new Reservation(memory, caller);
    /** Passes answers to `send` as JSON, and waits until the client has room for more. */
    const write = async (answers: readonly Uint8Array[], send: (texts: string[]) => void): Promise<void> => {
      const bytes = answers.reduce((sum, { length }) => sum + length, 0);
      const turn = { deadlineMs: Infinity, signal, caller };
      await writeAnswer(response, unread, bytes, async () =>
        send(await Promise.all(answers.map(async (each) => this.#turns.run(decodeResponse(each), turn)))),
      ).catch((error: unknown) => {
        throw withUnknownOutcome(error);
      });
    };
    let isWithinLine = false;
    const writeTurn = isOrderedWrite(request) ? this.#options.order.enter(caller) : undefined;
    try {
      if (method.kind === 'unary') {
        const bytes = await readOne();
        if (writeTurn !== undefined && alsoReads(method.path, bytes)) await writeTurn.awaitEarlier();
        else call.batch = writeTurn;
        await write([await method.invoke(bytes, call)], ([text = '']) => answer(response, 200, text));
        return;
      }
      const answers =
        method.kind === 'server-stream'
          ? method.invoke(await readOne(), call)
          : method.invoke(encodeAll(readObjects(request, limits), encodeRequest), call);
      for await (const messages of answers) {
        if (messages instanceof WatchPiece) {
          answerPart(response, []);
          isWithinLine = messages.isPartial;
          await writePiece(response, messages.joined);
        } else await write([...messages], (texts) => answerPart(response, texts));
        messages.release();
        if (response.destroyed) return;
      }
      answerPart(response, []);
      response.end();
    } finally {
      writeTurn?.end();
      held.resize(0);
      // An error line cannot follow an incomplete line, so abort the response instead.
      if (isWithinLine) response.destroy();
    }
  }
}

function jsonMethod(
  method: ApiMethod,
  descriptions: ReadonlyMap<string, MethodDescription<unknown, unknown>>,
): JsonMethod | null {
  const description = descriptions.get(method.path);
  const shape = methodShapes[method.path];
  if (description === undefined || shape === undefined) return null;
  return {
    method,
    encodeRequest: (text) => {
      try {
        // An empty body is an empty request.
        const message = fromJson(shape.request, text.trim() === '' ? null : parseJson(text));
        return description.request.encode(message).finish();
      } catch (error) {
        if (!(error instanceof JsonFormatError)) throw error;
        throw new ApiError('invalid-argument', `the request is not valid: ${error.message}`, 'none', error);
      }
    },
    decodeResponse: (bytes) => jsonText(shape.response, description.response, bytes),
  };
}

async function* encodeAll(
  texts: AsyncIterable<string>,
  encode: JsonMethod['encodeRequest'],
): AsyncGenerator<readonly Uint8Array[]> {
  for await (const text of texts) yield [encode(text)];
}

/** Sends responses of a stream. */
function answerPart(response: HttpResponse, texts: readonly string[]): void {
  if (response.destroyed) return;
  if (!response.headersSent) response.writeHead(200, headers);
  if (texts.length > 0) response.write(texts.map((text) => `{"result":${text}}\n`).join(''));
}

const headers = { 'content-type': 'application/json', 'x-content-type-options': 'nosniff' };

function fail(response: HttpResponse, error: ApiError): void {
  if (response.destroyed) return;
  if (response.headersSent) {
    response.end(`${JSON.stringify(streamFailureOf(error))}\n`);
    return;
  }
  const { httpStatus, body } = failureOf(error);
  response.setHeader('quorate-outcome', error.outcome);
  // Close the connection to avoid reading the rest of the request. HTTP/2 resets the stream instead.
  if (response.req.complete === false) response.setHeader('connection', 'close');
  answerPlainly(response, httpStatus, body);
}

function answerPlainly(response: HttpResponse, status: number, body: object): void {
  answer(response, status, JSON.stringify(body));
}

function answer(response: HttpResponse, status: number, text: string): void {
  if (response.destroyed) return;
  const body = Buffer.from(text);
  response.writeHead(status, { ...headers, 'content-length': body.length });
  response.end(body);
}
