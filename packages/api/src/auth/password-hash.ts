import assert from 'node:assert/strict';
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { bcryptCostOf } from '@quorate/kv';
import { bcryptCostMax } from '@quorate/protocol';
import { type Clock, LoadShedder } from '@quorate/replica';
import { AuthenticationError } from '../errors/authentication-error.ts';
import type { Bcrypt } from './bcrypt.ts';

/**
 * The default cost of a hash: the binary logarithm of scrypt's N. A check takes about a tenth of a second of CPU time,
 * and 32 MiB of memory. Each hash records its cost, so that a later version can raise the default.
 */
const defaultCost = 15;
const blockSize = 8;
const saltBytes = 16;
const hashBytes = 32;
/** A cost above 17 would need more memory than `derive` allows. */
const scryptHash = /^\$scrypt\$ln=([1-9]|1[0-7]),r=8,p=1\$([A-Za-z\d+/]{22})\$([A-Za-z\d+/]{43})$/;

/** bcrypt reads so many bytes of a password, and ignores the rest. */
const bcryptPasswordMaxBytes = 72;
/** The prefix that etcd writes. With passwords of up to 72 bytes, all prefixes give the same hash. */
const bcryptPrefix = '$2a$';
/** In a bcrypt hash, the salt ends here. */
const bcryptSaltEnd = 29;

/** Node runs scrypt in the small thread pool that also writes files. This limit keeps threads free for the disk. */
const runningMax = 2;

/** At the default costs, the last check in the queue waits about three seconds, which is within clients' timeouts. */
const waitingMax = 64;

/** The input of a password check. */
export type Credentials = {
  readonly user: string;
  readonly password: string;
  /** The hash of the user's password. Null if there is no such user, or if the user has none. */
  readonly hash: string | null;
  /** Without a hash, the check takes as long as bcrypt with this cost. Default: as long as scrypt. */
  readonly decoyCost?: number | null;
  /** The client's deadline, by `PasswordHashesOptions.clock`. Default: none. */
  readonly deadlineMs?: number;
};

export type PasswordHashesOptions = {
  /** The cost of scrypt. A test may lower it. */
  readonly cost?: number;
  /** Only a test whose users have no bcrypt hashes may leave it out. */
  readonly bcrypt?: Bcrypt;
  /** If set, new hashes use bcrypt with this cost. Default: they use scrypt. */
  readonly bcryptCost?: number | null;
  /** Without a clock, checks are refused only when the queue is full, and not for their expected wait. */
  readonly clock?: Pick<Clock, 'monotonicMs'>;
};

/** Whether a password can be checked against this text. A snapshot of etcd can have any text as a hash. */
export function isCheckable(hash: string): boolean {
  return scryptHash.test(hash) || (bcryptCostOf(hash) ?? Infinity) <= bcryptCostMax;
}

/**
 * Hashes passwords with scrypt or bcrypt, outside of the event loop. A hash is a string in the usual form,
 * `$scrypt$ln=15,r=8,p=1$SALT$HASH` or `$2a$10$SALTHASH`. Both forms can always be verified. Rejects with an
 * `AuthenticationError`, `too-many-passwords`, if the queue is full or a check would wait for too long.
 */
export class PasswordHashes {
  readonly #cost: number;
  readonly #bcryptCost: number | null;
  readonly #bcrypt: Bcrypt | undefined;
  /** What the password of a user who does not exist is compared with. */
  readonly #nobody: string;
  readonly #load: LoadShedder | null;
  #running = 0;
  readonly #waiting: (() => void)[] = [];
  readonly #checks = new Map<string, Promise<boolean>>();

  constructor({ cost = defaultCost, bcrypt, bcryptCost = null, clock }: PasswordHashesOptions = {}) {
    this.#load = clock === undefined ? null : new LoadShedder(clock);
    this.#bcrypt = bcrypt;
    this.#cost = cost;
    this.#bcryptCost = bcryptCost;
    this.#nobody = encode({ cost, salt: randomBytes(saltBytes), hash: randomBytes(hashBytes) });
  }

  /**
   * Hashes a password of any strength: scripts that create users for etcd may use short passwords, and `LoginAttempts`
   * limits guessing. Rejects with `password-unfit` if bcrypt is chosen and cannot hash the whole password.
   */
  async hash(password: string): Promise<string> {
    if (this.#bcryptCost !== null) return this.#hashByBcrypt(password, this.#bcryptCost);
    const salt = randomBytes(saltBytes);
    const cost = this.#cost;
    return encode({ cost, salt, hash: await this.#inTurn(async () => derive(password, salt, cost)) });
  }

  /**
   * Whether the password is right. The check takes the same time for a user who does not exist, which prevents user
   * enumeration. Identical concurrent checks are deduplicated, because the clients of an application often start
   * together.
   */
  verify(credentials: Credentials): Promise<boolean> {
    const key = JSON.stringify([credentials.user, credentials.password, credentials.hash]);
    const running = this.#checks.get(key);
    if (running !== undefined) return running;
    if (this.#load?.refuses(credentials.deadlineMs ?? Infinity) === true)
      return Promise.reject(tooManyPasswords());
    const check = this.#verify(credentials).finally(() => this.#checks.delete(key));
    this.#checks.set(key, check);
    return check;
  }

  async #verify({ password, hash, decoyCost = null }: Credentials): Promise<boolean> {
    if (hash !== null && isCheckable(hash)) return this.#matches(password, hash);
    const decoy =
      decoyCost === null
        ? this.#nobody
        : `${bcryptPrefix}${String(decoyCost).padStart(2, '0')}$${'.'.repeat(53)}`;
    await this.#matches(password, decoy);
    return false;
  }

  async #matches(password: string, encoded: string): Promise<boolean> {
    const found = decode(encoded);
    if (found === null) return this.#matchesBcrypt(password, encoded);
    const { cost, salt, hash } = found;
    return timingSafeEqual(await this.#inTurn(async () => derive(password, salt, cost)), hash);
  }

  /** As in Go, only the first 72 bytes count, and the letter in the prefix does not. */
  async #matchesBcrypt(whole: string, encoded: string): Promise<boolean> {
    // A character has at least one byte. Keep one more character, so that a surrogate pair at the limit stays whole.
    const password = whole.slice(0, bcryptPasswordMaxBytes + 1);
    const salt = bcryptPrefix + encoded.slice(bcryptPrefix.length, bcryptSaltEnd);
    const hash = await this.#runBcrypt(password, salt);
    const digestOf = (text: string): Buffer => Buffer.from(text.slice(bcryptSaltEnd));
    // etcd hashes an empty password too, and then lets everybody in (CVE-2020-15115). A password of only NUL bytes has
    // the same hash as the empty password.
    const isEmpty = Buffer.from(password)
      .subarray(0, bcryptPasswordMaxBytes)
      .every((byte) => byte === 0);
    return timingSafeEqual(digestOf(hash), digestOf(encoded)) && !isEmpty;
  }

  async #hashByBcrypt(password: string, cost: number): Promise<string> {
    // bcrypt repeats the password with a zero byte between, so `a\0a` would have the hash of `a`.
    if (Buffer.byteLength(password) > bcryptPasswordMaxBytes || password.includes('\0')) {
      throw new AuthenticationError(
        'password-unfit',
        `this member hashes passwords by bcrypt, which takes at most ${bcryptPasswordMaxBytes} bytes and no zero byte; choose another password`,
      );
    }
    const hash = await this.#runBcrypt(password, cost);
    return bcryptPrefix + hash.slice(bcryptPrefix.length);
  }

  async #runBcrypt(password: string, salt: string | number): Promise<string> {
    const bcrypt = this.#bcrypt;
    assert(bcrypt !== undefined, 'a member with bcrypt hashes can compute bcrypt');
    return this.#inTurn(async () => bcrypt.hash({ password, salt }));
  }

  /**
   * Runs `work` when one of the `runningMax` slots is free. When no work is left, the bcrypt threads end, which also
   * removes the passwords in their memory.
   */
  async #inTurn<Result>(work: () => Promise<Result>): Promise<Result> {
    if (this.#waiting.length >= waitingMax) throw tooManyPasswords();
    const ticket = this.#load?.enter();
    if (this.#running < runningMax) this.#running += 1;
    else await new Promise<void>((resolve) => this.#waiting.push(resolve));
    try {
      return await work();
    } finally {
      if (ticket !== undefined) this.#load?.serve(ticket);
      const next = this.#waiting.shift();
      if (next === undefined) this.#running -= 1;
      else next();
      if (this.#running === 0) await this.#bcrypt?.endIdle();
    }
  }
}

function tooManyPasswords(): AuthenticationError {
  return new AuthenticationError('too-many-passwords', 'too many users log in; try again later', 1000);
}

function derive(password: string, salt: Uint8Array, cost: number): Promise<Buffer> {
  const N = 2 ** cost;
  const settings = { N, r: blockSize, p: 1, maxmem: 256 * 2 ** 20 };
  return new Promise((resolve, reject) => {
    scrypt(password, salt, hashBytes, settings, (error, hash) =>
      error === null ? resolve(hash) : reject(error),
    );
  });
}

type Hash = { readonly cost: number; readonly salt: Uint8Array; readonly hash: Uint8Array };

function encode({ cost, salt, hash }: Hash): string {
  const [saltText, hashText] = [salt, hash].map((bytes) =>
    Buffer.from(bytes).toString('base64').replaceAll('=', ''),
  );
  return `$scrypt$ln=${cost},r=${blockSize},p=1$${saltText}$${hashText}`;
}

/** Returns null if `encoded` is not an scrypt hash. */
function decode(encoded: string): Hash | null {
  const [, cost, salt = '', hash = ''] = scryptHash.exec(encoded) ?? [];
  if (cost === undefined) return null;
  return { cost: Number(cost), salt: Buffer.from(salt, 'base64'), hash: Buffer.from(hash, 'base64') };
}
