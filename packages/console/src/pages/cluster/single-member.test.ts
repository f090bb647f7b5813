import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { BackupState } from '@quorate/admin/findings';
import type { MemberState } from '../../api/cluster-report.ts';
import type { Job, JobRun } from '../live/jobs/job-api.ts';
import { findingsOf } from './findings.ts';
import { healthOf, remarksOn } from './health.ts';
import { backupAnswer, jobsAnswer, spaceAnswer, withoutLoneVoter } from './single-member.ts';
import { memberOf, reportOf, stateOf } from './testing/reports.ts';

const moment = { revision: 50, timeMs: 0 };
const working: BackupState = {
  ...{ url: 's3://b', keyId: null, retentionMs: 60_000, isWriter: true, ageMs: 0 },
  ...{ oldest: moment, newest: moment, problem: null },
};

function judge(changes: Partial<MemberState>, alarms: readonly string[] = []) {
  const state = stateOf({ backup: working, ...changes });
  const report = reportOf(memberOf(1, { state, alarms }));
  const found = withoutLoneVoter(findingsOf(report, 0));
  const backup = backupAnswer({ report, findings: found, receivedMs: 0 }, state);
  const findings = [...found, ...(backup.remarks ?? [])];
  const remarks = remarksOn(report, findings);
  return { ...healthOf(report, findings), backup, remarks, space: spaceAnswer(state, findings) };
}

test('a single member is warned about its backup only if that is missing, late or failing', () => {
  const folder = (argument: string) => [{ name: 'backup-dir', effect: '', argument }];
  for (const [changes, level, headline] of [
    [{}, 'ok', 'Up to date'],
    [{ backup: { ...working, ageMs: 5_000 } }, 'ok', 'On schedule'],
    [{ backup: { ...working, ageMs: 40_000 } }, 'warning', '40 s behind'],
    [{ backup: { ...working, ageMs: 600_000 } }, 'failure', '10 min behind'],
    [{ backup: { ...working, problem: 'denied' } }, 'warning', 'Failing'],
    [{ backup: { ...working, oldest: null, newest: null } }, 'warning', 'Starting'],
    [{ revision: 51 }, 'ok', 'On schedule'],
    [{ backupLoss: 'some moments are lost' }, 'warning', 'Up to date'],
    [{ backup: null, settings: folder('') }, 'warning', 'None'],
    [{ backup: null, settings: folder('/snapshots') }, 'ok', 'Snapshots only'],
    [{ backup: null }, 'warning', 'Not continuous'],
  ] as const) {
    const found = judge(changes);
    const expected = [level, headline, level === 'ok' ? 0 : 1];
    assert.deepEqual([found.level, found.backup.headline, found.remarks.length], expected);
  }
});

test('lost moments leave the card of a working backup calm', () => {
  const { sentence, backup } = judge({ backupLoss: 'some moments are lost' });
  assert.deepEqual([sentence, backup.level], ['The store and its backup work.', 'ok']);
});

test('a single member that cannot write does not count as running, and is not to be removed', () => {
  const hung = judge({ diskHungMs: 5_000 });
  assert.equal(hung.sentence, 'The store cannot write.');
  assert.match(hung.remarks.find(({ check }) => check === 'disk')?.advice ?? '', /restore a backup/);
  assert.equal(judge({ leader: null }).sentence, 'The store is starting.');
  const full = judge({}, ['NOSPACE']);
  assert.deepEqual([full.level, full.space.level], ['failure', 'failure']);
});

test('the space is judged by the quota and by the disk', () => {
  const { level, headline } = judge({ sizeInUseBytes: 85, sizeMaxBytes: 100 }).space;
  assert.deepEqual([level, headline], ['warning', '85 % full']);
  assert.equal(judge({ diskFreeBytes: 0 }).space.level, 'failure');
  assert.equal(judge({ sizeMaxBytes: 0, diskTotalBytes: 0 }).space.level, 'ok');
});

test('a job has failed if its latest run threw or lost its process', () => {
  const job = (
    state: JobRun['state'],
    runningOn: string | null = null,
    error: string | null = null,
  ): Job => ({
    ...{ name: state, namespace: '', path: '', expression: '', timeZone: '', nextDue: null, runningOn },
    latestRun: { state, process: '', attempt: 1, lease: '', startedAt: '', endedAt: null, error },
  });
  const well = [job('succeeded'), job('running', 'host:1')];
  assert.equal(jobsAnswer(well, []).level, 'ok');
  const failed = [job('failed', null, 'x'.repeat(500)), job('running'), job('abandoned'), job('failed')];
  const { headline, details } = jobsAnswer([...well, ...failed], []);
  assert.equal(headline, '4 of 6 failed');
  assert.deepEqual(details, [
    `failed: ${'x'.repeat(200)}…`,
    'running: the run did not finish',
    'abandoned: the run did not finish',
    '1 more.',
  ]);
});
