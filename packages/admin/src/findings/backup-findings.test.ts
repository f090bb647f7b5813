import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkBackup } from './backup-findings.ts';
import type { BackupState } from './facts.ts';

const following: BackupState = {
  ...{ url: 's3://b/p', keyId: null, retentionMs: 3_600_000, isWriter: false },
  ...{ ageMs: 0, oldest: null, newest: null, problem: null },
};
const writing = {
  ...following,
  ...{ isWriter: true, oldest: { revision: 1, timeMs: 0 }, newest: { revision: 9, timeMs: 61_500 } },
};

/** The first member leads. */
function found(...backups: readonly (BackupState | null)[]): string[] {
  const members = backups.map((backup, index) => ({ name: `m${index + 1}`, isLeader: index === 0, backup }));
  return checkBackup({ members }).map(({ severity, text }) => `${severity}: ${text}`);
}

test('a cluster without a backup has no finding, and a working backup says what it holds', () => {
  assert.deepEqual(found(null, null), []);
  assert.deepEqual(found({ ...writing, ageMs: 2_000 }, following), [
    'ok: the backup in s3://b/p holds revisions 1 to 9 (1970-01-01T00:00:00Z to 1970-01-01T00:01:01Z)',
  ]);
});

test('a failed upload is a warning at once, and an old backup a failure', () => {
  assert.deepEqual(found({ ...writing, problem: 'denied' }), [
    'warning: the backup in s3://b/p has failed: denied',
  ]);
  assert.deepEqual(found({ ...writing, ageMs: 600_000, isAgeExact: true }), [
    'failure: the backup in s3://b/p lacks the changes of the last 10 min',
  ]);
  assert.deepEqual(found({ ...writing, ageMs: 600_000 }), [
    'failure: the backup in s3://b/p lacks the changes of the last 10 min at least',
  ]);
});

test('members that differ in URL, key or retention are named', () => {
  for (const change of [{ url: 's3://b/q' }, { keyId: 'ab' }, { retentionMs: 3_660_000 }]) {
    const [, difference = ''] = found(writing, following, { ...following, ...change });
    assert.match(difference, /^warning: .* \(m1, m2: s3:\/\/b\/p, no key, kept for 1h; m3: /);
  }
});

test('a leader without the option is a failure', () => {
  assert.match(
    found(null, following).join('\n'),
    /^failure: .* leader m1 has no .*\nwarning: .*m1: no backup/,
  );
});

test('a follower that cannot use the bucket is named', () => {
  const [, second] = found(writing, { ...following, problem: 'denied' });
  assert.equal(second, 'warning: m2 cannot use the backup: denied');
});

test('a follower that misses what the leader has written is named', () => {
  const missing = { ...following, ageMs: 240_000 };
  assert.match(found(writing, missing).join(), /warning: the backup that m2 sees .* last 4 min/);
  assert.equal(found({ ...writing, ageMs: 240_000 }, missing).length, 1, 'the leader has the cause');
});
