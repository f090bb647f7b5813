import assert from 'node:assert/strict';
import { test } from 'node:test';
import { judgeStop, type Standing } from './stop-safety.ts';

/** One letter a member: `v` is a voter in service, `x` one that is not, and `l` a learner. They are n1, n2 and so on. */
function cluster(letters: string): Standing[] {
  return letters.split('').map((letter, at) => ({
    member: { id: BigInt(at + 1), isLearner: letter === 'l' },
    name: `n${at + 1}`,
    problem: letter === 'x' ? 'knows no leader' : null,
    unreached: [],
  }));
}

test('a member may stop if the other voters in service are a majority of all voters', () => {
  const expected = {
    ...{ vvv: 'safe', xvv: 'safe', vvx: 'wait', xvx: 'wait', vvxl: 'wait' },
    ...{ vvvv: 'safe', vvvx: 'wait', vvvvx: 'safe', vvvxx: 'wait' },
    ...{ v: 'never', vv: 'never', vvl: 'wait', lv: 'safe', lvvx: 'safe', lvxx: 'wait' },
  };
  for (const [letters, kind] of Object.entries(expected)) {
    assert.equal(judgeStop(cluster(letters), 'n1').kind, kind, letters);
  }
  assert.equal(
    judgeStop(cluster('vvx'), 'n1').reason,
    '2 of 3 voters must stay in service, but n3 knows no leader',
  );
});

test('voters that reach each other only through the member are no majority without it', () => {
  const members = cluster('vvv').map((each) => (each.name === 'n2' ? { ...each, unreached: [3n] } : each));
  assert.deepEqual(
    ['n1', 'n2', 'n3'].map((name) => judgeStop(members, name).kind),
    ['wait', 'safe', 'safe'],
  );
});
