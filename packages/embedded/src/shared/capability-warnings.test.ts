import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CapabilityWarnings } from './capability-warnings.ts';

function watch(own) {
  const warnings = new CapabilityWarnings(new Map(Object.entries(own)));
  return (seconds, capabilities, more = {}) =>
    warnings
      .see({ pid: 7, capabilities, isSelf: false, obstacle: null, ...more }, seconds * 1000)
      .map(({ message }) => message)
      .join('\n');
}

test('a capability that all hosts have lacked for a minute gives one warning, with the option and the host', () => {
  const see = watch({ listeners: 'listenClientUrls', engine: 'engine' });
  assert.equal(see(0, ['engine'], { obstacle: 'it has no backup' }) + see(59, ['engine']), '');
  assert.match(see(60, ['engine'], { pid: 8 }), /^listenClientUrls has no effect, .* process 8, [^\n]*$/);
  assert.equal(
    see(61, ['engine']) + see(62, ['engine', 'listeners']) + see(63, ['engine']) + see(200, ['engine']),
    '',
  );
});

test('a rolling deployment gives no warning, however often it repeats', () => {
  const see = watch({ quota: 'quota' });
  for (let seconds = 0; seconds < 1_000; seconds += 100)
    assert.equal(see(seconds, []) + see(seconds + 59, []) + see(seconds + 60, ['quota']), '');
});

test('a backup warns at once if it gets no handover, and after a minute if the handover does not come', () => {
  const see = watch({ backup: 'backupUrl' });
  assert.equal(see(0, []), '');
  assert.match(
    see(0, [], { obstacle: 'a handover has failed' }),
    /^backupUrl .* process 7, .*, and a handover has failed/,
  );
  const patient = watch({ backup: 'backupUrl' });
  assert.equal(patient(0, []), '');
  assert.match(patient(60, []), /^backupUrl has no effect/);
});

test('a host without a backup warns a minute after it has followed one with a backup', () => {
  const [see, own] = [watch({}), { pid: 8, isSelf: true, obstacle: 'it has no backup' }];
  assert.equal(see(0, [], own) + see(100, [], own) + see(101, ['backup']), '');
  assert.equal(see(102, [], { pid: 9 }) + see(200, [], { pid: 9 }) + see(201, [], own), '');
  assert.match(see(261, [], own), /^the backup has stopped: process 7 had .* now process 8,/);
});
