import { QuotaExceeded } from '@quorate/kv';
import { ApiError } from '../errors/api-error.ts';
import { AuthenticationError } from '../errors/authentication-error.ts';
import { authErrors, replicaErrors, storeErrors } from '../errors/error-table.ts';
import { httpStatuses } from '../errors/http-statuses.ts';
import { jsonAnswer, type PlainAnswer } from './plain-message.ts';

/** The error for a request that had no effect, where HTTP has a more precise status than gRPC. */
export class Refusal extends ApiError {
  readonly httpStatus: number;
  readonly headers: PlainAnswer['headers'];

  constructor(httpStatus: number, message: string, headers: PlainAnswer['headers'] = {}) {
    super('invalid-argument', message, 'none');
    this.httpStatus = httpStatus;
    this.headers = headers;
  }
}

/** About the time that an election takes, or that a full queue takes to drain. */
const retryAfterSeconds = 1;

const startAgain = 'read the keys again, and go on from there';

/**
 * Overrides the HTTP status and the message of some errors. The keys are the API's error messages, which never change,
 * because etcd's clients compare them.
 */
const translations = new Map<string, readonly [status: number, message?: string]>([
  [authErrors['not-logged-in'].message, [401, 'log in with a user and a password, or send a bearer token']],
  [authErrors['authentication-failed'].message, [401]],
  [storeErrors['auth-revision-old'].message, [401, 'the login has ended; log in again']],
  [storeErrors['not-a-number'].message, [409]],
  [storeErrors.overflow.message, [409]],
  [storeErrors.compacted.message, [410, `the revision has been compacted; ${startAgain}`]],
  [storeErrors['future-revision'].message, [410, `this cluster has no such revision; ${startAgain}`]],
  [replicaErrors['request-too-large'].message, [413]],
  [replicaErrors.learner.message, [503]],
  [storeErrors['no-space'].message, [507]],
]);

/** The status and the JSON with which a failure is answered. */
export function plainFailureOf(error: ApiError): { readonly status: number; readonly json: string } {
  const usual = error instanceof Refusal ? error.httpStatus : httpStatuses[error.status];
  const [status, message = error.message] = translations.get(error.message) ?? [
    error.cause instanceof QuotaExceeded ? 507 : usual,
  ];
  return { status, json: JSON.stringify({ error: message }) };
}

export function failureAnswer(error: ApiError): PlainAnswer {
  const { status, json } = plainFailureOf(error);
  const answer = jsonAnswer(status, json);
  // Some clients retry automatically on Retry-After, so omit the header if a write may have taken effect.
  const mayRetry = (status === 429 || status === 503) && error.outcome === 'none';
  const waitMs = error.cause instanceof AuthenticationError ? (error.cause.retryAfterMs ?? 0) : 0;
  const headers = {
    ...answer.headers,
    ...(mayRetry ? { 'retry-after': Math.max(retryAfterSeconds, Math.ceil(waitMs / 1000)) } : {}),
    ...(error instanceof Refusal ? error.headers : {}),
    ...(status === 401 ? { 'www-authenticate': 'Basic realm="Quorate", charset="UTF-8"' } : {}),
    'quorate-outcome': error.outcome,
  };
  return { ...answer, headers };
}
