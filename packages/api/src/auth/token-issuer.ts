/** What a token says. `revision` is that of the store of users and roles when the token was issued. */
export type TokenClaims = { readonly user: string; readonly revision: number };

/**
 * Issues tokens to users who have logged in, and recognizes them. A token that one member issues is valid at all. It
 * says who somebody is, not what they may do. Whoever checks a call must also compare the revision, because a token
 * stays valid when its user is deleted.
 */
export interface Tokens {
  /** The key that verifies tokens, as PEM. Undefined unless it is public. */
  readonly publicKey?: string | undefined;
  /** Rejects with an `AuthenticationError` when this member cannot issue tokens. */
  issue(claims: TokenClaims): Promise<string>;
  /**
   * Null if the token is not valid, whatever it is. A promise only if the token was not seen before: calls with a known
   * token stay cheap and synchronous.
   */
  verify(token: string): TokenClaims | null | Promise<TokenClaims | null>;
}

/** The longest token in characters. Longer ones are not looked at. */
export const tokenMaxLength = 4096;

/** The number of tokens that a member remembers. */
export const knownTokensMax = 20_000;
