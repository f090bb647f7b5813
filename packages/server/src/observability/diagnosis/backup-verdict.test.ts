import assert from 'node:assert/strict';
import { test } from 'node:test';
import { backupVerdict, exposureConcerns } from './backup-verdict.ts';

const moment = (revision: number) => ({ revision, timeMs: revision });
const backup = {
  url: 'file:///b',
  keyId: '',
  retentionMs: 1,
  isWriter: true,
  ageMs: 0,
  problem: '',
  oldest: moment(1),
  newest: moment(9),
};

test('a broken chain is a failure, and holds nothing', () => {
  const verdict = backupVerdict(backup, { check: { kind: 'broken', problem: 'no snapshot' } }, 0);
  assert.deepEqual(verdict.backup, {
    ...backup,
    oldest: undefined,
    newest: undefined,
    problem: 'no snapshot',
  });
  assert.deepEqual(
    verdict.concerns.map(({ isFailure }) => isFailure),
    [true],
  );
});

test('an earlier gap is a warning, and the backup holds only what follows it', () => {
  const start = { index: 5, revision: 5, wallMs: 5, link: 0 };
  const verdict = backupVerdict(backup, { check: { kind: 'restorable', start, gap: 'no segment' } }, 0);
  assert.deepEqual(verdict.backup, { ...backup, oldest: moment(5) });
  assert.deepEqual(
    verdict.concerns.map(({ isFailure }) => isFailure),
    [false],
  );
});

test('a warning about lost moments says that the loss is past, and when the warning ends', () => {
  const week = { ...backup, retentionMs: 7 * 86_400_000, oldest: moment(5) };
  const [concern] = backupVerdict(week, {}, 6, 1).concerns;
  assert.match(concern.text, /^a past loss, .* ends by itself at about 1970-01-08T00:00:00Z/);
  assert.deepEqual(backupVerdict(week, {}, week.retentionMs + 5, 1).concerns, []);
  assert.deepEqual(backupVerdict(week, {}, 6, 5).concerns, []);
});

test('a leader that cannot look does not report a sound backup', () => {
  assert.match(backupVerdict(backup, { problem: 'denied' }, 0).backup?.problem ?? '', /denied/);
});

test('chains in clear beside an encrypted one are a warning that names the first three', () => {
  assert.deepEqual(exposureConcerns({ exposed: [] }), []);
  const [concern] = exposureConcerns({ exposed: ['7/a/', '7/b/', '7/c/', '7/d/'] });
  assert.equal(concern?.isFailure, false);
  assert.match(concern.text, /in clear beside an encrypted chain: 7\/a\/, 7\/b\/, 7\/c\/, and 1 more$/);
});
