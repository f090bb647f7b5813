import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Run } from '../simulation/run.ts';
import { defaultScenario } from '../simulation/scenario.ts';
import { drawSimulation } from './run-picture.ts';

test('a picture shows the places of members while their configuration is joint', () => {
  const run = new Run({ ...defaultScenario, members: 3 });
  const { cluster } = run.simulation;
  assert(run.advance(30_000, () => (cluster.leader()?.running.commit ?? 0) > 1));
  const standings = (): string[] =>
    drawSimulation(run.simulation).members.map(({ number, standing }) => `n${number} ${standing}`);
  assert.deepEqual(standings(), ['n1 voter', 'n2 voter', 'n3 voter']);
  run.act({ type: 'change-members', voters: [1, 4, 5], learners: [6] });
  assert.deepEqual(standings(), [
    'n1 voter',
    'n2 leaving',
    'n3 leaving',
    'n4 joining',
    'n5 joining',
    'n6 learner',
  ]);
  assert(
    run.advance(
      run.nowMs + 30_000,
      () =>
        cluster.member(4).running.configuration.outgoingVoters.length === 0 &&
        cluster.member(4).running.commit >= 4,
    ),
  );
  assert.deepEqual(standings(), ['n1 voter', 'n2 none', 'n3 none', 'n4 voter', 'n5 voter', 'n6 learner']);
});

test('a picture shows what the disk of a dead member has kept', () => {
  const run = new Run({ ...defaultScenario, members: 3 });
  run.act({ type: 'time-out', member: 1 });
  assert(run.advance(30_000, () => run.simulation.cluster.leader()?.id === 1n));
  run.act({ type: 'cut-power', member: 1 });
  const [dead] = drawSimulation(run.simulation).members;
  // It had no time to write the first entry of its term.
  assert.deepEqual(
    [dead?.condition, dead?.term, dead?.vote, dead?.log.length, dead?.memory],
    ['down', 2, 1, 1, null],
  );
});

test('a leader has heard only the peers that answered since its election and its last quorum check', () => {
  const run = new Run(defaultScenario);
  const heard = () => drawSimulation(run.simulation).members[0].memory.heard;
  run.act({ type: 'cut-power', member: 5 });
  run.act({ type: 'time-out', member: 1 });
  assert(run.advance(30_000, () => run.simulation.cluster.leader()?.id === 1n));
  assert.deepEqual(heard(), []);
  run.advance(run.nowMs + 500);
  assert.deepEqual(heard(), [2, 3, 4]);
  run.act({ type: 'cut-power', member: 4 });
  run.act({ type: 'change-members', voters: [1, 2, 3, 4, 5], learners: [6] });
  assert.equal(drawSimulation(run.simulation).members.length, 6);
  assert.deepEqual(heard(), [2, 3, 4]);
  run.advance(run.nowMs + 2000);
  assert.deepEqual(heard(), [2, 3, 6]);
});
