import assert from 'node:assert/strict';
import { test } from 'node:test';
import { down, examined, statusOf } from '../testing/examined-members.ts';
import { checkIdentity } from './identity-check.ts';

const inHistory = (number: number, historyId: bigint, clusterId = 7n) =>
  examined(number, { status: statusOf(number, { historyId, clusterId }) });

test('members with different history ids fail, also one that only the endpoints name', () => {
  const [finding] = checkIdentity([inHistory(1, 0xan), inHistory(2, 0xan)], [inHistory(3, 0xbn)]);
  assert.equal(finding.severity, 'failure');
  assert.match(finding.text, /different histories .*\(n1, n2: 0*a; n3: 0*b\)/);
  assert.match(finding.advice ?? '', /troubleshooting\.md#two-histories/);
});

test('a member without a history id, or without an answer, is of no other timeline', () => {
  const [finding] = checkIdentity([examined(1), inHistory(2, 0xan), examined(3, down)], []);
  assert.equal(finding.severity, 'ok');
  assert.match(finding.text, /^cluster 0*7, history 0*a$/);
});

test('members with different cluster ids are reported as different clusters', () => {
  assert.match(checkIdentity([inHistory(1, 0xan), inHistory(2, 0xbn, 8n)], [])[0].text, /different clusters/);
});
