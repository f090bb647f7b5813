import assert from 'node:assert/strict';
import { randomBytes, scrypt, timingSafeEqual } from 'node:crypto';
import { AuthenticationError } from '../errors/authentication-error.ts';

/**
 * The default cost of a hash: the binary logarithm of scrypt's N. A check takes about a tenth of a second of one
 * processor, and 32 MiB of memory. Hashes say their cost, so that a later version can raise it.
 */
const defaultCost = 15;
const blockSize = 8;
const saltBytes = 16;
const hashBytes = 32;

/** Node runs scrypt in the same few threads that write files. Most of them stay free for the disk. */
const runningMax = 2;

/** The last in the queue waits for about three seconds, which is less than clients have patience. */
const waitingMax = 64;

/** What a login is checked by. */
export type Credentials = {
  readonly user: string;
  readonly password: string;
  /** The hash of the user's password. Null if there is no such user, or if the user has none. */
  readonly hash: string | null;
};

/**
 * Hashes passwords with scrypt, outside of the event loop. A hash is a text in the usual form,
 * `$scrypt$ln=15,r=8,p=1$SALT$HASH`. Rejects with an `AuthenticationError`, `too-many-passwords`, if too many wait.
 */
export class PasswordHashes {
  readonly #cost: number;
  /** What the password of a user who does not exist is compared with. */
  readonly #nobody: string;
  #running = 0;
  readonly #waiting: (() => void)[] = [];
  readonly #checks = new Map<string, Promise<boolean>>();

  /** A test may lower the cost. */
  constructor(cost = defaultCost) {
    this.#cost = cost;
    this.#nobody = encode({ cost, salt: randomBytes(saltBytes), hash: randomBytes(hashBytes) });
  }

  /**
   * Hashes any password: scripts that create users for etcd may use short ones, and `LoginAttempts` keeps
   * attackers from trying many.
   */
  async hash(password: string): Promise<string> {
    const salt = randomBytes(saltBytes);
    const cost = this.#cost;
    return encode({ cost, salt, hash: await this.#derive(password, salt, cost) });
  }

  /**
   * Whether the password is right. It takes the same time for a user who does not exist, so that nobody finds out names.
   * Equal checks at the same time are one, because the clients of an application often start together.
   */
  verify(credentials: Credentials): Promise<boolean> {
    const key = JSON.stringify([credentials.user, credentials.password, credentials.hash]);
    const running = this.#checks.get(key);
    if (running !== undefined) return running;
    const check = this.#verify(credentials).finally(() => this.#checks.delete(key));
    this.#checks.set(key, check);
    return check;
  }

  async #verify({ password, hash: encoded }: Credentials): Promise<boolean> {
    const { cost, salt, hash } = decode(encoded ?? this.#nobody);
    const isEqual = timingSafeEqual(await this.#derive(password, salt, cost), hash);
    return isEqual && encoded !== null;
  }

  /** Waits for its turn, and hands it on. */
  async #derive(password: string, salt: Uint8Array, cost: number): Promise<Buffer> {
    if (this.#running < runningMax) {
      this.#running += 1;
    } else if (this.#waiting.length < waitingMax) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    } else {
      throw new AuthenticationError('too-many-passwords', 'too many users log in; try again later', 1000);
    }
    try {
      return await derive(password, salt, cost);
    } finally {
      const next = this.#waiting.shift();
      if (next === undefined) this.#running -= 1;
      else next();
    }
  }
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

function decode(encoded: string): Hash {
  const [, cost, salt = '', hash = ''] = /^\$scrypt\$ln=(\d+),r=8,p=1\$([^$]+)\$([^$]+)$/.exec(encoded) ?? [];
  assert(cost !== undefined, 'the hash of a password was made by PasswordHashes');
  return { cost: Number(cost), salt: Buffer.from(salt, 'base64'), hash: Buffer.from(hash, 'base64') };
}
