import assert from 'node:assert/strict';
import test from 'node:test';
import { LeaderReports } from './leader-reports.ts';

const knows = (
  leader: string | null,
  term: number,
): { kind: 'leader'; leader: string | null; term: number } => {
  return { kind: 'leader', leader, term };
};

/** The reports of three members, `a`, `b` and `c`, that all know the same leader. */
function ledBy(leader: string, term: number): LeaderReports {
  const reports = new LeaderReports();
  for (const member of ['a', 'b', 'c']) reports.add(member, knows(leader, term));
  return reports;
}

test('a new leader is returned once, although each member reports it', () => {
  const reports = new LeaderReports();
  assert.equal(reports.add('a', knows(null, 1)), null, 'before the first election no leader is lost');
  assert.deepEqual(reports.add('a', knows('a', 2)), { leader: 'a', term: 2 });
  assert.equal(reports.add('b', knows('a', 2)), null);
});

test('the newest term counts, and reports about older terms change nothing', () => {
  const reports = ledBy('a', 2);
  assert.deepEqual(reports.add('b', knows('b', 3)), { leader: 'b', term: 3 });
  assert.equal(reports.add('a', knows(null, 3)), null);
  assert.equal(reports.add('c', knows('a', 2)), null);
});

test('the loss of a leader is returned once, and so is the next leader', () => {
  const reports = ledBy('a', 2);
  assert.equal(reports.remove('a'), 'none');
  assert.equal(reports.add('b', knows(null, 3)), null);
  assert.deepEqual(reports.add('b', knows('b', 3)), { leader: 'b', term: 3 });
});

test('the loss of a follower does not change the leader', () => {
  assert.equal(ledBy('a', 2).remove('b'), null);
});

test('a restarted member can lead in a newer term', () => {
  const reports = ledBy('a', 2);
  reports.remove('b');
  assert.equal(reports.remove('a'), 'none');
  assert.deepEqual(reports.add('c', knows('b', 5)), { leader: 'b', term: 5 });
});
