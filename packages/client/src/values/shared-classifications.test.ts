import assert from 'node:assert/strict';
import { randomUUID } from 'node:crypto';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { JsonCodec, type StandardSchema } from './schema.ts';

type Fields = Record<string, unknown>;

/** A schema that fills in defaults at once, and then awaits a lookup. It counts its runs. */
function schemaWith(
  defaults: (given: Fields) => Fields,
  lookUp: (value: Fields) => Promise<unknown> = () => setImmediate(),
) {
  const counts = { runs: 0, running: 0, runningMax: 0, rounds: 0 };
  const validate = async (input: unknown) => {
    const value = { ...(input as Fields), ...defaults(input as Fields) };
    counts.runs += 1;
    if (counts.running === 0) counts.rounds += 1;
    counts.running += 1;
    counts.runningMax = Math.max(counts.runningMax, counts.running);
    await lookUp(value).finally(() => (counts.running -= 1));
    return { value };
  };
  const schema: StandardSchema<Fields> = { '~standard': { version: 1, validate } };
  const codec = new JsonCodec(schema);
  const stored = async (given: Fields, isAwaited = false): Promise<Fields> =>
    JSON.parse((await codec.encode('k', given, undefined, () => isAwaited)).text);
  return { counts, stored };
}

const startedAt = new Date();

const kinds: Record<string, [defaults: (given: Fields) => Fields, storedNames: string[], runsMax: number]> = {
  'a constant default': [({ role = 'user' }) => ({ role }), ['n'], 5],
  'a constant default beside generated ones': [
    ({ role = 'user', id = randomUUID(), at = Date.now() }) => ({ role, id, at }),
    ['n', 'id', 'at'],
    6,
  ],
  'a default that reads the clock and rarely changes': [
    ({ isOld = Date.now() < 0 }) => ({ isOld }),
    ['n', 'isOld'],
    6,
  ],
  'a default that is derived from another field': [({ n, slug = `s${String(n)}` }) => ({ slug }), ['n'], 5],
  'a recent constant that cannot be stored': [({ since = startedAt }) => ({ since }), ['n'], 6],
};

for (const [kind, [defaults, storedNames, runsMax]] of Object.entries(kinds)) {
  test(`concurrent first writes share the classification of ${kind}`, async () => {
    const { counts, stored } = schemaWith(defaults);
    const all = await Promise.all(Array.from({ length: 200 }, (_, n) => stored({ n })));
    for (const each of all) assert.deepEqual(Object.keys(each), storedNames);
    assert(counts.runs <= runsMax * all.length, `${counts.runs} runs`);
  });
}

for (const [lookupMs, isAwaited, expected] of [
  [40, true, { runningMax: 1, rounds: 24 }],
  [300, false, { runningMax: 1, rounds: 24 }],
  [300, true, { runningMax: 4, rounds: 12 }],
] as const) {
  test(`with a lookup of ${lookupMs} ms, a write that ${isAwaited ? 'delays another' : 'is alone'} makes at most ${expected.runningMax} at once`, async (t) => {
    const { counts, stored } = schemaWith(({ role = 'user' }) => ({ role }));
    t.mock.method(performance, 'now', () => counts.rounds * lookupMs);
    await stored({}, isAwaited);
    assert.deepEqual(counts, { runs: 24, running: 0, ...expected });
  });
}

test('concurrent writes do not share a result if only one branch of a union reads the clock', async () => {
  const { stored } = schemaWith(({ kind, isOld = kind === 'clock' && Date.now() < 0 }) => ({ isOld }));
  assert.deepEqual(await Promise.all([stored({ kind: 'constant' }), stored({ kind: 'clock' })]), [
    { kind: 'constant' },
    { kind: 'clock', isOld: false },
  ]);
});

for (const [fault, misbehave] of Object.entries({
  fail: () => Promise.reject(new Error('the database is down')),
  hang: () => new Promise(() => {}),
})) {
  test(`a write classifies a default itself if the trial runs of another write ${fault}`, async () => {
    // The first four runs of each write precede the classification. Only later ones show that the default is generated.
    const runs = { bad: 0, good: 0 };
    const { stored } = schemaWith(
      ({ team, shard = team === 'good' && runs.good > 10 ? 'b' : 'a' }) => ({ shard }),
      ({ team }) =>
        (runs[team as 'bad' | 'good'] += 1) > 4 && team === 'bad' ? misbehave() : setImmediate(),
    );
    const bad = stored({ team: 'bad' });
    assert.deepEqual(await stored({ team: 'good' }), { team: 'good', shard: 'a' });
    if (fault === 'fail') assert.deepEqual(await bad, { team: 'bad' });
  });
}
