import assert from 'node:assert/strict';
import { join } from 'node:path';
import { test } from 'node:test';
import manifest from '../package.json' with { type: 'json' };
import { checkReleaseNumber, readHistory } from './release-number.ts';

test('the packages have a number that no release has', () => {
  const history = readHistory(join(import.meta.dirname, '..'));
  assert(history.released.includes('0.1.0'));
  assert(history.sections.includes('1.0.0'));
  checkReleaseNumber(manifest.version, history);
});

test('a number is free only above all that are released', () => {
  const released = ['0.9.0', '0.10.0-rc.2'];
  const check = (version: string) => () => checkReleaseNumber(version, { released, sections: [version] });
  for (const version of ['0.8.5', '0.9.0', '0.9.0-rc.1', '0.10.0-rc.2'])
    assert.throws(check(version), /not free/);
  for (const version of ['0.10.0-rc.10', '0.10.0', '1.0.0']) assert.doesNotThrow(check(version));
});

test('changes are listed under the next number, and earlier sections are releases', () => {
  const check = (sections: string[]) => () => checkReleaseNumber('0.3.0', { released: ['0.1.0'], sections });
  assert.throws(check(['Unreleased', '0.3.0']), /must be "## 0\.3\.0"/);
  assert.throws(check(['0.3.0', '0.2.0', '0.1.0']), /has a release 0\.2\.0/);
});
