import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { drawPlan, type PlanChoices } from '../plan/draw-plan.ts';
import { runInThread } from './testing/run-in-thread.ts';
import { assertNoViolation } from './testing/assert-no-violation.ts';

/** Seeds that no other run of this package uses, so that each adds something. run-plan.long.test.ts runs more. */
const firstSeed = 1_000_000;
/** A third of a usual run, for what does not need many faults. */
const durationMs = 4000;
/** Without the programs that hold leases, locks and watches. The swarms and two of the repeated runs have them. */
const keysOnly = { watchersMax: 0, lessorsMax: 0, lockersMax: 0, workersMax: 0 };

describe('simulated clusters', () => {
  test('violate nothing under swarms of faults', async () => {
    let answered = 0;
    for (let seed = firstSeed; seed < firstSeed + 2; seed += 1) {
      answered += await assertNoViolation(seed, { durationMs });
    }
    assert(answered > 2 * 100, `only ${answered} operations were answered in 2 runs`);
  });

  test('answer every call when there are no faults', async () => {
    const calm = {
      ...keysOnly,
      members: 3,
      faults: [],
      usersMax: 0,
      versions: 'current',
      durationMs,
    } as const;
    const vanilla = drawPlan(firstSeed, { ...calm, mode: 'vanilla' });
    const pipelined = drawPlan(firstSeed, { ...calm, mode: 'pipelined' });
    // With a drawn tail of a few entries even a healthy follower gets snapshots. Only a client session can tell whether
    // one of them holds a write.
    const compaction = { ...vanilla.compaction, tailEntries: 100, tailBytes: 1_000_000 };
    for (const plan of [
      { ...vanilla, compaction },
      { ...pipelined, compaction },
      { ...vanilla, workload: { ...vanilla.workload, sessionChance: 1 } },
    ]) {
      const { violation, figures } = await runInThread(plan, 'off');
      assert.equal(violation, null);
      assert.equal(figures.operations.unknown, 0);
      assert(figures.operations.answered > 100);
      assert.equal(figures.deaths, 0);
    }
  });

  test('complete writes after one round trip when the seed draws the mode nilext', async () => {
    const plans = Array.from({ length: 50 }, (_, seed) =>
      drawPlan(seed, { ...keysOnly, faults: [], durationMs: 1000 }),
    );
    for (const plan of plans.filter(({ mode }) => mode === 'nilext')) {
      const { violation, figures } = await runInThread(plan, 'off');
      assert.equal(violation, null);
      if (figures.fastWrites > 0) return;
    }
    assert.fail('no run made a nilext write');
  });

  test('allow and refuse what users do while their permissions change', async () => {
    for (let seed = firstSeed + 9; seed <= firstSeed + 13; seed += 1) {
      const plan = drawPlan(seed, { ...keysOnly, members: 3, faults: [], versions: 'current', durationMs });
      const { violation, figures } = await runInThread(plan, 'off');
      assert.equal(violation, null);
      const { allowed, refused, watchersEnded } = figures.access;
      if (allowed > 100 && refused > 0 && watchersEnded > 0) return;
    }
    assert.fail('no run allowed much, refused something, and ended a watcher');
  });

  test('keep a member that was added just before all lost power', async () => {
    const calm = ['duplication', 'flaky-connections'] as const;
    const few = { clientsMax: 1, operationsMax: 10, watchersMax: 0, lessorsMax: 0, usersMax: 0 };
    const { violation, trace } = await runInThread(
      drawPlan(1652, { ...few, durationMs: 1500, drop: [0, 1, 2], calm, http: false, services: false }),
      'story',
    );
    assert.equal(violation, null);
    assert.match(trace.join('\n'), /n2 +starts.*n2 +loses power.*all faults end.*n2 +is up/s);
  });

  test('let a leader end that alone knows of its removal', async () => {
    const few = {
      ...keysOnly,
      members: 3,
      mode: 'nilext',
      operationsMax: 10,
      usersMax: 0,
      versions: 'current',
    } as const;
    // With one member down, the other that leaves cannot become a learner first.
    const failure = { atMs: 400, kind: 'crash', target: 0, point: 'now', downMs: 400 } as const;
    const removal = { atMs: 700, kind: 'membership', change: 'remove-two' } as const;
    const drawn = drawPlan(1747, { ...few, durationMs: 1500, faults: [] });
    for (let seed = 1; seed <= 30; seed += 1) {
      const plan = { ...drawn, seed, faults: [failure, removal] };
      const change = (await runInThread(plan, 'story')).trace.find((line) =>
        line.includes('configuration changed'),
      );
      if (change === undefined) continue;
      // The leader loses touch just when it has sent the change, so a member that is to leave completes it.
      const atMs = Number.parseFloat(change) * 1000 + 0.01;
      const deafness = { atMs, kind: 'one-way', target: 'leader', direction: 'in', forMs: 500 } as const;
      const { violation, trace } = await runInThread(
        { ...plan, faults: [failure, removal, deafness] },
        'story',
      );
      assert.equal(violation, null);
      if (/(n\d) +now follower: removed from the configuration.*\1 +ends itself/s.test(trace.join('\n')))
        return;
    }
    assert.fail('no leader removed itself');
  });

  for (const engine of ['sqlite', 'lmdb'] as const) {
    test(`violate nothing on ${engine}, and compact their logs`, async () => {
      const faults = ['crash', 'power-loss', 'crash-all', 'engine-failure', 'state-damage'] as const;
      const { violation, figures } = await runInThread(
        drawPlan(firstSeed, { ...keysOnly, engine, faults }),
        'off',
      );
      assert.equal(violation?.explanation, undefined);
      assert(figures.snapshots.compactions > 0);
    });
  }
});

describe('a run depends only on its plan', () => {
  for (const choices of [
    { members: 3, allFaults: true, engine: 'durable-memory' },
    { members: 5, allFaults: true, mode: 'vanilla', engine: 'memory' },
    { ...keysOnly, usersMax: 0, members: 3, faults: ['crash', 'partition', 'loss'], engine: 'sqlite' },
  ] as const satisfies readonly PlanChoices[]) {
    test(`the trace is the same in two runs: ${JSON.stringify(choices)}`, async () => {
      const plan = drawPlan(firstSeed + 7, { ...choices, durationMs });
      const first = await runInThread(plan, 'detail');
      const second = await runInThread(drawPlan(firstSeed + 7, { ...choices, durationMs }), 'detail');
      assert(first.trace.length > 1000, `a trace of ${first.trace.length} lines shows little`);
      assert.equal(first.trace.join('\n'), second.trace.join('\n'));
      assert.deepEqual(first.figures, second.figures);
    });
  }

  test('another seed gives another trace, and tracing does not change a run', async () => {
    const [one, other, untraced] = [
      await runInThread(drawPlan(firstSeed + 8, { members: 3, durationMs: 1500 }), 'story'),
      await runInThread(drawPlan(firstSeed + 9, { members: 3, durationMs: 1500 }), 'story'),
      await runInThread(drawPlan(firstSeed + 8, { members: 3, durationMs: 1500 }), 'off'),
    ];
    assert.notEqual(one.trace.join('\n'), other.trace.join('\n'));
    assert.deepEqual(one.figures, untraced.figures);
    assert.deepEqual(untraced.trace, []);
  });
});
