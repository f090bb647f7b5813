import assert from 'node:assert/strict';
import test from 'node:test';
import { QuorateError, type QuorateErrorCode } from '../quorate-error.ts';
import type { Advice, CallFailure } from '../transport/call-failure.ts';
import { type HealthState, RouteHealth } from './route-health.ts';

const tick = 10;
const events = {
  success: (health) => health.noteSuccess(),
  failure: (health) => health.noteFailure(0, () => 0),
  overdue: (health) => health.noteOverdue(tick),
  ended: (health) => health.noteOverdueEnded(),
  answer: (health) => health.noteAnswer(tick),
  overtaken: (health) => health.noteOvertaken(tick),
  replaced: (health) => health.noteReplaced(),
} satisfies Record<string, (health: RouteHealth) => void>;
type Event = keyof typeof events;

function after(...history: readonly Event[]): RouteHealth {
  const health = new RouteHealth();
  for (const event of history) events[event](health);
  return health;
}

function failure(code: QuorateErrorCode, advice: Advice): CallFailure {
  return { error: new QuorateError(code, code), advice };
}

test('each event leads from each state to the one that the design names', () => {
  const histories: Record<HealthState, Event[]> = {
    healthy: [],
    failing: ['failure'],
    overdue: ['overdue'],
    silent: ['overdue', 'overtaken'],
  };
  // An event that is not listed keeps the state.
  const transitions: Record<HealthState, Partial<Record<Event, HealthState>>> = {
    healthy: { failure: 'failing', overdue: 'overdue' },
    failing: { success: 'healthy', overdue: 'overdue' },
    overdue: { ended: 'healthy', overtaken: 'silent', replaced: 'silent' },
    silent: { ended: 'healthy', answer: 'overdue' },
  };
  for (const from of Object.keys(histories) as HealthState[]) {
    const history = histories[from];
    assert.equal(after(...history).state, from);
    for (const event of Object.keys(events) as Event[]) {
      if (event === 'ended' && !history.includes('overdue')) continue;
      assert.equal(after(...history, event).state, transitions[from][event] ?? from, `${from}, ${event}`);
    }
  }
});

test('a route is late from its first overdue attempt until its last one has ended', () => {
  const health = after('overdue');
  health.noteOverdue(tick + 1);
  health.noteOverdueEnded();
  assert.deepEqual([health.state, health.overdueSinceTick, health.takesCalls(0)], ['overdue', tick, false]);
  health.noteOverdueEnded();
  assert.deepEqual([health.state, health.takesCalls(0)], ['healthy', true]);
});

test('failures count again when the overdue attempts have ended', () => {
  assert.equal(after('failure', 'overdue', 'ended').state, 'failing');
  assert.equal(after('overdue', 'overtaken', 'failure', 'ended').state, 'failing');
  assert.equal(after('failure', 'overdue', 'success', 'ended').state, 'healthy');
});

test('a member that has answered since a request became overdue is only busy', () => {
  const health = after('overdue', 'answer', 'overtaken');
  assert.equal(health.state, 'overdue');
  health.noteOvertaken(tick + 1);
  assert.equal(health.state, 'silent');
});

test('silence is proven until the member answers', () => {
  assert.equal(after('overdue', 'overtaken', 'ended', 'overdue').state, 'silent');
  assert.equal(after('overdue', 'overtaken', 'ended', 'answer', 'overdue').state, 'overdue');
});

test('a failing route is avoided twice as long after each failure, for at most five seconds', () => {
  const health = new RouteHealth();
  const pausesMs = Array.from({ length: 7 }, () => {
    health.noteFailure(1_000, () => 1);
    return health.avoidUntilMs - 1_000;
  });
  assert.deepEqual(pausesMs, [200, 400, 800, 1_600, 3_200, 5_000, 5_000]);
  assert.deepEqual([health.takesCalls(5_999), health.takesCalls(6_000)], [false, true]);
  health.noteSuccess();
  assert.ok(health.takesCalls(1_000));
});

test('trouble lasts from the second failure on, or while an attempt is overdue', () => {
  assert.ok(!after('failure').hasLastingTrouble);
  assert.ok(after('failure', 'failure').hasLastingTrouble);
  assert.ok(after('overdue').hasLastingTrouble);
});

test('a trial ends with its race, or when its own copy fails', () => {
  const health = after('overdue');
  const [first, second] = [{ isOver: false }, { isOver: false }];
  health.noteTrial(first);
  health.noteFailedCopy(second);
  assert.equal(health.trial, first);
  health.noteFailedCopy(first);
  assert.equal(health.trial, null);
  health.noteTrial(second);
  second.isOver = true;
  assert.equal(health.trial, null);
});

test('a refusal outweighs the next probe if that only finds the member alive', () => {
  const health = new RouteHealth();
  const probed = (found: Parameters<RouteHealth['noteProbe']>[0], code?: QuorateErrorCode): number => {
    const before = health.served;
    if (code !== undefined) health.noteError(new QuorateError(code, code));
    health.noteProbe(found);
    return health.served - before;
  };
  assert.equal(probed('fails'), 0);
  for (const code of ['learner', 'no-leader', 'corrupt'] as const)
    assert.deepEqual([probed('alive', code), probed('alive'), probed('serves', code)], [0, 1, 1], code);
  assert.equal(probed('alive', 'wrong-password'), 1);
});

test('only the latest login counts as refused, and only if another member may take it', () => {
  const health = new RouteHealth();
  const refusal = failure('learner', 'next-endpoint');
  for (const next of [null, failure('wrong-password', 'give-up')]) {
    health.noteLogin(refusal);
    assert.equal(health.loginRefusal, refusal);
    health.noteLogin(next);
    assert.equal(health.loginRefusal, null);
  }
});
