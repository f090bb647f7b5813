/** The claims of a token. `revision` is the revision of the users and roles when the token was issued. */
export type TokenClaims = { readonly user: string; readonly revision: number };

/**
 * Issues tokens to users who have logged in, and verifies them. A token that one member issues is valid at all members.
 * A token identifies a user and carries no permissions. The code that checks a call must also compare the revision,
 * because a token stays valid when its user is deleted.
 */
export interface Tokens {
  /** The key that verifies tokens, as PEM. Undefined unless it is public. */
  readonly publicKey?: string | undefined;
  /** Rejects with an `AuthenticationError` when this member cannot issue tokens. */
  issue(claims: TokenClaims): Promise<string>;
  /**
   * Returns null for any string that is not a valid token. Returns a promise only if the token was not seen before, so
   * calls with a known token stay cheap and synchronous.
   */
  verify(token: string): TokenClaims | null | Promise<TokenClaims | null>;
}

/** The maximum length of a token, in characters. Longer tokens are rejected without being parsed. */
export const tokenMaxLength = 4096;

/** The number of tokens that a member remembers. */
export const knownTokensMax = 20_000;
