import assert from 'node:assert/strict';
import type { MessageStream } from '@quorate/client';
import type { SimulatedConnection } from '../clients/simulated-connection.ts';
import { addressOf } from '../cluster/member-api.ts';
import type { Program } from '../workload/programs.ts';
import { toBytes, toText } from '../workload/requests.ts';
import { type ServerEvent, serverEventsOf } from './server-events.ts';

export type Login = { readonly name: string; readonly password: string };

export type HttpRequest = {
  readonly method: 'GET' | 'PUT' | 'POST' | 'DELETE';
  readonly key: string;
  readonly query?: Readonly<Record<string, string | number | undefined>>;
  readonly headers?: Readonly<Record<string, string | undefined>>;
  readonly body?: string;
};

export type HttpResponse = {
  /** 0 if there was no whole response. */
  readonly status: number;
  /** The revision in the ETag. 0 if there is none. */
  readonly tag: number;
  /** One character for each byte. */
  readonly body: string;
  /** Whether it is certain that a request that failed had no effect. */
  readonly hadNoEffect: boolean;
  /** Only an event stream has them. They end when the stream ends or is closed. */
  readonly events?: AsyncIterable<ServerEvent>;
};

type Head = { readonly status: number; readonly headers: Readonly<Record<string, string | number>> };

const timeoutMs = 1500;
/** Long enough for a change of leaders, after which a member proposes writes again. */
const pipelineTimeoutMs = 5000;
/** The probability that a request goes to another member than the one before. */
const moveChance = 0.3;
const lost: HttpResponse = { status: 0, tag: 0, body: '', hadNoEffect: false };

/** A client of HTTP, such as curl. It sends requests to any member, and never retries. */
export class PlainClient {
  /** Sent with each request. */
  login: Login | null;
  readonly #program: Program;
  #connection: SimulatedConnection | null = null;

  constructor(program: Program, login: Login | null) {
    this.#program = program;
    this.login = login;
  }

  /** Throws an AssertionError for a failure that no fault explains. */
  async send(request: HttpRequest): Promise<HttpResponse> {
    const { process, random } = this.#program;
    if (random.chance(moveChance)) this.close();
    this.#connection ??= process.connectAnywhere();
    const connection = this.#connection;
    await connection.connect(timeoutMs, undefined);
    const response = await this.#exchange(connection, request, timeoutMs);
    if (response.status === 0 || response.status >= 429) this.close();
    return response;
  }

  /** Sends writes on a new connection to a member without waiting for their responses, in one packet or in several. */
  async pipeline(host: number, requests: readonly HttpRequest[]): Promise<readonly HttpResponse[]> {
    const { process, random } = this.#program;
    const connection = process.connect(addressOf(host));
    await connection.connect(timeoutMs, undefined);
    const responses: Promise<HttpResponse>[] = [];
    for (const request of requests) {
      responses.push(this.#exchange(connection, request, pipelineTimeoutMs));
      if (random.chance(0.1)) await process.sleep(random.exponential(2));
    }
    return Promise.all(responses).finally(() => connection.close());
  }

  /** Closes the connection, and so an event stream. */
  close(): void {
    this.#connection?.close();
    this.#connection = null;
  }

  /** Sends the request at once. */
  async #exchange(
    connection: SimulatedConnection,
    request: HttpRequest,
    limitMs: number,
  ): Promise<HttpResponse> {
    const { name, process, trace } = this.#program;
    const { method, body = '' } = request;
    const [url, headers] = [urlOf(request), { ...request.headers, authorization: basicOf(this.login) }];
    const stream = connection.openPlain({ method, url, headers, body: toBytes(body) });
    const line = `${method} ${url} ${JSON.stringify(request.headers ?? {})} ${body}`;
    trace.detail(name, () => `sends to n${connection.host + 1}: ${line}`);
    const cancelTimer = process.clock.setTimer(limitMs, () => connection.close());
    const response = stream === null ? { ...lost, hadNoEffect: true } : await receive(stream);
    cancelTimer();
    trace.detail(
      name,
      () => `gets ${response.status}, tag ${response.tag}: ${response.body.slice(0, 200).trim()}`,
    );
    assert(isExplained(response), `${name}: ${line} gets ${response.status} ${response.body}`);
    return response;
  }
}

function urlOf({ key, query = {} }: HttpRequest): string {
  const given = Object.entries(query).filter(([, value]) => value !== undefined);
  const search = new URLSearchParams(given.map(([name, value]): [string, string] => [name, String(value)]));
  return `/kv/${encodeURIComponent(key)}${search.size > 0 ? `?${search.toString()}` : ''}`;
}

function basicOf(login: Login | null): string | undefined {
  return login === null ? undefined : `Basic ${btoa(`${login.name}:${login.password}`)}`;
}

async function receive(stream: MessageStream): Promise<HttpResponse> {
  const messages = stream.messages();
  const first = await messages.next();
  if (first.done === true) return lost;
  const { status, headers } = JSON.parse(toText(first.value)) as Head;
  const tag = Number(/^"(\d+)"$/.exec(String(headers['etag']))?.[1] ?? 0);
  const response = { status, tag, body: '', hadNoEffect: headers['quorate-outcome'] === 'none' };
  if (String(headers['content-type']).startsWith('text/event-stream')) {
    return { ...response, events: serverEventsOf(messages) };
  }
  for (;;) {
    const next = await messages.next();
    if (next.done === true) return next.value === null ? response : lost;
    response.body += toText(next.value);
  }
}

/** All requests are valid, so none gets 400 or 501. */
function isExplained({ status, body }: HttpResponse): boolean {
  if (status === 500) return body.includes('corrupt');
  return [0, 200, 204, 304, 401, 403, 404, 409, 410, 412, 429, 503, 504, 507].includes(status);
}
