import assert from 'node:assert/strict';
import { test } from 'node:test';
import { removalOf } from './removal.ts';
import { memberOf, reportOf, silentMember } from './testing/reports.ts';

test('a removal says what is left', () => {
  const [first, second, third] = [memberOf(1), memberOf(2), memberOf(3)];
  const report = reportOf(second, first, third);
  assert.match(
    removalOf(third, report).consequences.join(' '),
    /2 voters are left, and one more failure stops writes/,
  );
  assert.match(removalOf(first, report).consequences.join(' '), /first hands over leadership/);
  const learner = memberOf(4, { isLearner: true });
  assert.match(
    removalOf(learner, reportOf(first, second, third, learner)).consequences.join(' '),
    /has no vote/,
  );
  assert.match(removalOf(second, reportOf(first, second)).consequences.join(' '), /Only 1 voter is left/);
});

test('a removal that would end writes is refused', () => {
  const [first, second, lost] = [memberOf(1), memberOf(2), silentMember(3)];
  assert.equal(removalOf(lost, reportOf(first, second, lost)).isHarmful, false);
  assert.equal(removalOf(second, reportOf(first, second, lost)).isHarmful, true, '1 of 2 would answer');
  assert.equal(
    removalOf(lost, reportOf(first, lost, silentMember(2))).isHarmful,
    true,
    'nobody can decide it',
  );
  assert.equal(removalOf(first, reportOf(first)).isHarmful, true, 'it is the last one');
});
