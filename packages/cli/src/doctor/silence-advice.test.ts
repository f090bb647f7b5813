import assert from 'node:assert/strict';
import { test } from 'node:test';
import { notJoinedMessage } from '@quorate/text/findings';
import { diagnosisOf, down, examined } from '../testing/examined-members.ts';
import { checkCluster } from './cluster-checks.ts';
import type { ExaminedMember } from './examination.ts';
import { checkMember } from './member-checks.ts';

/** All advice for two members with a secret, of which the first does not reach the second. */
function adviceFor(problem: string, second: Partial<ExaminedMember>): string {
  const peers = [{ memberId: 2n, problem, roundTripMs: 0, clockOffsetMs: 0, version: '' }];
  const members = [examined(1, { diagnosis: diagnosisOf({ peers }) }), examined(2, second)];
  return members
    .flatMap((member) => checkMember(member, (id) => `n${id}`, 0, { members, hasSecret: true }))
    .flatMap(({ advice }) => advice ?? [])
    .join('\n');
}

test('the firewall is blamed only if nothing is known to run at the peer', () => {
  const silent = 'the peer is not connected';
  const cases: [string, Partial<ExaminedMember>, RegExp][] = [
    [silent, { ...down, problem: notJoinedMessage('n3 is silent') }, /joins by itself/],
    [`${silent}: the process at https://n2:2380 waits to join`, down, /joins by itself/],
    [silent, { ...down, code: 'unknown-authority' }, /same cluster secret/],
    [silent, { ...down, code: 'certificate-required' }, /same cluster secret/],
    [silent, { ...down, code: 'certificate-expired' }, /clocks/],
    [
      `${silent}: its certificate was not signed with the cluster secret of this member`,
      {},
      /same cluster secret/,
    ],
    [`${silent}: its certificate has expired, or the clock of this host is ahead`, {}, /clocks/],
    [`${silent}: it hung up`, {}, /log of n2/],
  ];
  for (const [problem, second, expected] of cases) {
    assert.match(adviceFor(problem, second), expected);
    assert.doesNotMatch(adviceFor(problem, second), /firewall|Start the member/);
  }
  assert.match(adviceFor(`${silent}: no answer within 2000 ms`, down), /firewall/);
});

test('with a secret, nothing advises member add', () => {
  assert.doesNotMatch(adviceFor('the peer is not connected', down), /member add/);
  assert.doesNotMatch(JSON.stringify(checkCluster([examined(1)], {}, [], true)), /member add/);
});

test('a member with another timeline is named as such, whether it runs or has stopped', () => {
  const text = 'n2 has the data of another history, and takes no part in this cluster';
  const concerns = [{ check: 'log', isFailure: false, text, advice: '' }];
  const peers = [{ memberId: 2n, problem: 'no answer', roundTripMs: 0, clockOffsetMs: 0, version: '' }];
  for (const second of [{}, down]) {
    const members = [examined(1, { diagnosis: diagnosisOf({ peers, concerns }) }), examined(2, second)];
    const failures = members
      .flatMap((member) => checkMember(member, (id) => `n${id}`, 0, { members, hasSecret: true }))
      .filter(({ severity }) => severity === 'failure');
    assert.equal(failures.length, second === down ? 2 : 1);
    for (const { advice } of failures)
      assert.match(advice, /^n2 has the data of another history.*#two-histories/);
  }
  assert.match(adviceFor('it has the data of another history: 3 keys', {}), /#two-histories/);
  // It may have stopped before any member has met its timeline.
  assert.doesNotMatch(adviceFor('the peer is not connected: connect ECONNREFUSED', down), /firewall/);
});
