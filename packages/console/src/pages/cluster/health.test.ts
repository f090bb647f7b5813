import assert from 'node:assert/strict';
import { test } from 'node:test';
import { alarmAdvice } from '@quorate/text/findings';
import type { MemberState } from '../../api/cluster-report.ts';
import { bannerOf, memberOf, reportOf, silentMember, stateOf } from './testing/reports.ts';

const dayMs = 86_400_000;
const leaderless = { state: stateOf({ leader: null, term: 8 }) };
const moment = { revision: 50, timeMs: 0 };
const backup = {
  ...{ url: 's3://b', keyId: null, retentionMs: 1, isWriter: true, ageMs: 0 },
  ...{ problem: null, oldest: moment, newest: moment },
};

const bannerWith = (...states: Partial<MemberState>[]) =>
  bannerOf(reportOf(...states.map((each, at) => memberOf(at + 1, { state: stateOf(each) }))));
const concern = (check: string, text: string, isFailure = false) => ({ check, isFailure, text, advice: '' });

test('one sentence says how the cluster is', () => {
  const three = [memberOf(1), memberOf(2), memberOf(3)];
  const cases = [
    [three, 'ok', /is healthy.*m1 leads.* 1 more member may be lost/],
    [
      three.with(2, silentMember(3)),
      'failure',
      /works, but m3 does not answer.*if one more is lost, writes stop/,
    ],
    [[...three, silentMember(4), memberOf(5)], 'failure', /m4 does not answer.*1 more member may be lost/],
    [
      [...three, silentMember(4, { isLearner: true })],
      'failure',
      /works, but m4 does not answer.*3 of 3 voters/,
    ],
    [three.with(0, silentMember(1)), 'failure', /works, but m1 does not answer/],
    [three.slice(0, 2), 'warning', /writes stop when 1 of these 2 voters is lost/],
    [
      [memberOf(1), memberOf(2, { isLearner: true })],
      'warning',
      /if this member is lost, the cluster is lost/,
    ],
    [[memberOf(2, leaderless), memberOf(3, leaderless), silentMember(1)], 'failure', /^No member leads/],
    [
      [memberOf(2, leaderless), silentMember(1), silentMember(3)],
      'failure',
      /cannot write.*1 of 3 voters answers, 2 are needed/,
    ],
    [three.with(0, memberOf(1, { alarms: ['NOSPACE'] })), 'failure', /no space/],
    [three.with(1, memberOf(2, { alarms: ['CORRUPT'] })), 'failure', /damaged/],
    [[memberOf(1, { alarms: ['STALE'] })], 'failure', /lacks acknowledged writes/],
  ] as const;
  for (const [members, level, text] of cases) {
    const { sentence, explanation, lines, ...banner } = bannerOf(reportOf(...members));
    assert.match([sentence, explanation, ...lines].join(' '), text);
    assert.equal(banner.level, level);
  }
});

test('remarks say what deserves attention, the most urgent first', () => {
  assert.deepEqual(bannerWith({}, {}, {}).lines, []);
  const { lines } = bannerOf(
    reportOf(
      memberOf(1, { state: stateOf({ version: '0.2.0', certificatesUntilMs: 3 * dayMs }) }),
      memberOf(2, { state: stateOf({ sizeInUseBytes: 1.9 * 1024 ** 3 }) }),
      memberOf(3, { state: stateOf({ diskFreeBytes: 1024 ** 3, plaintextUrls: ['http://0.0.0.0:2379'] }) }),
      silentMember(4, { name: '', isLearner: true }),
    ),
  );
  assert.deepEqual(lines, [
    'failure: disk (m3): 1 GiB of 100 GiB free',
    'failure: reachable (4): does not answer at http://10.0.0.4:2380: it has not started yet',
    'warning: versions: members run different releases (m1: 0.2.0; m2, m3: 0.1.0)',
    'warning: certificate (m1): a certificate expires in 3 d',
    'warning: quota (m2): 1.9 GiB of 2 GiB in use',
    'warning: tls (m3): no TLS at http://0.0.0.0:2379: anyone on the network can read and change everything',
  ]);
});

test('an even number of voters is explained by the losses that stop writes', () => {
  const [{ text, advice }] = bannerWith({}, {}, {}, {}).remarks;
  assert.match(
    text,
    /: writes stop when 2 of these 4 voters are lost, just as they would with only 3 voters$/,
  );
  assert.equal(advice, 'Use an odd number of voters: with 5, writes go on after the loss of 2.');
});

test('a member whose disk hangs is named, and does not count for the quorum', () => {
  assert.deepEqual(bannerWith({}, { diskHungMs: 5_000 }, {}).lines, [
    'failure: disk (m2): the disk hangs: a write to the log has had no answer for 5 s',
    'warning: quorum: 2 of 3 voters serve, 2 are needed: if one more is lost, writes stop',
  ]);
});

test('remarks name a setting that differs, and the alarm of a dead member', () => {
  const audited = (number: number, effect: string) =>
    memberOf(number, { state: stateOf({ settings: [{ name: 'audit-log', effect, argument: '' }] }) });
  const dead = silentMember(3, { name: 'm3 ', alarms: ['NOSPACE'] });
  const { remarks, lines } = bannerOf(reportOf(audited(1, 'set'), audited(2, 'not set'), dead));
  assert.match(remarks[0]?.advice ?? '', /does not answer, .* blocks writes.*member remove 'm3 '/);
  assert.equal(lines.at(-1), 'warning: settings: --audit-log differs (m1: set; m2: not set)');
});

test('a cluster is healthy only if its backup is', () => {
  assert.equal(bannerWith({ backup }, { backup }, { backup }).level, 'ok');
  const { level, sentence } = bannerWith({}, { backup }, { backup });
  assert.deepEqual([level, sentence], ['failure', 'The cluster works, but needs attention.']);
  assert.deepEqual(bannerWith({ backup }, { backup: { ...backup, problem: 'denied' } }, { backup }).lines, [
    'warning: backup: m2 cannot use the backup: denied',
  ]);
});

test('a problem is shown once', () => {
  const concerns = [concern('certificate', 'a.crt expires')];
  const expiring = { certificatesUntilMs: dayMs, concerns };
  assert.deepEqual(bannerWith(expiring, expiring, {}).lines, [
    'warning: certificate (m1, m2): a.crt expires',
  ]);
  const broken = {
    backup: { ...backup, problem: 'no snapshot' },
    concerns: [
      concern('log', 'retries: no snapshot'),
      concern('backup', 'not restorable: no snapshot', true),
    ],
  };
  assert.deepEqual(bannerWith(broken, { backup }, { backup }).lines, [
    'failure: backup (m1): not restorable: no snapshot',
  ]);
  // The notices of the alarms have these.
  const stale = { ...concern('alarms', 'alarm STALE', true), advice: alarmAdvice.STALE };
  const state = stateOf({ sizeInUseBytes: 2 * 1024 ** 3, concerns: [stale] });
  const members = [1, 2, 3].map((number) => memberOf(number, { alarms: ['STALE', 'NOSPACE'], state }));
  assert.deepEqual(bannerOf(reportOf(...members)).lines, []);
});

test('lost moments do not look like a failing backup, with or without the concerns', () => {
  for (const concerns of [[concern('backup', 'a past loss')], undefined]) {
    const { level, sentence, lines } = bannerWith(
      { backup, backupLoss: 'a past loss', concerns },
      { backup },
      { backup },
    );
    assert.deepEqual(
      [level, sentence, lines],
      ['warning', 'The cluster and its backup work.', ['warning: backup (m1): a past loss']],
    );
  }
});
