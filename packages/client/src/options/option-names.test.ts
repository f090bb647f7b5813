import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { OptionNames } from './option-names.ts';
import { warningsOf } from '../testing/warnings.ts';

type Options = {
  readonly ttlSeconds?: number;
  readonly timeZone?: string;
  readonly attemptsMax?: number;
  readonly holder?: string;
  readonly only?: 'puts' | 'deletions';
  readonly retry?: { readonly baseMs?: number };
};

function makeCheck(): (options: unknown, surplus?: unknown) => string | null {
  const retry = new OptionNames<NonNullable<Options['retry']>>({ baseMs: true });
  const names = new OptionNames<Options>(
    { ttlSeconds: true, timeZone: true, attemptsMax: true, holder: true, only: ['puts', 'deletions'], retry },
    {
      spellings: { ttlSeconds: ['EX'], lease: ['leaseId'] },
      instead: { lease: 'Use put.' },
      notes: { ttlMs: 'It is for others.', timeZone: 'It is a name.' },
    },
  );
  return (options, surplus) => names.findProblem('f', options as Options, surplus);
}

test('a near miss is refused with the name that was meant', () => {
  const check = makeCheck();
  for (const [meant, written] of Object.entries({
    ttlSeconds: 'ttl TTL ttl_seconds ttlseconds TTL_SECONDS ttlInSeconds ttlMinutes ttlSecnods ex EX',
    attemptsMax: 'maxAttempts max_attempts atemptsMax attemptMax',
    holder: 'Holder hodler holders',
  })) {
    for (const name of written.split(' ')) {
      assert.equal(check({ [name]: 1 }), `f has no option ${name}: did you mean ${meant}?`);
    }
  }
  assert.equal(check({ timezone: 1 }), 'f has no option timezone: did you mean timeZone? It is a name.');
  assert.equal(check({ retry: { base: 1 } }), 'f has no option retry.base: did you mean retry.baseMs?');
  assert.equal(check({ lease_id: 1 }), 'f has no option lease_id. Use put.');
  assert.equal(check({ only: 'put' }), 'f: only must be one of puts, deletions, got "put"');
});

test('any other unknown option gives one warning', async () => {
  const check = makeCheck();
  const warnings = await warningsOf(() => {
    for (const options of [{ folder: 1 }, { ttlMs: 1 }, { ttl: 1, ttlSeconds: 1 }, { retry: false }]) {
      assert.deepEqual([check(options), check(options)], [null, null]);
    }
  });
  const takes = 'It takes ttlSeconds, timeZone, attemptsMax, holder, only, retry.';
  assert.deepEqual(warnings, [
    `f ignores the option folder. ${takes}`,
    'f ignores the option ttlMs. It is for others.',
    `f ignores the option ttl. ${takes}`,
    'f: retry must be an object with baseMs, got false. It is ignored.',
  ]);
  assert.match(check({ ttl: 1 }) ?? '', /did you mean/);
});

test('warnings end after 64 names, and refusals do not', async () => {
  const check = makeCheck();
  const warnings = await warningsOf(() => {
    for (let index = 0; index < 100; index += 1) check({ [`name${index}`]: 1 });
  });
  assert.equal(warnings.length, 64);
  assert.match(warnings.at(-1) ?? '', /Further unknown options are not reported/);
  assert.match(check({ ttl: 1 }) ?? '', /did you mean/);
});

test('what loses nothing passes in silence', async () => {
  const check = makeCheck();
  const instance = new (class {
    readonly holder = 'a';
  })();
  const warnings = await warningsOf(() => {
    for (const options of [undefined, null, false, { ttl: undefined, lease: null, retry: null }, instance]) {
      assert.equal(check(options), null);
    }
    assert.equal(check(runInNewContext('({ holder: "a" })')), null);
    assert.equal(check(Object.create(null)), null);
    assert.deepEqual(
      ['a', 'b'].map((_key, index, keys) => check(index, keys)),
      [null, null],
    );
  });
  assert.deepEqual(warnings, []);
});

test('an argument of another kind, or one too many, is refused without its content', () => {
  const check = makeCheck();
  assert.match(check(60) ?? '', /^the options of f must be an object with ttlSeconds, .*, got a number$/);
  assert.match(check('secret', 60) ?? '', /got a string$/);
  assert.match(check([]) ?? '', /got an Array$/);
  assert.match(check(AbortSignal.abort()) ?? '', /got an AbortSignal$/);
  assert.match(check(() => 1) ?? '', /^f would never call the function/);
  assert.match(check({}, () => 1) ?? '', /^f would never call the function/);
  assert.equal(check(undefined, {}), 'f got one argument too many: an object');
  assert.equal(check({ retry: 3 }), 'f: retry must be an object with baseMs, got a number');
});
