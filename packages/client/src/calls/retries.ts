import { clusterService, diagnosticsService, maintenanceService, versionsService } from '@quorate/protocol';
import type { QuorateError } from '../quorate-error.ts';
import { keepsToken, logIn, mayLogInAgain, refusalsMax } from './authenticator.ts';
import { noRoutes, type Route } from '../endpoints/endpoint-set.ts';
import type { PreparedCall } from './prepared-call.ts';
import { RetryPolicy } from './retry-policy.ts';
import type { EndedAttempt, Sender } from './sender.ts';
import { publishRetry } from '../diagnostics/request-events.ts';

/**
 * The calls that report a member's state. The client first tries them without logging in, so that they work during an
 * outage. On etcd, a login fails while the cluster has no majority. Even without a majority, a member answers these
 * calls without a login if the client has a TLS certificate.
 */
const sameForAllUsers: ReadonlySet<string> = new Set([
  clusterService.methods.memberList.path,
  maintenanceService.methods.status.path,
  diagnosticsService.methods.diagnose.path,
  diagnosticsService.methods.release.path,
  versionsService.methods.get.path,
]);

/** Moves a write from an expired client session into a new session. Throws if that is not safe. */
export type SessionRenewer = { renew(call: PreparedCall): Promise<void> };

/**
 * Retries until an attempt succeeds or the call fails for good. `first` is the first attempt, if it was already made.
 *
 * It is always safe to retry a read, and a write in a client session, which the cluster deduplicates. Any other write is
 * retried only if it certainly had no effect: there was no connection to send it on, or the server answered that it did
 * not propose the write.
 */
export async function tryUntilDone<Response extends object>(
  sender: Sender,
  call: PreparedCall<Response>,
  first: EndedAttempt | null = null,
  sessions: SessionRenewer | null = null,
): Promise<Response> {
  const { pauses, settings } = sender;
  const policy = new RetryPolicy(call, settings, sender.endpoints);
  let logins = 0;
  let again: Route | null = null;
  let refuser: Route | null = null;
  let lastFailure: QuorateError | undefined;
  for (let made = first; ; made = null) {
    const { route, token, answer, failure }: EndedAttempt =
      made ??
      (await attemptWithLogin(
        sender,
        call,
        again ?? sender.pick(call.to, policy.tried),
        logins > 0,
        policy.tried,
      ));
    again = null;
    if (failure === null) return sender.decode(call, answer, route);
    const { error } = failure;
    if (error.outcome === 'unknown') call.uncertain = error;
    pauses.throwIfEnded(call.signal, call.uncertain ?? error, lastFailure);
    lastFailure = error;
    // If this member keeps rejecting the auth token and has also refused a login, the client has no way to authenticate
    // to this member. Treat the member as unavailable, because another member may still work.
    const loginRefusal = logins > 1 && failure.advice === 'log-in' ? route.health.loginRefusal : null;
    if (failure.advice === 'log-in' && route !== refuser) {
      // A different member has now rejected the auth token. Cap `logins` at 1, so that the call may log in again for
      // this member. Each member may need a new login, because a member with a wrong clock accepts only the tokens that
      // it has issued itself.
      logins = Math.min(logins, 1);
      refuser = route;
    }
    if (loginRefusal !== null) {
      sender.health.reportUnavailable(route);
    } else if (
      logins < refusalsMax(route) &&
      mayLogInAgain(sender, failure, token, keepsToken(route, logins))
    ) {
      logins += 1;
      if (logins > 1) again = route;
      if (again !== null) sender.health.reportRefusedToken(again);
      publishRetry(call, route, error, 0);
      continue;
    }
    if (failure.advice !== 'give-up' && route.connection.condition?.().trouble?.hasStopped === true) {
      // The member runs in this process and has stopped for good, so the attempt failed without any I/O. Wait briefly
      // before throwing, or a program that retries in a tight loop would starve its own event loop.
      await pauses.wait(1, call.signal);
      throw call.uncertain ?? error;
    }
    if (error.code === 'session-expired') await sessions?.renew(call);
    const pauseMs = policy.pauseAfter(route, loginRefusal ?? failure);
    if (call.uncertain !== null && call.ticket !== null && sender.window.isTooLate(call))
      throw call.uncertain;
    publishRetry(call, route, error, pauseMs ?? 0);
    if (pauseMs === null) continue;
    await pauses.backOff(pauseMs, call.signal);
    pauses.throwIfEnded(call.signal, call.uncertain ?? error, lastFailure);
  }
}

/**
 * Makes one attempt, logging in first if needed. `wasRefused` is true if a member has already demanded a login for this
 * call.
 */
export async function attemptWithLogin(
  sender: Sender,
  call: PreparedCall,
  route: Route,
  wasRefused: boolean,
  tried = noRoutes,
): Promise<EndedAttempt> {
  const needsLogin = !sender.settings.login.isReady && (wasRefused || !sameForAllUsers.has(call.path));
  const refusal = needsLogin ? await logIn(sender, call.deadlineMs, call.signal) : null;
  // `route` was picked before the login. If a request to that member, such as the login itself, is now overdue, the
  // member may be hung. In that case, pick the endpoint again.
  const isLeft = needsLogin && route.health.isLate;
  if (refusal === null) return sender.attempt(call, isLeft ? sender.pick(call.to) : route, tried);
  // If an earlier attempt has an unknown outcome, report that instead of the login error.
  const failure = { ...refusal, error: call.uncertain ?? refusal.error };
  return { route, token: null, answer: null, failure };
}
