import { JoinedMessages, type MethodDescription, WireError } from '@quorate/protocol';
import type { Clock, Logger } from '@quorate/replica';
import { passedOn } from '@quorate/storage';
import type { Auditor } from '../audit/audit-event.ts';
import type { AccessControl } from './access-control.ts';
import { ApiError, type StatusName } from '../errors/api-error.ts';
import type { ApiMethod, HandledMethod } from '../method.ts';
import { type CallStatistics, countEnd } from '../metrics/call-statistics.ts';
import { CallContext, type CallTimes, type IncomingCall } from '../calls/call-context.ts';
import { toApiError } from '../errors/error-table.ts';
import type { Guard, GuardedCall } from './guard.ts';
import type { ReadyGate } from './ready-gate.ts';
import { StreamContext } from '../calls/stream-context.ts';
import { untilAborted } from '../calls/until-aborted.ts';

export type BindOptions = {
  /** Lets calls wait, before anything else, while the member starts. Undefined: the member is ready. */
  readonly gate?: ReadyGate;
  /** Called in this order, before `access`. They keep the member from harm. */
  readonly guards: readonly Guard[];
  /** Decides who may call what. */
  readonly access: AccessControl;
  /** Hears of every call when it has ended. */
  readonly audit?: Auditor | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly times: CallTimes;
  readonly statistics: CallStatistics;
};

type HandledAs<Kind extends HandledMethod['kind']> = Extract<HandledMethod, { readonly kind: Kind }>;

/**
 * Makes a method for adapters out of its handler. It decodes requests, checks calls, runs the handler, encodes
 * responses, and translates errors.
 */
export function bindMethod(method: HandledMethod, options: BindOptions): ApiMethod {
  const { path } = method.description;
  switch (method.kind) {
    case 'unary':
      return {
        kind: 'unary',
        path,
        invoke: (bytes, call) => answerEncoded(method, options, bytes, call),
        call: (request, call) => answer(method, options, call, { decode: () => request, encode: asItIs }),
      };
    case 'server-stream':
      return {
        kind: 'server-stream',
        path,
        invoke: (bytes, call) => {
          return streamAnswers(method, options, call, (context) => {
            options.statistics.of(method.description).receivedBytes += bytes.length;
            const request = decode(method.description, bytes);
            return { request, handle: () => method.handle(request, context) };
          });
        },
      };
    case 'bidi-stream':
      return {
        kind: 'bidi-stream',
        path,
        invoke: (requests, call) => {
          return streamAnswers(method, options, call, (context) => {
            const decoded = eachOf(decodeAll(method, options, requests, context));
            return { request: null, handle: () => method.handle(decoded, context) };
          });
        },
      };
    case 'batch-stream':
      return {
        kind: 'bidi-stream',
        path,
        invoke: (requests, call) => {
          return streamAnswers(method, options, call, (context) => {
            const decoded = decodeAll(method, options, requests, context);
            return { request: null, handle: () => method.handle(decoded, context) };
          });
        },
      };
  }
}

/** How the messages of a call come in and go out. */
type MessageForm<Response> = {
  readonly decode: () => unknown;
  readonly encode: (response: unknown) => Response;
};

function asItIs(response: unknown): unknown {
  return response;
}

function answerEncoded(
  method: HandledAs<'unary'>,
  options: BindOptions,
  bytes: Uint8Array,
  call: IncomingCall,
): Promise<Uint8Array> {
  const { description } = method;
  const count = options.statistics.of(description);
  count.receivedBytes += bytes.length;
  return answer(method, options, call, {
    decode: () => decode(description, bytes),
    encode: (response) => {
      const encoded = description.response.encode(response).finish();
      count.sentBytes += encoded.length;
      passedOn(encoded.length);
      return encoded;
    },
  });
}

async function answer<Response>(
  { description, handle }: HandledAs<'unary'>,
  { gate, guards, access, audit, clock, logger, times, statistics }: BindOptions,
  call: IncomingCall,
  form: MessageForm<Response>,
): Promise<Response> {
  const { path } = description;
  const count = statistics.of(description);
  const startMs = clock.monotonicMs();
  let end: (() => void) | null = null;
  let context: CallContext | null = null;
  let request: unknown = null;
  let status: StatusName | 'ok' = 'ok';
  count.started += 1;
  try {
    context = new CallContext(call, startMs, times);
    if (gate?.holds(path, context) === true) await gate.passCall(context);
    end = admit(guards, { kind: 'call', path, decode: form.decode, context });
    const isOpen = access.isOpen(path);
    // The request of a stranger is not decoded, because that may take much time and many times its size.
    if (!isOpen) await access.identify(path, context, context);
    request = form.decode();
    if (!isOpen) await access.admit(path, context.author, context);
    try {
      return form.encode(await handle(request, context));
    } catch (error) {
      if (!access.hasMissedLogin(context.author, error)) throw error;
      await access.identify(path, context, context);
      await access.admit(path, context.author, context);
      return form.encode(await handle(request, context));
    }
  } catch (error) {
    const failure = translate(error, path, logger);
    status = failure.status;
    throw failure;
  } finally {
    countEnd(count, status, clock.monotonicMs() - startMs);
    const { remoteAddress: address } = call.connection;
    audit?.record({ user: context?.author?.user ?? null, address, method: path, request, status });
    end?.();
  }
}

/** Runs a stream's handler until it returns or the stream is over. */
async function* streamAnswers(
  { description }: HandledAs<'server-stream' | 'bidi-stream' | 'batch-stream'>,
  { gate, guards, access, audit, clock, logger, times, statistics }: BindOptions,
  call: IncomingCall,
  begin: (context: StreamContext) => {
    readonly request: unknown;
    readonly handle: () => AsyncIterable<unknown>;
  },
): AsyncGenerator<JoinedMessages> {
  const { path, response: codec } = description;
  const context = new StreamContext(call, clock, times);
  const count = statistics.of(description);
  let end: (() => void) | null = null;
  let leave: (() => void) | null = null;
  const startMs = clock.monotonicMs();
  let request: unknown = null;
  let status: StatusName | 'ok' = 'cancelled';
  count.started += 1;
  try {
    if (gate?.holds(path, context) === true) await gate.passStream(context);
    end = admit(guards, { kind: 'stream', path, context });
    await access.identify(path, context, context.call());
    const begun = begin(context);
    request = begun.request;
    leave = await access.admitStream(path, context);
    for await (const response of untilAborted(begun.handle(), context.signal)) {
      const messages =
        response instanceof JoinedMessages
          ? response
          : JoinedMessages.encode(codec, Array.isArray(response) ? response : [response]);
      count.sentBytes += messages.contentBytes;
      passedOn(messages.contentBytes);
      yield messages;
    }
    if (context.failure !== null) throw context.failure;
    if (!context.signal.aborted) status = 'ok';
  } catch (error) {
    const failure = translate(error, path, logger);
    status = failure.status;
    throw failure;
  } finally {
    countEnd(count, status, clock.monotonicMs() - startMs);
    const { remoteAddress: address } = call.connection;
    audit?.record({ user: context.author?.user ?? null, address, method: path, request, status });
    context.close();
    leave?.();
    end?.();
  }
}

/** Decodes the requests of a stream and passes each to the guards. An invalid or refused request ends the stream. */
async function* decodeAll(
  { description }: HandledAs<'bidi-stream' | 'batch-stream'>,
  { guards, logger, statistics }: BindOptions,
  requests: AsyncIterable<readonly Uint8Array[]>,
  context: StreamContext,
): AsyncGenerator<readonly unknown[]> {
  const { path } = description;
  const count = statistics.of(description);
  try {
    for await (const batch of untilAborted(requests, context.signal)) {
      const ends: (() => void)[] = [];
      const decoded: unknown[] = [];
      let failure: { readonly error: unknown } | null = null;
      for (const bytes of batch) {
        count.receivedBytes += bytes.length;
        try {
          const request = decode(description, bytes);
          ends.push(admit(guards, { kind: 'stream-request', path, request, context }));
          decoded.push(request);
        } catch (error) {
          failure = { error };
          break;
        }
      }
      try {
        // Those before a wrong request are served.
        if (decoded.length > 0) yield decoded;
      } finally {
        for (const end of ends) end();
      }
      if (failure !== null) throw failure.error;
    }
  } catch (error) {
    context.fail(translate(error, path, logger));
  }
}

async function* eachOf<Item>(batches: AsyncIterable<readonly Item[]>): AsyncGenerator<Item> {
  for await (const batch of batches) yield* batch;
}

function decode({ path, request: codec }: MethodDescription<unknown, unknown>, bytes: Uint8Array): unknown {
  try {
    return codec.decode(bytes);
  } catch (error) {
    if (!(error instanceof WireError)) throw error;
    const message = `the request to ${path.slice(1)} is no valid protobuf message: ${error.message}`;
    throw new ApiError('invalid-argument', message, 'none', error);
  }
}

/** Calls every guard. The result must be called when the call has ended. */
function admit(guards: readonly Guard[], call: GuardedCall): () => void {
  const ends: (() => void)[] = [];
  const end = (): void => {
    for (const each of ends) each();
  };
  try {
    for (const guard of guards) {
      const release = guard(call);
      if (release !== null) ends.push(release);
    }
  } catch (error) {
    end();
    throw error;
  }
  return end;
}

/**
 * An error that the table does not have is a fault of the server. The client gets `internal`, and the log has the
 * details.
 */
function translate(error: unknown, path: string, logger: Logger): ApiError {
  const known = toApiError(error);
  if (known !== null) return known;
  logger.error(
    { err: error, path },
    `a call of ${path.slice(1)} failed in a way that is a fault of the server`,
  );
  return new ApiError('internal', 'etcdserver: internal error, see the log of the member', 'unknown', error);
}
