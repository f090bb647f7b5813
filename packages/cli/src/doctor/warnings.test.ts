import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';

/** The line repeats while its cause lasts, so `StandingWarnings` has it from the third time on. */
const recurs = 'log';
/** The member does not serve at that time. */
const down = 'reachable';
/** It is over when it is logged. */
const event = null;

/**
 * For each warning or error in a file, in order, the check of doctor that reports it. A lasting condition that is logged
 * once needs the field `standing` instead of an entry here: see `StandingWarnings`.
 */
const checks: Readonly<Record<string, readonly (string | null)[]>> = {
  'api/src/auth/auth-methods.ts': [recurs],
  'api/src/calls/share-warning.ts': [recurs],
  'api/src/clients/connect-failures.ts': ['clients'],
  'api/src/maintenance/backup-stream.ts': [recurs],
  'api/src/maintenance/free-space.ts': [event],
  'api/src/pipeline/pipeline.ts': [recurs],
  'api/src/slow/slow-log.ts': ['slow requests'],
  'backup/src/etcd/export-stream.ts': [event],
  'cli/src/commands/serve.ts': ['log', down],
  'cli/src/serve/logged-warnings.ts': [event],
  'cli/src/serve/service-manager.ts': [event],
  'cli/src/self-admission/self-admission.ts': [down, down, down],
  'replica/src/driver/driver.ts': [down],
  'replica/src/driver/event-log.ts': [event],
  'replica/src/driver/message-check.ts': [recurs],
  'replica/src/health/health.ts': ['handovers', 'disk'],
  'replica/src/history/history-retention.ts': [recurs],
  'replica/src/integrity/alarms.ts': ['alarms', 'alarms'],
  'replica/src/integrity/corruption-check.ts': [recurs, 'alarms'],
  'replica/src/integrity/state-repair.ts': ['data'],
  'replica/src/leases/expiry-gate.ts': ['clock'],
  'replica/src/leases/ownership-times.ts': [down],
  'replica/src/member-data.ts': [event, down, event],
  'replica/src/membership/start/bootstrap-guard.ts': ['backup', 'backup'],
  'replica/src/opening/restore-state.ts': [event, event, event, down],
  'replica/src/shipper/chain-finder.ts': [event],
  'replica/src/shipper/shipper.ts': [down, event, 'backup gaps', 'backup'],
  'replica/src/snapshot/log-compactor.ts': [recurs],
  'replica/src/snapshot/remove-files.ts': [recurs],
  'replica/src/snapshot/snapshot-maker.ts': [recurs],
  'replica/src/snapshot/snapshot-receiver.ts': [recurs],
  'replica/src/snapshot/snapshot-source.ts': [event, event, event, recurs],
  'server/src/fronts/http/http-server.ts': [recurs],
  'server/src/fronts/memcached/connection.ts': [recurs],
  'server/src/lifecycle/announce.ts': ['tls'],
  'server/src/lifecycle/change-engine.ts': [event],
  'server/src/lifecycle/joining/replace-member.ts': [down, event],
  'server/src/lifecycle/joining/replacement-request.ts': [event],
  'server/src/lifecycle/joining/start-after-restore.ts': [event],
  'server/src/lifecycle/recovery/restart-alone.ts': [down],
  'server/src/lifecycle/repairing-server.ts': [down, down, down],
  'server/src/network/listen/descriptor-reserve.ts': [recurs],
  'server/src/network/listen/refusal-log.ts': [recurs],
  'server/src/network/peer/peer-channel.ts': ['peers', 'peers', 'peers'],
  'server/src/network/peer/tcp-peer-transport.ts': [recurs, 'peers'],
  'server/src/network/tls/current-credentials.ts': ['certificate'],
  'server/src/observability/audit-log.ts': [down, event],
  'server/src/platform/guarded-file-system.ts': [down],
  'server/src/server.ts': [down, 'log'],
};

const packages = join(import.meta.dirname, '../../..');
const sources = ['admin', 'api', 'backup', 'cli', 'replica', 'server']
  .flatMap((name) =>
    readdirSync(join(packages, name, 'src'), { recursive: true, encoding: 'utf8' }).map(
      (file) => `${name}/src/${file.replaceAll('\\', '/')}`,
    ),
  )
  // Loggers only pass on the lines of others.
  .filter((file) => file.endsWith('.ts') && !/\.test\.ts$|\/(testing|logging)\/|-logger\.ts$/.test(file))
  .map((file) => ({ file, text: readFileSync(join(packages, file), 'utf8') }));

test('every warning of a member is standing, or is listed with the check that reports it', () => {
  const found = sources.flatMap(({ file, text }) => {
    const calls = text.match(/[lL]ogger(\??\.(warn|error)|\[[^\]]+\])\([^;]*/g) ?? [];
    const { length } = calls.filter((call) => !/\bstanding:/.test(call));
    return length === 0 ? [] : [[file, length]];
  });
  const listed = Object.entries(checks).map(([file, { length }]) => [file, length]);
  assert.deepEqual(Object.fromEntries(found), Object.fromEntries(listed));
});

test('doctor has every listed check', () => {
  const known = sources
    .filter(({ file }) => /\/(doctor|diagnosis|findings)\//.test(file))
    .flatMap(({ text }) => text.match(/(?<=Check\('|check: ')[^']+/g) ?? []);
  for (const check of Object.values(checks).flat())
    assert.ok(check === event || known.includes(check), String(check));
});

test('every standing warning can be resolved, or is known to last until a restart', () => {
  const keys = (field: string): readonly string[] =>
    sources.flatMap(({ text }) => text.match(new RegExp(`(?<=\\b${field}: ['\`])[^'\`]+`, 'g')) ?? []);
  const untilRestart = [
    'engine',
    'force-new-cluster',
    'founding-note',
    'publication',
    'renewals',
    'reused-revisions',
    'shared-backup',
  ];
  assert.deepEqual(new Set(keys('standing')), new Set([...keys('resolved'), ...untilRestart]));
});
