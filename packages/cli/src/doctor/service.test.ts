import assert from 'node:assert/strict';
import { test } from 'node:test';
import { AlarmType, ClusterReport } from '@quorate/protocol';
import { examined, statusOf, three } from '../testing/examined-members.ts';
import { checkCluster } from './cluster-checks.ts';
import { checkMember } from './member-checks.ts';
import { answersItself, judgeReport } from './service.ts';

test('a report shows whether a voter follows the leader and has reached an earlier commit index', () => {
  const state = { leader: 1n, term: 3, commitIndex: 900, appliedIndex: 100 };
  const judge = (second: object): string =>
    judgeReport(
      ClusterReport.create({
        members: [
          { id: 1n, state },
          { id: 2n, ...second },
        ],
      }),
      2n,
      100,
    ).kind;
  assert.equal(judge({ state }), 'serves');
  assert.equal(judge({ problem: 'the peer is not connected' }), 'out');
  assert.equal(judge({ state, alarms: [AlarmType.CORRUPT] }), 'out');
  for (const change of [{ appliedIndex: 99 }, { leader: 0n }, { term: 2 }, { diskHungMs: 1 }]) {
    assert.equal(judge({ state: { ...state, ...change } }), 'out', Object.keys(change).join());
  }
});

test('a voter that answers but is out of service is a failure, and does not count for the quorum', () => {
  const stuck = examined(3, { service: { kind: 'out', reason: 'knows no leader' } });
  const failures = checkMember(stuck, String).filter(({ severity }) => severity === 'failure');
  assert.deepEqual(
    failures.map(({ text }) => text),
    ['is out of service: it knows no leader'],
  );
  assert.match(checkCluster(three.with(2, stuck))[1].text, /^2 of 3 voters serve, .* writes stop$/);
});

test('at an address that all members share, none answers for itself, and the leader need not answer', () => {
  const shared = three.map((member) => ({
    ...member,
    endpoint: 'balancer:2379',
    status: statusOf(2),
    service: { kind: 'serves' } as const,
  }));
  assert.deepEqual(
    shared.map((member) => answersItself(member, shared)),
    [false, false, false],
  );
  assert.deepEqual(
    checkCluster(shared).filter(({ severity }) => severity === 'failure'),
    [],
  );
});
