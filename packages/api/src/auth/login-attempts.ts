import { hash as hashOf, randomUUID } from 'node:crypto';
import type { Clock } from '@quorate/replica';
import type { Connection } from '../calls/fair-pool.ts';
import { AuthenticationError } from '../errors/authentication-error.ts';
import type { Member } from '../member.ts';
import { clientNetwork } from './client-network.ts';
import { groupOf, type LoginKeys, LoginLimits } from './login-limits.ts';
import { RecentEntries } from '../recent-entries.ts';

/** Who wants to log in, with which password, and from where. */
export type LoginAttempt = {
  readonly user: string;
  readonly password: string;
  /** The hash that this member has for the user. Null if there is no such user, or if the user has no password. */
  readonly hash: string | null;
  readonly connection: Connection;
};

/** Creates an attempt against the user's current password hash, as far as this member knows it. */
export function attemptAt(
  { store }: Pick<Member, 'store'>,
  { user, password }: Pick<LoginAttempt, 'user' | 'password'>,
  connection: Connection,
): LoginAttempt {
  // A user without a password has an empty hash.
  return { user, password, hash: store.auth.users.get(user)?.passwordHash || null, connection };
}

/** `id` is a digest of the network, the user and the password. */
type Keys = LoginKeys & { readonly id: string };

/**
 * The cached result of a password check. It holds only for the hash that the password was checked against, so a change
 * of users need not invalidate it.
 */
type Verdict = { readonly hash: string | null };

/** The maximum number of entries in each password cache. */
const passwordsMax = 20_000;

/** The maximum number of users that are remembered for one connection. A proxy's connection carries several. */
const connectionUsersMax = 64;

/**
 * Verifies passwords for every way to log in. It caches the results of checks, so a password that is sent again, right
 * or wrong, costs no check and does not count as a guess. Two rules keep attackers from testing passwords against the
 * cache:
 *
 * 1. An attempt that is rate-limited is refused before its password is looked up.
 * 2. A cache miss counts as a guess, even if the password is never checked.
 *
 * Under the first rule, an attacker could block all clients at the same address. So the connections over which the user
 * has logged in have a separate limit. They are not exempt, because a proxy may send anybody's requests over them.
 *
 * Names and passwords are kept only as digests with a random salt. No decision depends on the salt, so simulations are
 * repeatable.
 */
export class LoginAttempts {
  readonly #limits: LoginLimits;
  readonly #salt = randomUUID();
  /** `hasShortcut` is true once a login through `skipIfKnown` has been completed. */
  readonly #right = new RecentEntries<Verdict & { hasShortcut: boolean }>(passwordsMax);
  readonly #wrong = new RecentEntries<Verdict>(passwordsMax);
  /** Passwords that were counted as a guess and have no verdict, because their check is running or was refused. */
  readonly #unchecked = new RecentEntries<true>(passwordsMax);
  /** The wrong passwords of each user, regardless of the network that they came from. */
  readonly #wrongAnywhere = new RecentEntries<true>(passwordsMax);
  /** The users who have logged in over a connection, each with its hash at that time. */
  readonly #loggedIn = new WeakMap<Connection, RecentEntries<string | null>>();
  /** The groups in which `skipIfKnown` had a cache miss that may not be counted yet. Each has a running call. */
  readonly #owing = new Set<string>();

  constructor(clock: Clock) {
    this.#limits = new LoginLimits(clock);
  }

  /**
   * Whether the password is right. Calls `check` unless the result is cached, and rejects if `check` rejects. Rejects
   * with an `AuthenticationError`, `too-many-attempts`, if the attempt must wait. The wait is never longer than a
   * minute.
   */
  async verify(attempt: LoginAttempt, check: () => Promise<boolean>): Promise<boolean> {
    const keys = this.#keysOf(attempt);
    const waitMs = this.#limits.waitMs(keys);
    if (waitMs > 0) throw tooManyAttempts(waitMs);
    const hasVerdicts = this.#limits.hasVerdicts(keys);
    if (this.#wrong.get(keys.id)?.hash === attempt.hash) return false;
    if (this.#right.get(keys.id)?.hash !== attempt.hash) {
      const isGuess = this.#countIfNew(keys);
      const isRight = await check().catch((error: unknown) => {
        // The cache has no verdict for this origin, so the miss revealed nothing. If it counted, made-up names would
        // evict the counts of real names.
        if (isGuess && !hasVerdicts) this.#uncount(keys);
        throw error;
      });
      this.#unchecked.delete(keys.id);
      if (!isRight) {
        this.#addWrong(keys, attempt);
        return false;
      }
      this.#addRight(keys, attempt);
    }
    this.#addLogin(keys, attempt);
    return true;
  }

  /**
   * For a protocol that sends the password with every request. Resolves to `known` if `logIn` has succeeded with this
   * password before, and otherwise to the result of `logIn`, which must call `verify`.
   */
  async skipIfKnown<Result>(
    attempt: LoginAttempt,
    known: Result,
    logIn: () => Promise<Result>,
  ): Promise<Result> {
    const keys = this.#keysOf(attempt);
    const { id, group } = keys;
    const mayLookUp =
      this.#limits.isFamiliar(keys) && this.#limits.waitMs(keys) === 0 && !this.#owing.has(group);
    const right = mayLookUp ? this.#right.get(id) : undefined;
    if (right?.hash === attempt.hash && right.hasShortcut) {
      this.#addLogin(keys, attempt);
      return known;
    }
    // The login may be delayed or refused before `verify` counts the miss. Until the login ends, the group has no
    // shortcut.
    const owes = mayLookUp && !this.#isCounted(id);
    if (owes) this.#owing.add(group);
    try {
      const result = await logIn();
      const verdict = this.#right.get(id);
      if (verdict !== undefined) verdict.hasShortcut = true;
      return result;
    } finally {
      if (owes) {
        this.#countIfNew(keys);
        this.#owing.delete(group);
      }
    }
  }

  /** A password stays counted when the user's password is changed, so that the change locks nobody out. */
  #isCounted(id: string): boolean {
    return this.#hasVerdict(id) || this.#unchecked.get(id) !== undefined;
  }

  #hasVerdict(id: string): boolean {
    return this.#right.get(id) !== undefined || this.#wrong.get(id) !== undefined;
  }

  #countIfNew(keys: Keys): boolean {
    if (this.#isCounted(keys.id)) return false;
    this.#unchecked.set(keys.id, true);
    this.#limits.addGuess(keys);
    return true;
  }

  #uncount(keys: Keys): void {
    this.#unchecked.delete(keys.id);
    this.#limits.removeGuess(keys);
  }

  #addWrong(keys: Keys, { password, hash }: LoginAttempt): void {
    if (!this.#hasVerdict(keys.id)) {
      const idAnywhere = this.#digest(keys.user, password);
      this.#limits.addFailure(keys, this.#wrongAnywhere.get(idAnywhere) === undefined);
      this.#wrongAnywhere.set(idAnywhere, true);
    }
    this.#wrong.set(keys.id, { hash });
  }

  /**
   * Only the first success resets the count of guesses. Otherwise a client that logs in often would lift an attacker's
   * limit.
   */
  #addRight(keys: Keys, { hash }: LoginAttempt): void {
    if (this.#right.get(keys.id)?.hash === hash) return;
    this.#right.set(keys.id, { hash, hasShortcut: false });
    this.#limits.addSuccess(keys);
  }

  #addLogin({ user }: Keys, { connection, hash }: LoginAttempt): void {
    const users = this.#loggedIn.get(connection) ?? new RecentEntries<string | null>(connectionUsersMax);
    users.set(user, hash);
    this.#loggedIn.set(connection, users);
  }

  #keysOf({ user: name, password, hash, connection }: LoginAttempt): Keys {
    const user = this.#digest('user', name);
    const network = clientNetwork(connection.remoteAddress);
    const origin = `${network} ${user}`;
    const hasLoggedIn = this.#loggedIn.get(connection)?.get(user) === hash;
    const group = groupOf(origin, hasLoggedIn);
    return { user, network, origin, group, id: this.#digest(origin, password) };
  }

  /** `text` is untrusted input of any length. `scope` has no line break. */
  #digest(scope: string, text: string): string {
    return hashOf('sha256', `${this.#salt}${scope}\n${text}`, 'base64');
  }
}

function tooManyAttempts(waitMs: number): AuthenticationError {
  const seconds = Math.ceil(waitMs / 1000);
  const message = `too many logins have failed; try again in ${seconds} s`;
  return new AuthenticationError('too-many-attempts', message, seconds * 1000);
}
