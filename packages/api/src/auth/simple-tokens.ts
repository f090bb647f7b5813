import type { Clock } from '@quorate/replica';
import assert from 'node:assert/strict';
import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto';
import { AuthenticationError } from '../errors/authentication-error.ts';
import { RecentEntries } from '../recent-entries.ts';
import { knownTokensMax, type TokenClaims, tokenMaxLength, type Tokens } from './token-issuer.ts';

/** The key that all members share. */
export interface TokenKeys {
  /** At least 32 random bytes. Null until the cluster has a key. A new key invalidates all tokens. */
  current(): Uint8Array | null;
}

export type SimpleTokensOptions = {
  readonly keys: TokenKeys;
  /** How long a token lives after it was issued, and after each use. */
  readonly ttlMs: number;
  readonly clock: Clock;
};

/** The first byte of a token. Another format gets another number. */
const format = 1;

/** Format, time of issue in milliseconds, revision, and random bytes that make each token different. */
const headBytes = 1 + 6 + 8 + 8;

/** HMAC-SHA-256 of everything before it. */
const signatureBytes = 32;

/** A key needs as many bytes as the signature. */
const keyMinBytes = 32;

/** The tolerated clock skew between members. A token's TTL is used instead if it is shorter. */
const clockDifferenceMaxMs = 30_000;

/**
 * etcd's simple tokens. A token is signed with a key that all members share, so every member accepts the tokens of
 * every other member, and a login writes nothing to the log. The token is these bytes in base64url:
 *
 *     format (1) | issued at (6) | revision (8) | random (8) | user (UTF-8) | signature (32)
 *
 * A token is valid for `ttlMs` after it was issued, by the wall clock, and for `ttlMs` after each use at this member,
 * as in etcd. A client that goes to another member with an old token has to log in again.
 */
export class SimpleTokens implements Tokens {
  readonly #keys: TokenKeys;
  readonly #ttlMs: number;
  readonly #clock: Clock;
  readonly #known = new RecentEntries<{ readonly claims: TokenClaims; usedMs: number }>(knownTokensMax);
  /** Signs tokens while the cluster has no shared key. The cluster cannot create that key without a majority. */
  readonly #ownKey = randomBytes(keyMinBytes);
  /** The key that signed the known tokens. */
  #knownKey: Uint8Array = new Uint8Array();

  constructor({ keys, ttlMs, clock }: SimpleTokensOptions) {
    this.#keys = keys;
    this.#ttlMs = ttlMs;
    this.#clock = clock;
  }

  async issue({ user, revision }: TokenClaims): Promise<string> {
    const key = this.#key();
    const head = Buffer.alloc(headBytes);
    head.writeUInt8(format, 0);
    head.writeUIntBE(this.#clock.wallMs(), 1, 6);
    head.writeBigUInt64BE(BigInt(revision), 7);
    randomBytes(8).copy(head, 15);
    const content = Buffer.concat([head, Buffer.from(user)]);
    const token = Buffer.concat([content, sign(key, content)]).toString('base64url');
    if (token.length > tokenMaxLength) {
      throw new AuthenticationError('user-name-too-long', 'the name of the user is too long for a token');
    }
    return token;
  }

  verify(token: string): TokenClaims | null {
    const key = this.#key();
    const nowMs = this.#clock.monotonicMs();
    const known = this.#known.get(token);
    if (known !== undefined && nowMs - known.usedMs < this.#ttlMs) {
      known.usedMs = nowMs;
      return known.claims;
    }
    const claims = this.#read(token, key);
    if (claims !== null) this.#known.set(token, { claims, usedMs: nowMs });
    return claims;
  }

  /** Returns the current signing key, and forgets all known tokens if the key has changed. */
  #key(): Uint8Array {
    const key = this.#keys.current() ?? this.#ownKey;
    if (Buffer.compare(key, this.#knownKey) === 0) return key;
    assert(key.length >= keyMinBytes, 'nobody can guess the key of tokens');
    this.#known.clear();
    this.#knownKey = Uint8Array.from(key);
    return key;
  }

  #read(token: string, key: Uint8Array): TokenClaims | null {
    if (token.length > tokenMaxLength) return null;
    const bytes = Buffer.from(token, 'base64url');
    if (bytes.length < headBytes + signatureBytes) return null;
    // The decoder skips characters that it does not know, and would accept one token in many spellings.
    if (bytes.toString('base64url') !== token) return null;
    const content = bytes.subarray(0, -signatureBytes);
    if (!timingSafeEqual(sign(key, content), bytes.subarray(-signatureBytes))) return null;
    // Only members have the key, so the rest is as a member wrote it.
    if (content.readUInt8(0) !== format) return null;
    const ageMs = this.#clock.wallMs() - content.readUIntBE(1, 6);
    const toleranceMs = Math.min(clockDifferenceMaxMs, this.#ttlMs);
    if (ageMs < -toleranceMs || ageMs >= this.#ttlMs + toleranceMs) return null;
    return { user: content.toString('utf8', headBytes), revision: Number(content.readBigUInt64BE(7)) };
  }
}

function sign(key: Uint8Array, content: Uint8Array): Buffer {
  return createHmac('sha256', key).update(content).digest();
}
