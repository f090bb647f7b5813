import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import type { Alarm, MemberDiagnosis, MemberStatus } from '@quorate/client';
import { ManualClock } from '@quorate/replica/testing';
import { type Condition, concernsOf, type Counts, Trends } from '@quorate/server/testing/diagnosis';
import { checkCluster } from './cluster-checks.ts';
import type { ExaminedMember } from './examination.ts';
import { checkMember } from './member-checks.ts';
import { diagnosisOf, down, examined, gib, statusOf, three } from '../testing/examined-members.ts';

const root = join(import.meta.dirname, '../../../..');
const read = (file: string): string => readFileSync(join(root, file), 'utf8');

/** The checks that complain. */
function doctor(members: readonly ExaminedMember[], alarms: readonly Alarm[] = [], committed = 0): string[] {
  return [
    ...checkCluster(members, { alarms }),
    ...members.flatMap((each) => checkMember(each, String, committed)),
  ]
    .filter(({ severity }) => severity !== 'ok')
    .map(({ check }) => check);
}

const third = (changes: Partial<ExaminedMember>) => doctor(three.with(2, examined(3, changes)));
const status = (changes: Partial<MemberStatus>) => third({ status: statusOf(3, changes) });
const diagnosed = (changes: Partial<MemberDiagnosis>) => third({ diagnosis: diagnosisOf(changes) });
const disk = (changes: Partial<MemberDiagnosis['disk']>) =>
  diagnosed({ disk: { ...diagnosisOf().disk, ...changes } });
const well: Condition = { nowMs: 0, expiries: [], isIsolated: false, isRotating: false, warnings: [] };
const condition = (changes: Partial<Condition>) =>
  diagnosed({ concerns: concernsOf({ ...well, ...changes }) });
const nearlyFull = {
  name: 'a/',
  bytes: 810,
  keys: 81,
  maxBytes: null,
  maxKeys: 100,
  isCounting: false,
};
const backup = {
  url: 'file:///b',
  keyId: null,
  retentionMs: 1,
  isWriter: true,
  ageMs: 0,
  oldest: null,
  newest: null,
  problem: null,
};

/** The findings so many minutes after the counters have risen. */
async function after(minutes: number, changes: Partial<Counts>): Promise<string[]> {
  const clock = new ManualClock();
  let counts: Counts = {
    leaderChanges: 0,
    writesFailed: 0,
    pendingWrites: 0,
    handovers: 0,
    backupGaps: 0,
    calls: 0,
    callsFailed: 0,
    writes: 0,
    slowWrites: 0,
    flushes: 0,
    slowFlushes: 0,
  };
  const trends = new Trends(clock, () => counts);
  counts = { ...counts, ...changes };
  await clock.advance(minutes * 60_000);
  trends.stop();
  return diagnosed({ concerns: trends.concerns() });
}

test('doctor reports the condition of every alert', async () => {
  const alerts: Record<string, [string, string[]]> = {
    Down: ['reachable', doctor(three.map((each) => ({ ...each, ...down })))],
    NoLeader: [
      'leader',
      doctor([1, 2, 3].map((at) => examined(at, { status: statusOf(at, { isLeader: false, leader: 0n }) }))),
    ],
    QuorumAtRisk: ['quorum', third(down)],
    MemberDown: ['reachable', third(down)],
    MemberAlone: ['leader', status({ leader: 0n })],
    PeerUnreachable: [
      'peers',
      diagnosed({ peers: diagnosisOf().peers.map((peer) => ({ ...peer, problem: 'timed out' })) }),
    ],
    ManyLeaderChanges: ['elections', await after(15, { leaderChanges: 5 })],
    DiskHangs: ['disk', disk({ problem: 'the disk hangs' })],
    SlowDisk: ['slow flushes', await after(5, { flushes: 99, slowFlushes: 1 })],
    LeaderGaveWay: ['handovers', await after(15, { handovers: 1 })],
    SlowWrites: ['slow writes', await after(5, { writes: 99, slowWrites: 1 })],
    WritesPending: ['write queue', await after(5, { pendingWrites: 101 })],
    MemberLags: ['progress', doctor(three, [], 701)],
    WritesFail: ['failed writes', await after(10, { writesFailed: 6 })],
    CallsFail: ['failed calls', await after(5, { calls: 99, callsFailed: 5 })],
    SpaceLow: ['quota', status({ databaseInUseBytes: 1.61 * gib })],
    PrefixQuotaNearlyFull: [
      'prefix quotas',
      checkCluster(three, { quotas: [nearlyFull] }).flatMap(({ check, severity }) =>
        severity === 'ok' ? [] : check,
      ),
    ],
    DiskNearlyFull: ['disk', disk({ freeBytes: 9.9 * gib })],
    Alarm: ['alarms', doctor(three, [{ memberId: 1n, type: 'CORRUPT' }])],
    MemberIsolated: ['data', condition({ isIsolated: true })],
    Split: ['identity', status({ clusterId: 8n })],
    CheckFails: ['flush', disk({ flushMs: [100] })],
    CertificateExpires: [
      'certificate',
      condition({ expiries: [{ file: 'a', fromMs: 0, untilMs: 10 * 86_400_000 }] }),
    ],
    BackupBehind: [
      'backup',
      doctor(
        three.map((each) => ({ ...each, diagnosis: diagnosisOf({ backup: { ...backup, ageMs: 60_001 } }) })),
      ),
    ],
    BackupNotWritten: ['backup', diagnosed({ backup })],
    BackupGap: ['backup gaps', await after(60, { backupGaps: 1 })],
  };
  const rules = read('deploy/monitoring/rules.yaml');
  assert.deepEqual(
    Object.keys(alerts),
    rules.match(/(?<=- alert: )\w+/g)?.map((name) => name.replace('Quorate', '')),
  );
  for (const [alert, [check, found]] of Object.entries(alerts)) assert.ok(found.includes(check), alert);
});

/**
 * For each place in a file that can make a failure, in order, the alerts that report it. The concerns of a member are one such
 * place: `quorate_check_failing` has every concern that is a failure, so a new one needs no rule of its own.
 */
const alertsOfFailures: Readonly<Record<string, Readonly<Record<string, readonly string[]>>>> = {
  'agreement-checks.ts': { 'a backup that is not shared': ['BackupBehind'] },
  'cluster-rules.ts': {
    'a silent leader': ['Down', 'MemberDown'],
    'no leader': ['NoLeader'],
    quorum: ['NoLeader', 'QuorumAtRisk', 'DiskHangs'],
    'no list of alarms': ['NoLeader', 'WritesFail'],
    'an alarm': ['Alarm'],
  },
  'history-id-check.ts': { 'two histories': ['Split'] },
  'identity-check.ts': { 'two cluster ids': ['Split'], 'two clusters with one id': ['Split'] },
  'member-rules.ts': {
    reachable: ['Down', 'MemberDown', 'PeerUnreachable'],
    quota: ['SpaceLow'],
    'a disk that fails': ['CheckFails', 'DiskHangs'],
    'a full disk': ['DiskNearlyFull'],
    concerns: ['CheckFails', 'Alarm', 'MemberIsolated'],
  },
  'member-checks.ts': {
    service: ['NoLeader', 'MemberAlone', 'MemberLags', 'DiskHangs', 'MemberIsolated'],
    progress: ['MemberLags'],
    flush: ['CheckFails', 'SlowDisk'],
    peers: ['PeerUnreachable', 'MemberDown'],
    clock: ['CheckFails'],
  },
  'stale-check.ts': { STALE: ['Alarm'] },
  'backup-findings.ts': { 'a leader without a backup': ['BackupNotWritten'], age: ['BackupBehind'] },
};

test('every failure of doctor has an alert, which the tests of the rules make fire', () => {
  const folders = ['packages/cli/src/doctor', 'packages/admin/src/findings'];
  const files = [
    ...folders.flatMap((folder) => readdirSync(join(root, folder)).map((name) => `${folder}/${name}`)),
    'packages/cli/src/commands/doctor.ts',
  ].filter((file) => !file.endsWith('.test.ts'));
  // Every severity that is not literally `ok` or `warning` counts.
  const mayFail = /(\.found\(|(?<!readonly |found\()\b(level|severity):)(?!\s*'(ok|warning)',)/g;
  const found = files.flatMap((file) => {
    const places = read(file).match(mayFail);
    return places === null ? [] : [[file.split('/').at(-1), places.length]];
  });
  const listed = Object.entries(alertsOfFailures).map(([file, places]) => [file, Object.keys(places).length]);
  assert.deepEqual(
    Object.fromEntries(found),
    Object.fromEntries(listed),
    'give the new failure a metric and a rule, and list it',
  );
  const rules = read('deploy/monitoring/rules.yaml');
  const ruleTests = read('deploy/monitoring/rules.test.yaml');
  for (const [failure, alerts] of Object.values(alertsOfFailures).flatMap((places) =>
    Object.entries(places),
  )) {
    assert.ok(alerts.length > 0, failure);
    for (const alert of alerts) {
      assert.ok(rules.includes(`- alert: Quorate${alert}\n`), `${failure}: no rule ${alert}`);
      const fires = new RegExp(`labels: .*"Quorate${alert}"|alertname: Quorate${alert}\\s+exp_alerts`);
      assert.ok(fires.test(ruleTests), `${failure}: no test makes ${alert} fire`);
    }
  }
});

test('doctor forgets what is over, and passes what is within the limits', async () => {
  assert.deepEqual(await after(61, { backupGaps: 1, leaderChanges: 9, calls: 9, callsFailed: 9 }), []);
  assert.deepEqual(await after(5, { leaderChanges: 4, calls: 100, callsFailed: 5, pendingWrites: 100 }), []);
  assert.deepEqual(condition({}), []);
});

test('doctor reports a list with which a wiped member could bootstrap a second cluster', () => {
  assert.deepEqual(condition({ listsNoPeer: true }), ['settings']);
});

test('doctor reports what a member keeps warning about', () => {
  assert.deepEqual(condition({ isRotating: true, warnings: ['no audit log'] }), ['secret', 'log']);
});
