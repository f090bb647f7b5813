import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runInNewContext } from 'node:vm';
import { flag, OptionNames } from './option-names.ts';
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

test('any other unknown option is refused, whatever its value and its neighbours are', () => {
  const check = makeCheck();
  const takes = 'It takes ttlSeconds, timeZone, attemptsMax, holder, only, retry.';
  for (const folder of [1, 0, false, '', Number.NaN])
    assert.equal(check({ folder }), `f has no option folder. ${takes}`);
  assert.equal(check({ ttlMs: 1 }), 'f has no option ttlMs. It is for others.');
  assert.equal(check({ ttl: 1, ttlSeconds: 1 }), 'f has no option ttl: did you mean ttlSeconds?');
  assert.equal(check({ retry: false }), 'f: retry must be an object with baseMs, got false');
  assert.equal(check(Object.create({ folder: 1 })), `f has no option folder. ${takes}`);
});

test('a guard that the function lacks is refused even without a value', () => {
  const check = makeCheck();
  assert.match(check({ held: undefined }) ?? '', /^f has no option held/);
  assert.match(check({ ifRevision: null }) ?? '', /^f has no option ifRevision/);
});

test('a flag takes only true and false', () => {
  const names = new OptionNames<{ quick?: unknown }>({ quick: flag });
  for (const quick of [true, false, undefined, null]) assert.equal(names.findProblem('f', { quick }), null);
  assert.equal(names.findProblem('f', { quick: 'false' }), 'f: quick must be true or false, got a string');
});

test('a lenient check warns once of each problem, and of at most 64', async () => {
  const names = new OptionNames<object>({});
  const warnings = await warningsOf(() => {
    for (let index = 0; index < 200; index += 1) names.checkLeniently('close', { [`name${index >> 1}`]: 1 });
  });
  assert.deepEqual([warnings.length, new Set(warnings).size], [64, 64]);
  assert.equal(warnings[0], 'close has no option name0. It takes no options.');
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
