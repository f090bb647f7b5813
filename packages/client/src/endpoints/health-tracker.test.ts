import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import path from 'node:path';
import test, { type TestContext } from 'node:test';
import { grpcStatus } from '@quorate/grpc/client';
import { toSettings } from '../client-options.ts';
import { ManualClock } from '../testing/manual-clock.ts';
import { judgeFailure } from '../transport/call-failure.ts';
import { refusalOf } from '../transport/transport-failure.ts';
import { Discovery } from './discovery.ts';
import { EndpointSet, type Route } from './endpoint-set.ts';
import { HealthTracker } from './health-tracker.ts';
import { LeaderTracker } from './leader-tracker.ts';
import { Pauses } from './pauses.ts';
import { RouteRepair } from './route-repair.ts';

/** Nothing connects to its endpoint. */
function track(context: TestContext): { tracker: HealthTracker; route: Route } {
  const settings = toSettings({ endpoints: ['127.0.0.1:1'], clock: new ManualClock() });
  const endpoints = new EndpointSet(settings);
  context.after(() => endpoints.close());
  const tracker = new HealthTracker(
    endpoints,
    new LeaderTracker(endpoints, settings),
    new RouteRepair(settings, endpoints, new Pauses(settings, endpoints)),
    new Discovery(settings, endpoints, { listMembers: () => Promise.resolve([]) }),
    settings.clock,
  );
  return { tracker, route: endpoints.routes[0] as Route };
}

test('only a failure that is no answer of a working member makes a route failing', (context) => {
  const cases = [
    ['call', grpcStatus.unavailable, 'etcdserver: no leader', 'failing'],
    ['call', grpcStatus.deadlineExceeded, 'late', 'failing'],
    ['call', grpcStatus.permissionDenied, 'etcdserver: permission denied', 'healthy'],
    ['stream', grpcStatus.unavailable, 'etcdserver: no leader', 'failing'],
    ['stream', grpcStatus.deadlineExceeded, 'late', 'healthy'],
    [
      'stream',
      grpcStatus.unavailable,
      'quorate: the login with which the stream was opened has ended',
      'healthy',
    ],
  ] as const;
  for (const [kind, code, message, state] of cases) {
    const { tracker, route } = track(context);
    const failure = refusalOf({ code, message, mayHaveEffect: false });
    const judged = judgeFailure(failure, 'read', route.endpoint.address, 1_000);
    if (kind === 'call') tracker.reportFailure(route, { deadlineMs: 1, timeoutMs: 1 }, failure, judged);
    else tracker.reportStreamFailure(route, failure, judged);
    assert.equal(route.health.state, state, `${kind}: ${message}`);
  }
});

test('any success makes a route healthy, but only one that needed a leader shows that it serves', (context) => {
  const { tracker, route } = track(context);
  tracker.reportUnavailable(route);
  tracker.reportSuccess(route, false);
  assert.deepEqual([route.health.state, route.health.served], ['healthy', 0]);
  tracker.reportSuccess(route, true);
  assert.equal(route.health.served, 1);
});

test('a member that has refused a new token gets one login', (context) => {
  const { tracker, route } = track(context);
  tracker.reportRefusedToken(route);
  assert.equal(tracker.takeLoginRoute(), route);
  assert.equal(tracker.takeLoginRoute(), null);
});

test('other folders only report what they saw, and change the health of no route', () => {
  const source = path.join(import.meta.dirname, '..');
  const changes = /\bhealth\.note|\bendpoints\.(succeeded|failed|leave|replace)\(|\.(retire|moveStreams)\(/;
  const folders = readdirSync(source, { recursive: true, encoding: 'utf8' })
    .filter((file) => file.endsWith('.ts') && changes.test(readFileSync(path.join(source, file), 'utf8')))
    .map((file) => (path.dirname(file) === 'endpoints' ? 'endpoints' : file));
  assert.deepEqual([...new Set(folders)], ['endpoints']);
});
