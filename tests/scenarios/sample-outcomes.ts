/** One test for each outcome, on which tests/system/scenarios.long.test.ts tries the runner. No suite runs this file. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { step } from '../system/harness/steps.ts';

test('passes', () => step(`The mode is ${process.env['QUORATE_REPLICATION']}.`));
test('fails', () => assert.fail('on purpose'));
test('crashes', () => process.exit(3));
test('is skipped', (context) => context.skip());
