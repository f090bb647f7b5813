import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { ManualClock } from '@quorate/replica/testing';
import { createApi, serviceNames } from './api.ts';
import { CallStatistics } from './call-statistics.ts';
import { HealthMethods } from './health-methods.ts';
import { noDiagnosis } from '../testing/no-diagnosis.ts';
import { reportsOf } from '../testing/reports-of.ts';
import { RecordingLogger } from '../testing/recording-logger.ts';
import { testAccess, testAuthentication } from '../testing/test-authentication.ts';
import { SoloMember } from '../testing/solo-member.ts';

const page = readFileSync(new URL('../../../../docs/compatibility.md', import.meta.url), 'utf8');

/** The sections of the page by their headings. */
const sections = new Map(
  page.split('\n## ').map((text) => [text.slice(0, text.indexOf('\n')), text] as const),
);

const clock = new ManualClock();
const member = new SoloMember(clock);
const methods = createApi({
  requestMaxBytes: 1024 * 1024,
  member,
  health: new HealthMethods(serviceNames),
  watch: { progressIntervalMs: 1_000, fragmentBytes: 1_000, random: { integer: () => 0 } },
  stopping: new AbortController().signal,
  diagnosis: noDiagnosis,
  reports: reportsOf(member),
  access: testAccess(member, clock),
  authentication: testAuthentication(member, clock),
  guards: [],
  clock,
  logger: new RecordingLogger(),
  times: { timeoutMaxMs: 7_000, answerReserveMs: 150 },
  statistics: new CallStatistics(),
});

test('docs/compatibility.md has every method in one section, and names the missing ones as missing', () => {
  // Our own services are no part of etcd's API.
  const etcds = methods.filter(({ path }) => !path.startsWith('/quorate.'));
  for (const { path } of etcds) {
    const name = path.replace(/^.*\.(\w+\/\w+)$/, '$1');
    const found = [...sections].filter(([, text]) => text.includes(`\`${name}\``));
    // The handler of Downgrade says that there is nothing to prepare.
    const isBuilt = name !== 'Maintenance/Downgrade';
    assert.equal(found.length, 1, `${name} stands in ${found.length} sections`);
    assert.equal(found[0]?.[0] === 'Missing', !isBuilt, name);
  }
});
