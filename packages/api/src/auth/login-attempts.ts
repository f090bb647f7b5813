import type { Clock } from '@quorate/replica';
import { AuthenticationError } from '../errors/authentication-error.ts';
import { clientNetwork } from './client-network.ts';
import { FailureLimit } from './failure-limit.ts';
import { RecentEntries } from './recent-entries.ts';

/** Who wants to log in, and from where. There is no address on a Unix socket. */
export type LoginAttempt = { readonly user: string; readonly address: string | undefined };

/** The number of origins that are remembered. An origin is a user in a network. */
const familiarMax = 20_000;

/** A longer name counts as its beginning: it is untrusted input, and it is kept. */
const nameMaxLength = 128;

/**
 * Keeps attackers from guessing passwords, without locking out those who know them. After some failures, the next
 * attempts have to wait: those for one user from one network, all from one network, and all for one user.
 *
 * Only the first limit holds where the user has logged in before. So an attacker who guesses the password of `root` does
 * not keep the real one out, and one application with a wrong password does not stop the others on its host. In the
 * worst case, attackers guess from many networks, and a user who comes from a new network competes with them.
 */
export class LoginAttempts {
  readonly #clock: Clock;
  readonly #byOrigin = new FailureLimit({ free: 10, intervalMs: 10_000 });
  readonly #byNetwork = new FailureLimit({ free: 50, intervalMs: 2_000 });
  readonly #byUser = new FailureLimit({ free: 100, intervalMs: 1_000 });
  /** The origins of earlier logins. */
  readonly #familiar = new RecentEntries<true>(familiarMax);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /**
   * Called before the password is checked. Throws an `AuthenticationError`, `too-many-attempts`, if the attempt must
   * wait. The wait is never longer than a minute.
   */
  check(attempt: LoginAttempt): void {
    const { user, network, origin } = keysOf(attempt);
    const nowMs = this.#clock.monotonicMs();
    let waitMs = this.#byOrigin.waitMs(origin, nowMs);
    if (this.#familiar.get(origin) === undefined) {
      waitMs = Math.max(waitMs, this.#byNetwork.waitMs(network, nowMs), this.#byUser.waitMs(user, nowMs));
    }
    if (waitMs === 0) return;
    const seconds = Math.ceil(waitMs / 1000);
    throw new AuthenticationError(
      'too-many-attempts',
      `too many logins have failed; try again in ${seconds} s`,
      seconds * 1000,
    );
  }

  /** Called when the password was wrong, or when there is no such user. */
  addFailure(attempt: LoginAttempt): void {
    const { user, network, origin } = keysOf(attempt);
    const nowMs = this.#clock.monotonicMs();
    this.#byOrigin.addFailure(origin, nowMs);
    if (this.#familiar.get(origin) !== undefined) return;
    this.#byNetwork.addFailure(network, nowMs);
    this.#byUser.addFailure(user, nowMs);
  }

  addSuccess(attempt: LoginAttempt): void {
    const { origin } = keysOf(attempt);
    this.#byOrigin.forget(origin);
    this.#familiar.set(origin, true);
  }
}

function keysOf({ user: name, address }: LoginAttempt) {
  const user = name.slice(0, nameMaxLength);
  const network = clientNetwork(address);
  return { user, network, origin: `${network} ${user}` };
}
