import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findOutdatedHost } from './shared-state.ts';

test('a host is refused if its release is before 2.0.0, and the error names both ways to upgrade', () => {
  for (const release of [undefined, '0.9.0', '1.0.0', '1.1.0']) {
    const error = findOutdatedHost({ pid: 7, release });
    assert.equal(error?.code, 'locked');
    assert.match(error.message, /process 7, .* to 2\.0\.0 first, or stop all of them/);
  }
  for (const release of ['2.0.0', '3.0.0-rc.1', '10.0.0'])
    assert.equal(findOutdatedHost({ pid: 7, release }), null);
});
