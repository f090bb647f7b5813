import type { MessageStream } from '../transport/connection.ts';
import type { TransportFailure } from '../transport/transport-failure.ts';
import { keepsToken, logIn, mayLogInAgain } from './authenticator.ts';
import type { CallFailure } from '../transport/call-failure.ts';
import type { Route } from '../endpoints/endpoint-set.ts';
import type { Sender } from './sender.ts';

/** A stream to an endpoint, with the auth token that it uses, or the reason why the stream could not be opened. */
export type OpenedStream = { readonly route: Route; readonly token: string | null } & (
  | { readonly stream: MessageStream; readonly failure: null }
  | { readonly stream: null; readonly failure: CallFailure }
);

/**
 * Logs in, connects, and opens a stream. Makes one attempt, because only the caller knows how to resume the stream. The
 * caller must pass a failure of the stream to `streamFailed`.
 */
export async function openStream(
  sender: Sender,
  route: Route,
  path: string,
  signal: AbortSignal,
  requireLeader = true,
): Promise<OpenedStream> {
  const { clock, connectTimeoutMs, login, timeoutMs } = sender.settings;
  let failure = login.isReady ? null : await logIn(sender, clock.nowMs() + timeoutMs, signal);
  sender.discovery.refreshIfDue(clock.nowMs());
  route = route.latest;
  if (!route.connection.isReady) failure ??= await sender.connect(route, connectTimeoutMs, signal);
  const { token } = login;
  if (failure !== null) return { route, token, stream: null, failure };
  return { route, token, stream: route.connection.openStream(path, requireLeader), failure };
}

/**
 * Reports that a stream has failed, and translates the failure. With the advice `log-in`, the caller should open a new
 * stream. `refusals` counts the earlier streams that ended with that advice.
 */
export function streamFailed(
  sender: Sender,
  opened: OpenedStream,
  failure: TransportFailure,
  refusals = 0,
): CallFailure {
  const { route, token } = opened;
  const judged = sender.explain(route, failure, 'read');
  sender.health.reportStreamFailure(route, failure, judged);
  if (mayLogInAgain(sender, judged, token, keepsToken(route, refusals)))
    return { ...judged, advice: 'log-in' };
  if (judged.advice === 'log-in') return { ...judged, advice: 'give-up' };
  return judged;
}
