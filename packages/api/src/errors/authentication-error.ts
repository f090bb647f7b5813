/**
 * Why a token, a password or a login was refused. A wrong password and an invalid token do not throw: `verify` reports
 * them in its result.
 *
 * - `verify-only`: this member has only the public key of JSON Web Tokens.
 * - `user-name-too-long`: a token cannot hold the name of this user.
 * - `empty-password`: a request has no password, but only a hash that members cannot check.
 * - `password-unfit`: bcrypt cannot take the whole password.
 * - `too-many-passwords`: too many passwords wait to be checked.
 * - `too-many-attempts`: too many logins have failed. `retryAfterMs` says when to try again.
 */
export type AuthenticationErrorCode =
  | 'verify-only'
  | 'user-name-too-long'
  | 'empty-password'
  | 'password-unfit'
  | 'too-many-passwords'
  | 'too-many-attempts';

/** The request had no effect. The message says what to do, and never contains a password or a token. */
export class AuthenticationError extends Error {
  override readonly name = 'AuthenticationError';
  readonly code: AuthenticationErrorCode;
  /** When to try again, in milliseconds from now. Null if that is unknown, or would not help. */
  readonly retryAfterMs: number | null;

  constructor(code: AuthenticationErrorCode, message: string, retryAfterMs: number | null = null) {
    super(message);
    this.code = code;
    this.retryAfterMs = retryAfterMs;
  }
}
