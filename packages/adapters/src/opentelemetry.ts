import { subscribe, unsubscribe } from 'node:diagnostics_channel';
import { context, ROOT_CONTEXT, type Span, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import {
  type BackgroundMessage,
  type EndpointMessage,
  noOptions,
  type RetryMessage,
  type TracedCall,
} from '@quorate/client';

const spans = new WeakMap<TracedCall, Span>();

const subscribers = Object.entries({
  'tracing:quorate:call:start': begin,
  // A call that throws at once has no `asyncEnd`.
  'tracing:quorate:call:error': finish,
  'tracing:quorate:call:asyncEnd': finish,
  'quorate:retry': addRetry,
  'quorate:hedge': (message: EndpointMessage) => addSwitch('hedge', message),
  'quorate:endpoint': (message: EndpointMessage) => addSwitch('endpoint', message),
  'quorate:background': detach,
}) as [string, (message: unknown) => void][];

/**
 * Makes an OpenTelemetry span for each call of every client in this thread, below the span that is active at the call. It uses the
 * global tracer provider, which may be registered later. A second call changes nothing. See docs/guides/tracing.md.
 *
 * Returns a function that stops the tracing. The spans of calls that have not ended by then are dropped.
 */
export function traceQuorate(): () => void {
  noOptions.check('traceQuorate', arguments[0]);
  stop();
  for (const [name, subscriber] of subscribers) subscribe(name, subscriber);
  return stop;
}

function stop(): void {
  for (const [name, subscriber] of subscribers) unsubscribe(name, subscriber);
}

function begin(call: TracedCall): void {
  const attributes = { 'db.system.name': 'quorate', 'db.operation.name': call.method };
  const tracer = trace.getTracer('quorate');
  spans.set(call, tracer.startSpan(`quorate ${call.method}`, { kind: SpanKind.CLIENT, attributes }));
}

function finish(call: TracedCall): void {
  const span = spans.get(call);
  if (span === undefined) return;
  spans.delete(call);
  if (call.runs !== undefined) span.setAttribute('quorate.transaction.runs', call.runs);
  if (call.label !== undefined) span.setAttribute('quorate.transaction.label', call.label);
  // An IPv6 address loses its brackets.
  const [, host, port] = /^\[?(.+?)\]?:(\d+)$/.exec(call.endpoint ?? '') ?? [];
  if (host !== undefined) span.setAttributes({ 'server.address': host, 'server.port': Number(port) });
  if (call.error !== undefined) {
    const { name, code, outcome, message } = call.error;
    span.setAttributes({ 'error.type': code ?? name, 'quorate.outcome': outcome });
    if (code !== null) span.setAttribute('db.response.status_code', code);
    span.setStatus({ code: SpanStatusCode.ERROR, message });
  }
  span.end();
}

function addRetry({ calls, endpoint, error, pauseMs }: RetryMessage): void {
  const attributes = {
    endpoint: endpoint ?? 'voters',
    code: error.code ?? error.name,
    message: error.message,
    pauseMs,
  };
  for (const call of calls) spans.get(call)?.addEvent('retry', attributes);
}

function addSwitch(event: string, { calls, from, to }: EndpointMessage): void {
  for (const call of calls) spans.get(call)?.addEvent(event, { from, to });
}

/** Jobs, renewals of leases and connections outlive the span in which they begin. */
function detach(work: BackgroundMessage): void {
  work.run = context.bind(ROOT_CONTEXT, work.run);
}
