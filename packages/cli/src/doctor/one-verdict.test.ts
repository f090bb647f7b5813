import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Finding } from '@quorate/admin/findings';
import { bannerOf, memberOf, reportOf, stateOf } from '@quorate/console/testing';
import { diagnosisOf, down, examined, gib, statusOf } from '../testing/examined-members.ts';
import { checkCluster } from './cluster-checks.ts';
import { checkMember } from './member-checks.ts';

const well = {
  ...{ isDown: false, isLearner: false, isHung: false, leader: 1, version: '3.0.0', alarms: [] },
  ...{ usedBytes: gib, freeBytes: 50 * gib, plaintextUrls: [], concerns: [], settings: [], backup: null },
};
type Member = typeof well;

function byDoctor(facts: readonly Member[], quotas): readonly Finding[] {
  const members = facts.map(({ isDown, isLearner, isHung, leader, usedBytes, freeBytes, ...rest }, at) => {
    const problem = isHung ? 'the disk hangs' : null;
    const role = { leader: BigInt(leader), isLeader: leader === at + 1 };
    const status = statusOf(at + 1, {
      ...role,
      databaseInUseBytes: usedBytes,
      errors: isHung ? [problem] : [],
    });
    const diagnosis = diagnosisOf({ ...rest, disk: { ...diagnosisOf().disk, freeBytes, problem } });
    const member = { ...examined(at + 1).member, isLearner };
    return examined(at + 1, { name: `m${at + 1}`, member, status, diagnosis, ...(isDown && down) });
  });
  const alarms = facts.flatMap((each, at) => each.alarms.map((type) => ({ type, memberId: BigInt(at + 1) })));
  return [
    ...checkCluster(members, { alarms, quotas }),
    ...members.flatMap((member) => checkMember(member, String, 0, { members, hasSecret: false })),
  ];
}

function byConsole(facts: readonly Member[], quotas) {
  const members = facts.map(
    ({ isDown, isLearner, isHung, leader, usedBytes, freeBytes, alarms, ...rest }, at) => {
      const figures = { sizeInUseBytes: usedBytes, diskFreeBytes: freeBytes, diskHungMs: isHung ? 5_000 : 0 };
      const state = stateOf({ ...rest, ...figures, leader: leader === 0 ? null : String(leader) });
      return memberOf(at + 1, { isLearner, alarms, state: isDown ? null : state });
    },
  );
  return bannerOf(reportOf(...members), { quotas });
}

const wrong = (findings: readonly Finding[]): string[] =>
  findings.flatMap(({ check, member, severity }) =>
    severity === 'ok' ? [] : [severity, check, member ?? []].flat().join(' '),
  );

const silent = { isDown: true };
const audit = (effect: string) => ({ settings: [{ name: 'audit-log', effect, argument: '' }] });
const concern = (isFailure: boolean) => ({ concerns: [{ check: 'new', isFailure, text: 'a', advice: 'b' }] });
const late = {
  url: 's3://b',
  keyId: null,
  retentionMs: 1,
  ageMs: 600_000,
  oldest: null,
  newest: null,
  problem: null,
};
const full = { name: 'a/', bytes: 1, keys: 2, maxKeys: 2, isCounting: false };

for (const [name, changes, expected, quotas = []] of [
  ['a healthy cluster', [{}, {}, {}], []],
  ['a learner', [{}, {}, {}, { isLearner: true }], []],
  ['no leader', [{ leader: 0 }, { leader: 0 }, { leader: 0 }], ['failure leader']],
  ['two leaders', [{}, { leader: 2 }, {}], ['warning leader']],
  ['a member without a leader', [{}, {}, { leader: 0 }], ['warning leader']],
  ['a silent leader', [silent, {}, {}], ['failure leader', 'warning quorum', 'failure reachable m1']],
  ['a silent follower', [{}, {}, {}, {}, silent], ['failure reachable m5']],
  ['no majority', [{}, silent, silent], ['failure quorum', 'failure reachable m2', 'failure reachable m3']],
  ['one voter', [{}, { isLearner: true }], ['warning quorum']],
  ['two voters', [{}, {}], ['warning quorum']],
  ['four voters', [{}, {}, {}, {}], ['warning quorum']],
  ['a disk that hangs', [{}, { isHung: true }, {}], ['warning quorum', 'failure disk m2']],
  ['two releases', [{}, {}, { version: '2.0.0' }], ['warning versions']],
  ['a quota nearly used', [{}, { usedBytes: 1.9 * gib }, {}], ['warning quota m2']],
  ['a full disk', [{}, { freeBytes: gib }, {}], ['failure disk m2']],
  ['no TLS', [{ plaintextUrls: ['http://a:1'] }, {}, {}], ['warning tls m1']],
  ['an alarm', [{}, {}, { alarms: ['NOSPACE'] }], ['failure alarms m3']],
  ['options that differ', [audit('set'), audit('not set'), {}], ['warning settings']],
  ['a late backup', [{ backup: late }, { backup: late }, { backup: late }], ['failure backup']],
  [
    'a concern that neither tool knows',
    [concern(false), concern(true), {}],
    ['warning new m1', 'failure new m2'],
  ],
  ['a full prefix', [{}, {}, {}], ['warning prefix quotas'], [full]],
  ['unknown quotas', [{}, {}, {}], ['warning prefix quotas'], 'timed out'],
] as const) {
  test(`doctor and the console agree on ${name}`, () => {
    const facts = changes.map((each) => ({ ...well, ...each }));
    const banner = byConsole(facts, quotas);
    assert.deepEqual(wrong(byDoctor(facts, quotas)), expected);
    assert.deepEqual(wrong(banner.findings), expected);
    const worst = ['failure', 'warning'].find((level) => expected.some((each) => each.startsWith(level)));
    assert.equal(banner.level, worst ?? 'ok');
    assert.equal(banner.sentence === 'The cluster is healthy.', worst === undefined);
  });
}
