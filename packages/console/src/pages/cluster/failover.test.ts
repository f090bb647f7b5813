import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberReport } from '../../api/cluster-report.ts';
import { leadershipAfter, unknownLeadership } from './failover.ts';
import { bannerOf, memberOf, reportOf, silentMember, stateOf } from './testing/reports.ts';

const before = [1, 2, 3].map((number) => memberOf(number));
const after = [1, 2, 3].map((number) => memberOf(number, { state: stateOf({ leader: '2', term: 8 }) }));
const withoutFirst = (members: MemberReport[]) => [...members.slice(1), silentMember(1)];

/** Each report comes at the time of its place. */
function failoverIn(...reports: MemberReport[][]) {
  return reports.reduce(
    (known, members, place) => leadershipAfter(known, reportOf(...members), place),
    unknownLeadership,
  ).failover;
}

test('a failover says who was lost, who took over, and when', () => {
  assert.equal(failoverIn(before, withoutFirst(before))?.successor, null);
  assert.deepEqual(failoverIn(before, before, withoutFirst(before), withoutFirst(after), after), {
    lost: { id: '1', name: 'm1', term: 7, timeMs: 1 },
    successor: { id: '2', name: 'm2', term: 8, timeMs: 3 },
    isBack: true,
  });
});

test('neither a handover nor a late report is a failover', () => {
  assert.equal(failoverIn(before, after), null);
  assert.equal(failoverIn(before, withoutFirst(before), before), null);
});

test('a leader that does not answer is not said to lead', () => {
  assert.match(bannerOf(reportOf(...withoutFirst(before))).lines[0] ?? '', /the leader m1 does not answer/);
});

test('a member that may be cut off declares neither the leader nor the cluster dead', () => {
  const alone = [memberOf(2), silentMember(1), silentMember(3)];
  assert.equal(failoverIn(before, alone), null);
  assert.equal(bannerOf(reportOf(...alone)).sentence, 'The cluster cannot write, or m2 is cut off from it.');
});

test('the banner and the steps show a space at the end of a name', () => {
  const named = (members: MemberReport[]) => members.map((each) => ({ ...each, name: `${each.name} ` }));
  const failover = failoverIn(named(before), named(withoutFirst(after)));
  assert.deepEqual([failover?.lost.name, failover?.successor?.name], ['m1\\x20', 'm2\\x20']);
  const { sentence, explanation } = bannerOf(reportOf(...named(withoutFirst(after))));
  assert.match(`${sentence} ${explanation}`, /m1\\x20 does not answer.*m2\\x20 leads/);
});
