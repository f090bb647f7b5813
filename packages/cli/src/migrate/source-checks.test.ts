import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { MemberStatus } from '@quorate/client';
import { checkSource } from './source-checks.ts';
import type { SourceFacts } from './source-facts.ts';

/** The findings that are not `ok`, of a healthy source with these differences. */
function problems(status: Partial<MemberStatus>, differences: Partial<SourceFacts> = {}): string[] {
  const facts = {
    statuses: [{ version: '3.5.21', clusterId: 1n, errors: [], ...status }],
    silent: [],
    metrics: { status: 200, text: 'grpc_server_started_total{grpc_method="Snapshot"} 0\n' },
    v2Keys: { status: 404, text: '' },
    ...differences,
  } as SourceFacts;
  return checkSource(facts).flatMap(({ check, severity }) =>
    severity === 'ok' ? [] : `${check} ${severity}`,
  );
}

test('only etcd 3.4 to 3.7 without corrupt data can be moved', () => {
  assert.deepEqual(problems({}), []);
  for (const version of ['3.3.27', '3.8.0', '3.40.0'])
    assert.deepEqual(problems({ version }), ['version failure']);
  assert.deepEqual(problems({ errors: ['memberID:1 alarm:CORRUPT '] }), ['alarms failure']);
  assert.deepEqual(problems({ errors: ['memberID:1 alarm:NOSPACE '] }), ['alarms warning']);
});

test('what stays behind, works otherwise or could not be checked is a warning', () => {
  const v2Keys = { status: 200, text: '{"node":{"dir":true,"nodes":[{"key":"/a"}]}}' };
  assert.deepEqual(problems({}, { v2Keys }), ['v2 data warning']);
  const metrics = { status: 200, text: 'grpc_server_started_total{grpc_method="Defragment"} 1e+06\n' };
  assert.deepEqual(problems({}, { metrics }), ['use warning']);
  const none = { status: 0, text: 'socket hang up' };
  assert.deepEqual(problems({}, { silent: ['no answer'], v2Keys: none, metrics: none }), [
    'members warning',
    'v2 data warning',
    'use warning',
  ]);
});
