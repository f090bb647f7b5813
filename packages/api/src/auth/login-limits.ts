import type { Clock } from '@quorate/replica';
import { FailureLimit } from './failure-limit.ts';
import { RecentEntries } from '../recent-entries.ts';

/** The keys under which an attempt to log in is counted. */
export type LoginKeys = {
  readonly user: string;
  readonly network: string;
  /** The pair of network and user. */
  readonly origin: string;
  /**
   * Splits an origin's connections in two: those over which the user has logged in with the current password, and the
   * rest.
   */
  readonly group: string;
};

/** The `group` of an attempt. `hasLoggedIn` says whether the user has logged in over the attempt's connection. */
export function groupOf(origin: string, hasLoggedIn: boolean): string {
  return hasLoggedIn ? `${origin} logged in` : origin;
}

/** The number of origins that are remembered. */
const originsMax = 20_000;

/**
 * Rate-limits password guesses, without locking out users who know their password. There are three limits, after which
 * attempts have to wait: per user and network, per network, and per user.
 *
 * Only the first limit applies on a network from which the user has logged in before. So an attacker who guesses at the
 * password of `root` does not lock out the real `root`, and an application with a wrong password does not block other
 * applications on its host. In the worst case, attackers guess from many networks, and a user who comes from a new
 * network competes with them.
 */
export class LoginLimits {
  readonly #clock: Clock;
  readonly #byGroup = new FailureLimit({ free: 10, intervalMs: 10_000 });
  readonly #byNetwork = new FailureLimit({ free: 50, intervalMs: 2_000 });
  readonly #byUser = new FailureLimit({ free: 100, intervalMs: 1_000 });
  /** The origins of earlier logins. */
  readonly #familiar = new RecentEntries<true>(originsMax);
  /** The origins of earlier wrong passwords. They have a separate cache, so that they cannot evict familiar origins. */
  readonly #failed = new RecentEntries<true>(originsMax);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** How long an attempt must wait, at most a minute. */
  waitMs(keys: LoginKeys): number {
    const nowMs = this.#clock.monotonicMs();
    const waitMs = this.#byGroup.waitMs(keys.group, nowMs);
    if (this.isFamiliar(keys)) return waitMs;
    return Math.max(
      waitMs,
      this.#byNetwork.waitMs(keys.network, nowMs),
      this.#byUser.waitMs(keys.user, nowMs),
    );
  }

  /** Whether the user has logged in from this network before. */
  isFamiliar({ origin }: LoginKeys): boolean {
    return this.#familiar.get(origin) !== undefined;
  }

  /** Whether a password from this origin has been found right or wrong before. */
  hasVerdicts(keys: LoginKeys): boolean {
    return this.isFamiliar(keys) || this.#failed.get(keys.origin) !== undefined;
  }

  /** Counts a new password before it is checked, so that guesses which are sent together are limited too. */
  addGuess({ group }: LoginKeys): void {
    this.#byGroup.addFailure(group, this.#clock.monotonicMs());
  }

  removeGuess({ group }: LoginKeys): void {
    this.#byGroup.removeFailure(group, this.#clock.monotonicMs());
  }

  /**
   * Counts a guess that was wrong. The limits per network and per user count it only now, because many users may log in
   * together from one network, and one user from many networks. `isNewForUser` is false if the same password has failed
   * from another network.
   */
  addFailure(keys: LoginKeys, isNewForUser: boolean): void {
    if (this.isFamiliar(keys)) return;
    const nowMs = this.#clock.monotonicMs();
    this.#failed.set(keys.origin, true);
    this.#byNetwork.addFailure(keys.network, nowMs);
    if (isNewForUser) this.#byUser.addFailure(keys.user, nowMs);
  }

  /** Called when a check has found a password right. Resets the count of guesses for the origin. */
  addSuccess({ origin }: LoginKeys): void {
    this.#byGroup.forget(groupOf(origin, false));
    this.#byGroup.forget(groupOf(origin, true));
    this.#familiar.set(origin, true);
  }
}
