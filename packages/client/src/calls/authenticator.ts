import { authService } from '@quorate/protocol';
import { QuorateError, restate, withWait } from '../quorate-error.ts';
import type { CallFailure } from '../transport/call-failure.ts';
import { loginsMax } from '../sessions/login.ts';
import { PreparedCall, timeLimitOf } from './prepared-call.ts';
import { RetryPolicy } from './retry-policy.ts';
import type { Route } from '../endpoints/route.ts';
import type { Sender } from './sender.ts';
import { inBackground } from '../diagnostics/call-context.ts';

/** Allows six logins. The last token is tried more often than a cluster has members: see `keepsToken`. */
const proxiedRefusalsMax = 32;

/**
 * Waits for a token. All calls share one login, and each waits until its own deadline. Resolves to null on success, and
 * otherwise to the failure.
 */
export async function logIn(
  sender: Sender,
  deadlineMs: number,
  signal: AbortSignal | undefined,
): Promise<CallFailure | null> {
  const { clock, login } = sender.settings;
  const ended = new AbortController();
  let failure: QuorateError | null | undefined;
  const renewed = inBackground('login', () =>
    login.renew((name, password) => authenticate(sender, name, password)),
  );
  void renewed.then((result) => {
    // Each call gets its own copy of the error, because the call adds its key to the error.
    failure = result && withWait(restate(result, result.message), 'the login');
    ended.abort();
  });
  await sender.pauses.wait(deadlineMs - clock.nowMs(), ended.signal, signal);
  if (failure === null) return null;
  const wait = login.isAsking
    ? 'the function for the password has not returned'
    : 'no member has answered it';
  failure ??= sender.endpoints.waitedTooLong(`the login took too long: ${wait}`);
  // The login has tried each endpoint only once. After these errors, a later attempt or another member may succeed.
  const mayPass = failure.isOutage || failure.code === 'learner' || failure.code === 'corrupt';
  return { error: failure, advice: mayPass ? 'pause' : 'give-up' };
}

/** How often a call or a stream is retried at this endpoint because its token was refused. */
export function refusalsMax({ connection }: Route): number {
  return connection.spreadsCalls === true ? proxiedRefusalsMax : loginsMax;
}

/**
 * Whether to try a refused token again, given the number of earlier refusals. A member with a wrong clock accepts only
 * its own tokens, and a proxy may give every login to one member and every retry to another. So each new token gets
 * twice the tries.
 */
export function keepsToken({ connection }: Route, refusals: number): boolean {
  return connection.spreadsCalls === true && refusals > 0 && !Number.isInteger(Math.log2(refusals));
}

/** Whether a retry may help after a member refused a request with this token. Drops the token unless `isKept`. */
export function mayLogInAgain(
  sender: Sender,
  { error, advice }: CallFailure,
  token: string | null,
  isKept = false,
): boolean {
  const { login, tls } = sender.settings;
  // With a client certificate, each call logs in implicitly, but only if the member has authentication on when the call
  // begins. So a retry may succeed.
  if (advice === 'log-in') return isKept || login.refused(token) || tls.hasCertificate;
  // Authentication was off, and is on now. Without a token, the member used the user named in the client's certificate.
  return token === null && error.code === 'permission-denied' && login.refused(token);
}

/**
 * Exchanges a password for a token. Resolves to null if authentication is off, or the members do not implement it.
 * Tries each endpoint only once, because the waiting calls retry the login.
 */
async function authenticate(sender: Sender, name: string, password: string): Promise<string | null> {
  const { settings } = sender;
  const method = authService.methods.authenticate;
  const unary = { method, request: { name, password }, kind: 'read', to: 'leader' } as const;
  const call = new PreparedCall(unary, timeLimitOf({}, settings), undefined, settings.requestMaxBytes);
  const policy = new RetryPolicy(call, { ...settings, retriesMax: 0 }, sender.endpoints);
  const first = sender.health.takeLoginRoute() ?? sender.pick(call.to);
  try {
    for (let next = first; ; next = sender.pick(call.to, policy.tried)) {
      const { route, answer, failure } = await sender.attempt(call, next);
      sender.health.reportLogin(route, failure);
      if (failure === null) return sender.decode(call, answer, route).token;
      sender.pauses.throwIfEnded(undefined, failure.error);
      policy.pauseAfter(route, failure);
    }
  } catch (error) {
    const code = error instanceof QuorateError ? error.code : null;
    if (code === 'authentication-off' || code === 'unimplemented') return null;
    throw error;
  }
}
