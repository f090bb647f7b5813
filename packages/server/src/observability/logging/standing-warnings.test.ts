import assert from 'node:assert/strict';
import { test } from 'node:test';
import { createLogger } from './create-logger.ts';
import { StandingWarnings } from './standing-warnings.ts';

function open() {
  const time = { ms: 0 };
  const lines: string[] = [];
  const warnings = new StandingWarnings({ monotonicMs: () => time.ms });
  const log = createLogger(
    { name: 'a', logLevel: 'error', logFormat: 'json' },
    { write: (line) => lines.push(line) },
  );
  return { time, lines, warnings, logger: warnings.observe(log).child({ component: 'test' }) };
}

test('a standing warning counts until it is resolved, and its line names its own caller', () => {
  const { time, lines, warnings, logger } = open();
  logger.error({ standing: 'disk' }, 'no disk');
  time.ms += 1e12;
  assert.deepEqual(warnings.list(), ['no disk']);
  assert.match(lines.join(), /"caller":"logging\/standing-warnings\.test\.ts/);
  logger.debug({ resolved: 'disk' }, 'a disk');
  assert.deepEqual(warnings.list(), []);
});

test('any warning counts while it recurs, at any pace and below the log level', () => {
  for (const intervalMs of [1, 60_000, 86_400_000]) {
    const { time, warnings, logger } = open();
    for (const attempt of [1, 2, 3]) {
      assert.deepEqual(warnings.list(), []);
      logger.warn({}, `attempt ${attempt} failed`);
      time.ms += intervalMs;
    }
    assert.deepEqual(warnings.list(), ['attempt 3 failed']);
    time.ms += intervalMs + 120_000;
    assert.deepEqual(warnings.list(), []);
  }
});

test('a flood of warnings is bounded, and displaces no standing one', () => {
  const { warnings, logger } = open();
  logger.warn({ standing: 'disk' }, 'no disk');
  for (let count = 3; count < 900; count++) logger.warn({}, 'x'.repeat(count / 3));
  assert.deepEqual([warnings.list()[0], warnings.list().length], ['no disk', 65]);
});
