import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { AuthenticationError } from '../errors/authentication-error.ts';
import { type LoginAttempt, LoginAttempts } from './login-attempts.ts';

const home = { user: 'root', address: '10.0.0.1' };
const attacker = { user: 'root', address: '192.0.2.1' };

describe('attempts to log in', () => {
  let clock: ManualClock;
  let attempts: LoginAttempts;

  beforeEach(() => {
    clock = new ManualClock();
    attempts = new LoginAttempts(clock);
  });

  /** How long the attempt has to wait, in milliseconds. */
  const waitOf = (attempt: LoginAttempt): number => {
    try {
      attempts.check(attempt);
      return 0;
    } catch (error) {
      assert(error instanceof AuthenticationError && error.code === 'too-many-attempts');
      assert(error.retryAfterMs !== null && error.retryAfterMs > 0);
      return error.retryAfterMs;
    }
  };

  const fail = (attempt: LoginAttempt, times: number): void => {
    for (let time = 0; time < times; time += 1) attempts.addFailure(attempt);
  };

  /** How many attempts an attacker gets through in this time. */
  const guessesIn = async (durationMs: number, next: (guess: number) => LoginAttempt): Promise<number> => {
    const endMs = clock.monotonicMs() + durationMs;
    let guesses = 0;
    while (clock.monotonicMs() < endMs) {
      const attempt = next(guesses);
      const waitMs = waitOf(attempt);
      if (waitMs > 0) {
        await clock.advance(waitMs);
      } else {
        attempts.addFailure(attempt);
        guesses += 1;
        assert(guesses < 5_000, 'there is a limit');
      }
    }
    return guesses;
  };

  test('some failures are free, then each has to wait until the time that the refusal says', async () => {
    fail(attacker, 9);
    assert.equal(waitOf(attacker), 0);
    fail(attacker, 1);
    const waitMs = waitOf(attacker);
    assert.throws(() => attempts.check(attacker), {
      message: /too many logins have failed; try again in 10 s/,
    });
    await clock.advance(waitMs - 1);
    assert.notEqual(waitOf(attacker), 0);
    await clock.advance(1);
    assert.equal(waitOf(attacker), 0);
    fail(attacker, 1);
    assert.notEqual(waitOf(attacker), 0);
  });

  test('who guesses for a user does not keep the user out elsewhere', async () => {
    attempts.addSuccess(home);
    const strangers = Array.from({ length: 200 }, (_, index) => `192.0.2.${index}`);
    for (const address of strangers) fail({ user: 'root', address }, 10);
    assert.equal(waitOf(home), 0);
    assert.notEqual(waitOf({ user: 'root', address: '198.51.100.1' }), 0, 'strangers share a limit');
  });

  test('one attacker alone does not even disturb a user who comes from a new place', async () => {
    await guessesIn(600_000, () => attacker);
    assert.equal(waitOf(home), 0);
  });

  test('an application with a wrong password does not stop the others on its host', () => {
    attempts.addSuccess(home);
    fail({ ...home, user: 'broken' }, 1000);
    assert.equal(waitOf(home), 0);
    assert.notEqual(waitOf({ ...home, user: 'another' }), 0);
  });

  test('who fails where they have logged in before disturbs nobody else', () => {
    attempts.addSuccess(home);
    fail(home, 1000);
    assert.notEqual(waitOf(home), 0);
    assert.equal(waitOf({ ...home, user: 'another' }), 0);
    assert.equal(waitOf({ ...home, address: '10.0.0.2' }), 0);
  });

  test('a login that succeeds makes up for failures', () => {
    fail(home, 9);
    attempts.addSuccess(home);
    fail(home, 9);
    assert.equal(waitOf(home), 0);
  });

  test('an attacker gets few guesses in an hour, for one user, for many, and with many addresses', async () => {
    const hourMs = 3_600_000;
    assert((await guessesIn(hourMs, () => attacker)) <= 400);
    assert((await guessesIn(hourMs, (guess) => ({ user: `user ${guess}`, address: '192.0.2.2' }))) <= 2_000);
    const subscriber = (guess: number) => `2001:db8:1:2::${guess.toString(16)}`;
    assert((await guessesIn(hourMs, (guess) => ({ user: 'bob', address: subscriber(guess) }))) <= 400);
    const botnet = (guess: number) => `2001:db8:1:${(guess % 60_000).toString(16)}::1`;
    assert((await guessesIn(hourMs, (guess) => ({ user: 'eve', address: botnet(guess) }))) <= 4_000);
  });

  test('nobody waits longer than a minute, however often attempts failed at the same time', () => {
    fail(attacker, 10_000);
    assert.equal(waitOf(attacker), 60_000);
  });
});
