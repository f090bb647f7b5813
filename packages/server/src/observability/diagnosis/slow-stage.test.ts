import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RequestSummary } from '@quorate/api';
import { ManualClock, silentLogger } from '@quorate/replica/testing';
import { StandingWarnings } from '../logging/standing-warnings.ts';
import { slowStageConcerns } from './slow-stage.ts';

const most = { stage: 'flush', count: 38 } as const;
const slow: RequestSummary = { count: 900, slowCount: 40, slowSeconds: 12, slowTimeShare: 0.8, most };

test('many slow requests are a warning that names their stage', () => {
  assert.deepEqual(slowStageConcerns(slow, 100), [
    {
      check: 'slow requests',
      isFailure: false,
      text: '40 of 900 requests in the last minute took over 100 ms, 38 of them mostly in flush',
      advice: 'The disk of this member is slow. Give it a disk of its own, preferably an SSD.',
    },
  ]);
});

test('one stall, a few slow requests, and rare ones among very many are no concern', () => {
  for (const changes of [{ slowSeconds: 4 }, { slowCount: 9 }, { slowTimeShare: 0.09 }])
    assert.deepEqual(slowStageConcerns({ ...slow, ...changes }, 100), []);
});

test('the lines about slow requests are not reported a second time as a recurring warning', () => {
  const warnings = new StandingWarnings(new ManualClock());
  const logger = warnings.observe(silentLogger);
  for (let line = 0; line < 3; line += 1) logger.warn({ client: '10.0.0.8' }, 'slow request');
  assert.deepEqual(warnings.list(), []);
});
