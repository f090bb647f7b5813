import {
  type Connection,
  type ConnectResult,
  type Credentials,
  failedStream,
  type MessageStream,
  type TransportFailure,
  type UnaryAttempt,
  type UnaryResult,
} from '@quorate/client';
import { statusNumbers } from '@quorate/server';
import type { Life } from '@quorate/simulator/cluster';
import { LocalConnection } from '../embedded/local-client.ts';
import { callText } from './call-text.ts';
import { Journey } from './journey.ts';
import type { MemberApi } from './member-apis.ts';
import type { ProcessClock } from './process-clock.ts';
import { runsIn } from './process-globals.ts';
import type { ProcessHost } from './process-host.ts';
import type { World } from './world.ts';

/** The two ends of a connection, and what is between them. */
export type Route = {
  readonly world: World;
  /** The process of the client, and its clock. */
  readonly life: Life;
  readonly clock: ProcessClock;
  readonly from: ProcessHost;
  /** The host of the member. */
  readonly to: ProcessHost;
};

type OpenConnection = { readonly api: MemberApi; readonly local: LocalConnection };

/** `LocalConnection` measures the time of a renewal in reality. Its simulated limit comes long before this one. */
const realTimeoutMs = 2_147_483_647;

/** The connection of a client in a simulated process to a simulated member. */
export class SimulatedConnection implements Connection {
  readonly #route: Route;
  readonly #journey: Journey;
  readonly #credentials: Credentials;
  readonly #closing = new AbortController();
  #open: OpenConnection | null = null;

  constructor(route: Route, credentials: Credentials) {
    this.#route = route;
    this.#journey = new Journey(route.world.paths, route.clock, route.from.number, route.to.number);
    this.#credentials = credentials;
  }

  /** Also in a dead process, because its calls need no member. */
  get isReady(): boolean {
    return !this.#route.life.alive || this.#open?.api.ended.aborted === false;
  }

  async connect(timeoutMs: number, signal: AbortSignal | undefined): Promise<ConnectResult> {
    if (this.isReady) return 'ready';
    const { world, clock, life } = this.#route;
    using limit = new CallLimit(clock, timeoutMs, [this.#closing.signal, signal]);
    const api = await world.time.during(unlessAborted(this.#findMember(), limit.signal));
    if (!life.alive) return await never();
    if (api === aborted) return 'gave-up';
    if (api === null) return 'failed';
    this.#open = { api, local: new LocalConnection(api, this.#credentials) };
    return 'ready';
  }

  forgetFailure(): void {
    // Each call tries to connect.
  }

  async unary(attempt: UnaryAttempt): Promise<UnaryResult> {
    const { world, clock, life, from, to } = this.#route;
    if (!life.alive) return runsIn(clock) ? await never() : { ok: false, failure: this.#killed() };
    const open = this.#open;
    if (open === null || open.api.ended.aborted) return { ok: false, failure: notConnected };
    using limit = new CallLimit(clock, attempt.timeoutMs, [
      open.api.ended,
      this.#closing.signal,
      attempt.signal,
    ]);
    const answer = await world.time.during(unlessAborted(this.#ask(open, attempt), limit.signal));
    if (!life.alive) return await never();
    const result = answer === aborted ? ({ ok: false, failure: reasonOf(open.api, limit) } as const) : answer;
    const text = callText(attempt.path, attempt.body, result);
    if (text !== null) world.trace.story(from.name, `asks ${to.name}: ${text}`);
    return result;
  }

  openStream(path: string, requireLeader: boolean): MessageStream {
    const open = this.#open;
    const { life, clock } = this.#route;
    if (!life.alive) return runsIn(clock) ? silentStream() : failedStream(this.#killed());
    if (open === null || open.api.ended.aborted) return failedStream(notConnected);
    const journey = this.#journey;
    const stream = open.local.openStream(path, requireLeader);
    const ended = AbortSignal.any([open.api.ended, this.#closing.signal]);
    const cancelling = new AbortController();
    // Messages arrive in order.
    let sending: Promise<unknown> = Promise.resolve();
    const send = (deliver: () => void): void => {
      sending = sending.then(async () => {
        if ((await journey.out()) === 'arrived') deliver();
      });
    };
    return {
      send: (body) => send(() => stream.send(body)),
      end: () => send(() => stream.end()),
      setIdle: () => undefined,
      cancel: () => {
        cancelling.abort();
        stream.cancel();
      },
      messages: () => receive(stream, { journey, life, ended, cancelled: cancelling.signal }),
    };
  }

  close(): void {
    this.#closing.abort();
    this.#open?.local.close();
  }

  async #findMember(): Promise<MemberApi | null> {
    const { world, to } = this.#route;
    if ((await this.#journey.out()) === 'lost') return null;
    const api = world.apis.at(to.number);
    return (await this.#journey.back()) === 'lost' ? null : api;
  }

  async #ask({ api, local }: OpenConnection, attempt: UnaryAttempt): Promise<UnaryResult> {
    const journey = this.#journey;
    const isUnary = api.methods.get(attempt.path)?.kind === 'unary';
    if ((await journey.out()) === 'lost') return { ok: false, failure: connectionLost };
    const timeoutMs = isUnary ? attempt.timeoutMs : realTimeoutMs;
    // Without `operation`, the request does not wait for others of the same turn of the real event loop.
    const { path, body, signal, session } = attempt;
    const result = await local.unary({ path, body, signal, session, timeoutMs, operation: null });
    return (await journey.back()) === 'lost' ? { ok: false, failure: connectionLost } : result;
  }

  #killed(): TransportFailure {
    const details = `the process ${this.#route.from.name} was killed; after a restart it has another client`;
    return { ...cancelled, grpcCode: statusNumbers['failed-precondition'], details, isStated: true };
  }
}

type StreamRoute = {
  readonly journey: Journey;
  /** The process of the client. */
  readonly life: Life;
  /** Aborted when the member has died, or the connection was closed. */
  readonly ended: AbortSignal;
  /** Aborted when the client has cancelled the stream. */
  readonly cancelled: AbortSignal;
};

async function* receive(stream: MessageStream, route: StreamRoute): ReturnType<MessageStream['messages']> {
  const messages = stream.messages();
  try {
    for (;;) {
      // In a dead process nothing arrives, but the test can still cancel the stream.
      const message = await unlessAborted(arrival(messages, route), route.cancelled);
      if (message === aborted) return null;
      if (message.done === true) return message.value;
      yield message.value;
    }
  } finally {
    stream.cancel();
  }
}

/** The next message when it has come to the client. */
async function arrival(
  messages: ReturnType<MessageStream['messages']>,
  { journey, life, ended }: StreamRoute,
): Promise<IteratorResult<Uint8Array, TransportFailure | null>> {
  const message = await unlessAborted(messages.next(), ended);
  if (!life.alive) return never();
  const isLost = message === aborted || (await journey.back()) === 'lost';
  return isLost ? { done: true, value: connectionLost } : message;
}

/** A stream on which nothing arrives until it is cancelled. */
function silentStream(): MessageStream {
  const { promise, resolve } = Promise.withResolvers<null>();
  return {
    ...failedStream(cancelled),
    cancel: () => resolve(null),
    // eslint-disable-next-line require-yield -- there is nothing to receive
    async *messages() {
      return promise;
    },
  };
}

/** Aborts `signal` after a time, or when another signal is aborted. */
class CallLimit implements Disposable {
  readonly signal: AbortSignal;
  readonly #timeoutMs: number;
  readonly #reached = new AbortController();
  readonly #cancelTimer: () => void;

  constructor(clock: ProcessClock, timeoutMs: number, others: readonly (AbortSignal | undefined)[]) {
    this.#timeoutMs = timeoutMs;
    const signals = others.filter((signal) => signal !== undefined);
    this.signal = AbortSignal.any([this.#reached.signal, ...signals]);
    this.#cancelTimer = clock.setTimer(timeoutMs, () => this.#reached.abort());
  }

  get isReached(): boolean {
    return this.#reached.signal.aborted;
  }

  get failure(): TransportFailure {
    const details = `no answer within ${Math.round(this.#timeoutMs)} ms`;
    return { ...cancelled, grpcCode: statusNumbers['deadline-exceeded'], details };
  }

  [Symbol.dispose](): void {
    this.#cancelTimer();
  }
}

/** The code of a killed process stops where it waits. */
async function never(): Promise<never> {
  return new Promise(() => undefined);
}

function reasonOf(api: MemberApi, limit: CallLimit): TransportFailure {
  if (limit.isReached) return limit.failure;
  return api.ended.aborted ? connectionLost : cancelled;
}

const aborted = Symbol('aborted');

/** Settles like `work`, unless the signal is aborted first. */
async function unlessAborted<Result>(
  work: Promise<Result>,
  signal: AbortSignal,
): Promise<Result | typeof aborted> {
  const { promise, resolve, reject } = Promise.withResolvers<Result | typeof aborted>();
  const giveUp = (): void => resolve(aborted);
  if (signal.aborted) giveUp();
  signal.addEventListener('abort', giveUp);
  work.then(resolve, reject);
  try {
    return await promise;
  } finally {
    signal.removeEventListener('abort', giveUp);
  }
}

const cancelled: TransportFailure = {
  grpcCode: statusNumbers.cancelled,
  details: 'the call was cancelled',
  isStated: false,
  statedOutcome: null,
  neverSent: false,
};

const connectionLost: TransportFailure = {
  ...cancelled,
  grpcCode: statusNumbers.unavailable,
  details: 'the connection was lost',
};

const notConnected: TransportFailure = {
  ...connectionLost,
  details: 'nobody listens there',
  neverSent: true,
  connectionCode: 'unavailable',
};
