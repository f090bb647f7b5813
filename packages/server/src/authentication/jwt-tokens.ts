import {
  AuthenticationError,
  knownTokensMax,
  RecentEntries,
  type TokenClaims,
  tokenMaxLength,
  type Tokens,
} from '@quorate/api';
import { isBytes, messageOf } from '@quorate/protocol/realms';
import type { Clock } from '@quorate/replica';
import { errors, jwtVerify, SignJWT } from 'jose';
import type { AuthToken } from '../configuration/auth-token.ts';
import { type JwtKeys, readJwtKeys, unusableTokenKey } from './jwt-keys.ts';

/**
 * JSON Web Tokens with etcd's claims: `username`, `revision` and `exp`. Other programs can verify them with the public
 * key, and etcd members with the same keys accept them. A token expires at `exp`, and using it does not extend it.
 */
export class JwtTokens implements Tokens {
  readonly #signMethod: string;
  readonly #keys: JwtKeys;
  readonly #ttlMs: number;
  readonly #clock: Clock;
  readonly #known = new RecentEntries<{ readonly claims: TokenClaims; readonly endsMs: number }>(
    knownTokensMax,
  );

  private constructor(setting: AuthToken & { readonly kind: 'jwt' }, keys: JwtKeys, clock: Clock) {
    this.#signMethod = setting.signMethod;
    this.#keys = keys;
    this.#ttlMs = setting.ttlMs;
    this.#clock = clock;
  }

  /** Reads the keys and tries them. Rejects with a ServerError, `unusable-token-key`. */
  static async open(setting: AuthToken & { readonly kind: 'jwt' }, clock: Clock): Promise<JwtTokens> {
    const keys = await readJwtKeys(setting);
    const tokens = new JwtTokens(setting, keys, clock);
    await tokens.#tryKeys();
    return tokens;
  }

  get publicKey(): string | undefined {
    const { verifying } = this.#keys;
    return isBytes(verifying) ? undefined : verifying.export({ type: 'spki', format: 'pem' });
  }

  async issue(claims: TokenClaims): Promise<string> {
    const { signing } = this.#keys;
    if (signing === null) {
      throw new AuthenticationError(
        'verify-only',
        'this member has no private key for tokens; log in at another member',
      );
    }
    const token = await new SignJWT({ username: claims.user, revision: claims.revision })
      .setProtectedHeader({ alg: this.#signMethod, typ: 'JWT' })
      .setExpirationTime(Math.ceil((this.#clock.wallMs() + this.#ttlMs) / 1000))
      .sign(signing);
    if (token.length > tokenMaxLength) {
      throw new AuthenticationError('user-name-too-long', 'the name of the user is too long for a token');
    }
    return token;
  }

  verify(token: string): TokenClaims | null | Promise<TokenClaims | null> {
    const known = this.#known.get(token);
    if (known !== undefined) return this.#clock.wallMs() < known.endsMs ? known.claims : null;
    return token.length > tokenMaxLength ? null : this.#read(token);
  }

  /**
   * Signs a token and verifies it. Without a private key, verifying a token with a wrong signature shows whether the
   * public key is usable.
   */
  async #tryKeys(): Promise<void> {
    const signMethod = this.#signMethod;
    const canSign = this.#keys.signing !== null;
    let isValid: boolean;
    try {
      const head = Buffer.from(JSON.stringify({ alg: signMethod })).toString('base64url');
      const token = canSign ? await this.issue({ user: 'test', revision: 0 }) : `${head}.e30.AAAA`;
      isValid = (await this.#read(token)) !== null;
    } catch (error) {
      const reason = messageOf(error);
      throw unusableTokenKey(`they are not for ${signMethod}: ${reason}`, error);
    }
    if (canSign && !isValid) throw unusableTokenKey('pub-key and priv-key do not belong together');
  }

  async #read(token: string): Promise<TokenClaims | null> {
    try {
      const { payload } = await jwtVerify(token, this.#keys.verifying, {
        algorithms: [this.#signMethod],
        requiredClaims: ['username', 'revision', 'exp'],
        currentDate: new Date(this.#clock.wallMs()),
      });
      const { username: user, revision, exp = 0 } = payload;
      if (typeof user !== 'string' || user === '') return null;
      if (typeof revision !== 'number' || !Number.isSafeInteger(revision) || revision < 0) return null;
      const claims = { user, revision };
      this.#known.set(token, { claims, endsMs: exp * 1000 });
      return claims;
    } catch (error) {
      if (error instanceof errors.JOSEError) return null;
      throw error;
    }
  }
}
