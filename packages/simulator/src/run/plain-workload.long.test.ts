import assert from 'node:assert/strict';
import { test } from 'node:test';
import { planWith } from '../scenarios/scenario.ts';
import { runInThread } from './testing/run-in-thread.ts';

test('a member that is behind takes a right password over /kv/', async () => {
  const others = { clientsMax: 0, operationsMax: 0, watchersMax: 0, lessorsMax: 0, workersMax: 0 };
  const access = { users: 1, thinkMeanMs: 5, callsMax: 400, changeMeanMs: 150, watchMeanMs: 300 };
  const lag = {
    atMs: 2000,
    kind: 'slow-link',
    target: 2,
    direction: 'in',
    delayMs: 150,
    forMs: 13_000,
  } as const;
  for (let seed = 3; seed <= 6; seed += 1) {
    const changes = { access, tickMs: 100, durationMs: 15_000 };
    const { violation, figures } = await runInThread(
      planWith(seed, { ...others, http: true, members: 3 }, changes, [lag]),
      'off',
    );
    assert.equal(violation, null, `seed ${seed}: ${violation?.explanation}`);
    assert(figures.access.allowed > 100, `only ${figures.access.allowed} requests were allowed`);
  }
});
