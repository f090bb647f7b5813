import assert from 'node:assert/strict';
import { beforeEach, describe, test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import type { Connection } from '../calls/fair-pool.ts';
import { AuthenticationError } from '../errors/authentication-error.ts';
import { type LoginAttempt, LoginAttempts } from './login-attempts.ts';

/** Without a connection, each attempt comes over a new one. */
type Client = { readonly user: string; readonly address: string; readonly connection?: Connection };
type Outcome = 'right' | 'wrong' | 'wait' | 'busy';

const home: Client = { user: 'root', address: '10.0.0.1' };
const attacker: Client = { user: 'root', address: '192.0.2.1' };
const hourMs = 3_600_000;

let clock: ManualClock;
let attempts: LoginAttempts;
/** The password of each user, which also serves as its hash. */
let passwords: Map<string, string>;
let checks: number;
let guesses: number;
let isQueueFull: boolean;
/** What the last refusal said. */
let refusal: AuthenticationError;

function reset(): void {
  clock = new ManualClock();
  attempts = new LoginAttempts(clock);
  passwords = new Map([
    ['root', 'secret'],
    ['another', 'secret'],
  ]);
  checks = 0;
  guesses = 0;
  isQueueFull = false;
}

function attemptOf(
  { user, address, connection = { remoteAddress: address } }: Client,
  password: string,
): LoginAttempt {
  return { user, password, hash: passwords.get(user) ?? null, connection };
}

async function verify(attempt: LoginAttempt): Promise<boolean> {
  return attempts.verify(attempt, async () => {
    if (isQueueFull) throw new AuthenticationError('too-many-passwords', 'the queue is full');
    checks += 1;
    return attempt.password === attempt.hash;
  });
}

async function outcomeOf(login: Promise<boolean>): Promise<Outcome> {
  try {
    return (await login) ? 'right' : 'wrong';
  } catch (error) {
    assert(error instanceof AuthenticationError);
    refusal = error;
    return error.code === 'too-many-attempts' ? 'wait' : 'busy';
  }
}

async function authenticate(client: Client, password: string): Promise<Outcome> {
  return outcomeOf(verify(attemptOf(client, password)));
}

/** As in basic authentication. `reach` stands for the way of the call to its handler. */
async function request(
  client: Client,
  password: string,
  reach = async (): Promise<void> => {},
): Promise<Outcome> {
  const attempt = attemptOf(client, password);
  const logIn = async (): Promise<boolean> => {
    await reach();
    if (await verify(attempt)) return true;
    throw new WrongPassword();
  };
  return outcomeOf(
    attempts.skipIfKnown(attempt, true, logIn).catch((error: unknown) => {
      if (error instanceof WrongPassword) return false;
      throw error;
    }),
  );
}

class WrongPassword extends Error {}

const connected = (client: Client): Client => ({ ...client, connection: { remoteAddress: client.address } });
const newGuess = (): string => `guess ${guesses++}`;
const count = (outcomes: readonly Outcome[], outcome: Outcome): number =>
  outcomes.filter((one) => one === outcome).length;
const together = async (times: number, send: (time: number) => Promise<Outcome>): Promise<Outcome[]> =>
  Promise.all(Array.from({ length: times }, async (_, time) => send(time)));

for (const [way, logIn] of [
  ['a call', authenticate],
  ['a password with every request', request],
] as const) {
  describe(`logins by ${way}`, () => {
    beforeEach(reset);

    const guess = async (client: Client, times: number): Promise<Outcome[]> => {
      const outcomes: Outcome[] = [];
      for (let time = 0; time < times; time += 1) outcomes.push(await logIn(client, newGuess()));
      return outcomes;
    };

    /** How many guesses an attacker gets through in this time. */
    const guessesIn = async (durationMs: number, next: (guess: number) => Client): Promise<number> => {
      const endMs = clock.monotonicMs() + durationMs;
      let answered = 0;
      while (clock.monotonicMs() < endMs) {
        if ((await logIn(next(answered), newGuess())) === 'wrong') answered += 1;
        else await clock.advance(refusal.retryAfterMs ?? assert.fail('the refusal says how long to wait'));
        assert(answered < 5_000, 'there is a limit');
      }
      return answered;
    };

    test('some guesses are free, then each has to wait until the time that the refusal says', async () => {
      assert.equal(count(await guess(attacker, 11), 'wrong'), 10);
      assert.equal(refusal.message, 'too many logins have failed; try again in 10 s');
      assert.equal(refusal.retryAfterMs, 10_000);
      await clock.advance(9_999);
      assert.deepEqual(await guess(attacker, 1), ['wait']);
      await clock.advance(1);
      assert.deepEqual(await guess(attacker, 2), ['wrong', 'wait']);
    });

    test('who guesses for a user does not keep the user out elsewhere', async () => {
      await logIn(home, 'secret');
      for (let host = 0; host < 200; host += 1) await guess({ user: 'root', address: `192.0.2.${host}` }, 10);
      assert.equal(await logIn(home, 'secret'), 'right');
      assert.equal(
        await logIn({ ...home, address: '198.51.100.1' }, 'secret'),
        'wait',
        'unauthenticated callers share a limit',
      );
    });

    test('one attacker alone does not even disturb a user who comes from a new address', async () => {
      await guessesIn(600_000, () => attacker);
      assert.equal(await logIn(home, 'secret'), 'right');
    });

    test('who guesses for many names does not stop the users who have logged in from that host', async () => {
      await logIn(home, 'secret');
      await together(1000, async (time) => logIn({ ...home, user: `user ${time}` }, 'guess'));
      assert.equal(await logIn(home, 'secret'), 'right');
      assert.equal(await logIn({ ...home, user: 'another' }, 'secret'), 'wait');
      assert.equal(refusal.retryAfterMs, 60_000, 'nobody waits longer than a minute');
    });

    test('who guesses where the user has logged in before disturbs nobody else', async () => {
      await logIn(home, 'secret');
      assert.equal(await guessesIn(100_000, () => home), 19);
      assert.equal(await logIn({ ...home, user: 'another' }, 'secret'), 'right');
      assert.equal(await logIn({ ...home, address: '10.0.0.2' }, 'secret'), 'right');
    });

    test('the first login with a password makes up for guesses, and later ones do not', async () => {
      await guess(home, 9);
      const outcomes: Outcome[] = [];
      for (let time = 0; time < 50; time += 1) {
        await logIn(home, 'secret');
        outcomes.push(...(await guess(home, 1)));
      }
      assert.equal(count(outcomes, 'wrong'), 10);
    });

    test('an attacker gets few guesses in an hour, for one user, for many, and with many addresses', async () => {
      assert((await guessesIn(hourMs, () => attacker)) <= 400);
      assert(
        (await guessesIn(hourMs, (guess) => ({ user: `user ${guess}`, address: '192.0.2.2' }))) <= 2_000,
      );
      const subscriber = (guess: number) => `2001:db8:1:2::${guess.toString(16)}`;
      assert((await guessesIn(hourMs, (guess) => ({ user: 'bob', address: subscriber(guess) }))) <= 400);
      const botnet = (guess: number) => `2001:db8:1:${(guess % 60_000).toString(16)}::1`;
      assert((await guessesIn(hourMs, (guess) => ({ user: 'eve', address: botnet(guess) }))) <= 4_000);
    });

    test('instances with old passwords cost one check each, and do not stop those with the new one', async () => {
      for (let round = 0; round < 100; round += 1) {
        for (let old = 0; old < 9; old += 1) assert.equal(await logIn(home, `old ${old}`), 'wrong');
        assert.equal(await logIn(home, 'secret'), 'right');
      }
      assert.equal(checks, 10);
    });

    test('a password that is sent many times at once is one guess', async () => {
      assert.equal(count(await together(500, async () => logIn(home, 'old')), 'wrong'), 500);
      assert.equal(count(await together(100, async () => logIn(home, 'secret')), 'right'), 100);
      assert.equal(await logIn({ ...home, user: 'another' }, 'secret'), 'right');
    });

    test('an old password on many hosts does not keep the user out of a new one', async () => {
      for (let host = 0; host < 250; host += 1) await logIn({ ...home, address: `10.0.1.${host}` }, 'old');
      assert.equal(await logIn(home, 'secret'), 'right');
    });

    test('many users log in together from one host', async () => {
      for (let user = 0; user < 200; user += 1) passwords.set(`user ${user}`, 'secret');
      const outcomes = await together(200, async (user) =>
        logIn({ ...home, user: `user ${user}` }, 'secret'),
      );
      assert.equal(count(outcomes, 'right'), 200);
    });

    test('a verdict ends when the password changes, and no number of changes locks anybody out', async () => {
      const versions = Array.from({ length: 30 }, (_, version) => `version ${version}`);
      const client = connected(home);
      for (const [index, current] of [...versions, 'version 0'].entries()) {
        passwords.set('root', current);
        // One instance has the next password already.
        for (const password of versions.slice(0, index + 2))
          assert.equal(await logIn(client, password), password === current ? 'right' : 'wrong');
      }
      passwords.delete('root');
      assert.equal(await logIn(client, 'version 0'), 'wrong');
    });

    test('an unknown name gets the same answers and checks as a user', async () => {
      const observe = async (client: Client): Promise<unknown> => {
        checks = 0;
        const repeated = [await logIn(client, 'old'), await logIn(client, 'old')];
        return [repeated, await together(30, async () => logIn(client, newGuess())), checks];
      };
      await logIn(home, 'secret');
      const unknown = await observe({ ...home, user: 'nobody' });
      assert.deepEqual(await observe(home), unknown);
      assert.deepEqual(await observe({ ...home, user: 'another' }), unknown);
      assert.equal(checks, 10);
    });

    test('who must wait learns nothing about the passwords that are remembered', async () => {
      await logIn(home, 'secret');
      await logIn(home, 'old');
      await guess(home, 9);
      for (const password of ['secret', 'old', 'other']) assert.equal(await logIn(home, password), 'wait');
    });

    test('a guess counts although the queue of checks refuses it, and a retry does not', async () => {
      await logIn(home, 'secret');
      isQueueFull = true;
      for (let time = 0; time < 50; time += 1) assert.equal(await logIn(home, 'retried'), 'busy');
      assert.equal(await logIn(home, 'secret'), 'right');
      assert.equal(count(await guess(home, 50), 'busy'), 9);
      assert.equal(await logIn(home, 'secret'), 'wait');
    });

    test('a connection that has logged in goes on while somebody at its address guesses', async () => {
      const client = connected(home);
      await logIn(client, 'secret');
      assert.equal(count(await guess(connected(home), 50), 'wrong'), 10);
      assert.equal(await logIn(client, 'secret'), 'right');
      assert.equal(await logIn(home, 'secret'), 'wait');
    });

    test('guesses over the connections of a proxy are limited, however many have logged in', async () => {
      const pool = Array.from({ length: 50 }, () => connected(home));
      for (const client of pool) await logIn(client, 'secret');
      for (const client of pool) await guess(client, 1);
      assert.equal(checks, 1 + 10);
      for (const client of pool) assert.equal(await logIn(client, 'secret'), 'wait');
    });

    test('who knew an earlier password cannot stop the connections that have the current one', async () => {
      const [former, client] = [connected(home), connected(home)];
      await logIn(former, 'secret');
      passwords.set('root', 'new');
      await logIn(client, 'new');
      await guess(former, 50);
      assert.equal(await logIn(client, 'new'), 'right');
    });
  });
}

describe('the memory of passwords', () => {
  beforeEach(reset);

  const refuse = async (): Promise<void> => {
    throw new AuthenticationError('too-many-passwords', 'the call did not reach its handler');
  };

  test('a known password needs no login, also while an old one is on its way', async () => {
    await request(home, 'secret');
    await request(home, 'old');
    const { promise, resolve } = Promise.withResolvers<void>();
    const stale = request(home, 'old', async () => promise);
    assert.equal(await request(home, 'secret', refuse), 'right');
    resolve();
    assert.equal(await stale, 'wrong');
  });

  test('a password is not taken without a login until one was completed with it', async () => {
    await authenticate(home, 'secret');
    assert.equal(await request(home, 'secret', refuse), 'busy');
  });

  test('guesses count although their logins are refused on the way', async () => {
    await request(home, 'secret');
    for (let time = 0; time < 10; time += 1) await request(home, newGuess(), refuse);
    assert.equal(await request(home, 'secret'), 'wait');
  });

  test('guesses whose logins are delayed are not compared with the known password meanwhile', async () => {
    await request(home, 'secret');
    const { promise, resolve } = Promise.withResolvers<void>();
    const outcomes = together(100, async (time) =>
      request(home, time === 99 ? 'secret' : newGuess(), async () => promise),
    );
    resolve();
    assert.equal(count(await outcomes, 'right'), 0);
  });

  test('made-up names that are never checked do not make the member forget a guesser', async () => {
    for (let time = 0; time < 10; time += 1) await authenticate(attacker, newGuess());
    isQueueFull = true;
    for (let name = 0; name < 21_000; name += 1)
      await authenticate({ ...attacker, user: `${name}` }, 'guess');
    assert.equal(await authenticate(attacker, newGuess()), 'wait');
  });
});
