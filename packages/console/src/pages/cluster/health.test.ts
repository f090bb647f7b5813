import assert from 'node:assert/strict';
import { test } from 'node:test';
import { healthOf, linesOnBackup, remarksOn } from './health.ts';
import { memberOf, reportOf, silentMember, stateOf } from './testing/reports.ts';

const dayMs = 86_400_000;
const leaderless = { state: stateOf({ leader: null, term: 8 }) };

test('one sentence says how the cluster is', () => {
  const cases = [
    [reportOf(memberOf(1), memberOf(2), memberOf(3)), 'ok', /is healthy.*m1 leads\. 1 voter may fail/],
    [
      reportOf(memberOf(1), memberOf(2), silentMember(3)),
      'warning',
      /m3 does not answer.*One more failure stops/,
    ],
    [
      reportOf(memberOf(1), memberOf(2), memberOf(3), silentMember(4), memberOf(5)),
      'warning',
      /m4 does not answer.*1 more voter may fail/,
    ],
    [reportOf(memberOf(1), memberOf(2)), 'warning', /no member may fail/],
    [reportOf(memberOf(1)), 'warning', /only one voter/],
    [
      reportOf(memberOf(2, leaderless), memberOf(3, leaderless), silentMember(1)),
      'failure',
      /No member leads/,
    ],
    [
      reportOf(memberOf(2, leaderless), silentMember(1), silentMember(3)),
      'failure',
      /cannot write.*Only 1 of 3 voters answers, and writes need 2/,
    ],
    [reportOf(memberOf(1, { alarms: ['NOSPACE'] }), memberOf(2), memberOf(3)), 'failure', /no space/],
    [reportOf(memberOf(1), memberOf(2, { alarms: ['CORRUPT'] }), memberOf(3)), 'failure', /damaged/],
    [reportOf(memberOf(1, { alarms: ['STALE'] })), 'failure', /lacks acknowledged writes/],
  ] as const;
  for (const [report, level, text] of cases) {
    const { sentence, explanation, ...health } = healthOf(report);
    assert.match(`${sentence} ${explanation}`, text);
    assert.equal(health.level, level);
  }
});

test('learners and new members do not count as failures', () => {
  const others = [memberOf(3), silentMember(4, { name: '', isLearner: true })];
  assert.equal(healthOf(reportOf(memberOf(1), memberOf(2), ...others)).level, 'ok');
  const learner = silentMember(4, { isLearner: true });
  assert.match(
    healthOf(reportOf(memberOf(1), memberOf(2), memberOf(3), learner)).sentence,
    /m4 does not answer/,
  );
});

test('a leader that another member follows still leads, although the reporter does not reach it', () => {
  assert.equal(healthOf(reportOf(memberOf(2), memberOf(3), silentMember(1))).level, 'warning');
});

test('remarks say what deserves attention, and what to do', () => {
  const quiet = reportOf(memberOf(1), memberOf(2), memberOf(3));
  assert.deepEqual(remarksOn(quiet, 0), []);
  const texts = remarksOn(
    reportOf(
      memberOf(1, { state: stateOf({ version: '0.2.0', certificatesUntilMs: 3 * dayMs }) }),
      memberOf(2, { state: stateOf({ sizeInUseBytes: 1.9 * 1024 ** 3 }) }),
      memberOf(3, { state: stateOf({ diskFreeBytes: 1024 ** 3 }) }),
      silentMember(4, { name: '' }),
    ),
    0,
  ).map(({ level, text }) => `${level}: ${text}`);
  assert.deepEqual(texts, [
    'failure: The disk of m3 has only 1 GiB left.',
    'warning: A certificate of m1 expires in 3 d.',
    'warning: m2 uses 95 % of its quota.',
    'warning: The new member at http://10.0.0.4:2380 has not started yet.',
    'warning: The members run different releases: 0.2.0 on m1, 0.1.0 on m2 and m3.',
    'warning: The cluster has 4 voters, which survive no more failures than 3.',
  ]);
});

test('a remark names the URLs that other hosts reach without TLS', () => {
  const exposed = memberOf(2, { state: stateOf({ plaintextUrls: ['http://0.0.0.0:2379'] }) });
  assert.deepEqual(
    remarksOn(reportOf(memberOf(1), exposed, memberOf(3)), 0).map(({ text }) => text),
    ['Anyone on the network can read and change everything: there is no TLS on m2 (http://0.0.0.0:2379).'],
  );
});

test('a member whose disk hangs is named, and does not count for the quorum', () => {
  const report = reportOf(memberOf(1), memberOf(2, { state: stateOf({ diskHungMs: 5_000 }) }), memberOf(3));
  assert.deepEqual(healthOf(report), {
    level: 'warning',
    sentence: 'The cluster works, but the disk of m2 does not answer.',
    explanation: 'One more failure stops writes. m1 leads.',
  });
  assert.match(remarksOn(report, 0)[0]?.text ?? '', /^The disk of m2 hangs: .* for 5 s\.$/);
});

test('remarks name a setting that differs, and the alarm of a dead member', () => {
  const audited = (number: number, effect: string) =>
    memberOf(number, { state: stateOf({ settings: [{ name: 'audit-log', effect, argument: '' }] }) });
  const report = reportOf(audited(1, 'set'), audited(2, 'not set'), silentMember(3, { alarms: ['NOSPACE'] }));
  const [, alarm, setting] = remarksOn(report, 0);
  assert.match(alarm?.advice ?? '', /^m3 does not answer, .* blocks writes/);
  assert.equal(setting?.text, 'The option --audit-log differs (m1: set; m2: not set).');
});

test('a cluster is healthy only if its backup is, and a finding keeps the case of a name', () => {
  const moment = { revision: 50, timeMs: 0 };
  const backup = {
    url: 's3://b',
    keyId: null,
    retentionMs: 1,
    isWriter: true,
    ageMs: 0,
    problem: null,
    oldest: moment,
    newest: moment,
  };
  const reportWith = (...backups) =>
    reportOf(...backups.map((each, at) => memberOf(at + 1, { state: stateOf({ backup: each }) })));
  const denied = { ...backup, problem: 'denied' };
  assert.equal(healthOf(reportWith(backup, backup, backup)).level, 'ok');
  assert.equal(healthOf(reportWith(denied, backup, backup)).level, 'warning');
  const { level, sentence } = healthOf(reportWith(null, backup, backup));
  assert.deepEqual([level, sentence], ['failure', 'The cluster works, but its backup needs attention.']);
  assert.equal(
    linesOnBackup(reportWith(backup, denied, backup))[1]?.text,
    'm2 cannot use the backup: denied.',
  );
});
