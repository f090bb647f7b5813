import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { drawPlan } from '../plan/draw-plan.ts';
import { fixedSeeds } from '../plan/testing/fixed-seeds.ts';
import { runInThread } from './testing/run-in-thread.ts';
import { assertNoViolation } from './testing/assert-no-violation.ts';

/** The first ones are those of run-plan.test.ts. */
const firstSeed = 1_000_000;

describe('simulated clusters', () => {
  test('violate nothing under swarms of faults', async () => {
    let answered = 0;
    let fills = 0;
    const http = { answers: 0, pages: 0, events: 0, resumptions: 0, cuts: 0 };
    const quotas = { refusals: 0, countSteps: 0, writesWhileCounting: 0, reserveWrites: 0 };
    for (const seed of fixedSeeds) {
      const { violation, figures } = await runInThread(drawPlan(seed, {}), 'off');
      assert.equal(violation, null, `seed ${seed}: ${violation?.property}: ${violation?.explanation}`);
      answered += figures.operations.answered;
      fills += figures.fills ?? 0;
      for (const name of Object.keys(http) as (keyof typeof http)[]) http[name] += figures.http?.[name] ?? 0;
      for (const name of Object.keys(quotas) as (keyof typeof quotas)[])
        quotas[name] += figures.quotas?.[name] ?? 0;
    }
    assert(answered > fixedSeeds.length * 100, `only ${answered} operations were answered`);
    assert(fills > 0, 'live data never filled a quota');
    assert(Math.min(...Object.values(quotas)) > 0, `too little meets quotas: ${JSON.stringify(quotas)}`);
    assert(Math.min(...Object.values(http)) > 0, `too little goes on over /kv/: ${JSON.stringify(http)}`);
  });

  for (const engine of ['sqlite', 'lmdb'] as const) {
    test(`violate nothing on ${engine}`, async () => {
      for (let seed = firstSeed + 1; seed < firstSeed + 3; seed += 1) {
        await assertNoViolation(seed, {
          engine,
          faults: ['crash', 'power-loss', 'crash-all', 'engine-failure'],
        });
      }
    });
  }
});

describe('clients of a lock', () => {
  test('stall until their leases have expired, so that only tokens prevent two holders', async () => {
    const sum = { turns: 0, accepted: 0, overtaken: 0, sightings: 0 };
    for (let seed = firstSeed + 40; seed < firstSeed + 65; seed += 1) {
      const plan = drawPlan(seed, {});
      if (plan.locks.clients === 0) continue;
      const { violation, figures } = await runInThread(plan, 'off');
      assert.equal(violation, null, `seed ${seed}: ${violation?.property}: ${violation?.explanation}`);
      sum.turns += figures.locks.turns;
      sum.accepted += figures.locks.accepted;
      sum.overtaken += figures.locks.overtaken;
      sum.sightings += figures.locks.sightings;
    }
    assert(sum.turns > 20 && sum.accepted > 40, `too little goes on: ${JSON.stringify(sum)}`);
    assert(sum.overtaken > 0, 'nobody came late to the resource outside');
    assert(sum.sightings > 20, 'hardly anybody saw who leads');
  });

  // Most drawn runs have too few turns for this. Without faults, only a stall can be the cause.
  test('are refused by the store after a stall', async () => {
    const others = { operationsMax: 60, watchersMax: 0, usersMax: 0, workersMax: 0, lessorsMax: 0 };
    const plan = drawPlan(firstSeed, { ...others, members: 3, faults: [], durationMs: 60_000 });
    const locks = { clients: 4, ttlSeconds: 1, holdMaxMs: 50, actsMax: 4, stallChance: 0.4 };
    const { violation, figures } = await runInThread({ ...plan, locks }, 'off');
    assert.equal(violation, null, violation?.explanation);
    assert(figures.locks.refused > 0, 'the store refused nobody, as if nobody had stalled beyond its lease');
  });
});
