import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { OverloadPlan } from '../plan/plan.ts';
import { type KeyWrite, putUnit, type WriteKind } from '../workload/key-writes.ts';
import { checkKeyOrder } from './key-order.ts';
import { checkAllSucceed, checkSteadyRate, measurePeriods } from './steady-rate.ts';

const done = { key: 'k', askedMs: 0, endedMs: 1, outcome: 'done', error: null, answer: null } as const;

describe('the order of writes to a key', () => {
  /** `values` are those of the key from revision 1 on. Null is a deletion. */
  function judge(
    calls: (Partial<KeyWrite> & { kind: WriteKind })[],
    values: (number | null)[],
  ): string | null {
    const writes = calls.map((call, index) => ({ ...done, id: index + 1, ...call }));
    const events = values.map((value, index) => {
      const type = value === null ? ('delete' as const) : ('put' as const);
      return { revision: index + 1, key: 'k', type, state: `${value}, version 1`, previous: null };
    });
    return checkKeyOrder(writes, events)?.property ?? null;
  }
  const put = { kind: 'put' } as const;

  test('holds if every kind of write takes effect in its turn', () => {
    const calls = [
      put,
      { kind: 'increment' },
      { kind: 'expire', answer: true },
      { kind: 'remove' },
      put,
    ] as const;
    assert.equal(judge([...calls], [putUnit, putUnit + 2, putUnit + 2, null, 5 * putUnit]), null);
  });

  test('is broken by any kind that overtakes a put', () => {
    assert.equal(judge([put, put], [2 * putUnit, putUnit]), 'call-order');
    assert.equal(judge([put, { kind: 'increment' }], [2, putUnit]), 'call-order');
    assert.equal(judge([put, { kind: 'remove' }], [putUnit]), 'call-order');
    assert.equal(judge([put, { kind: 'delete', answer: { revision: 0 } }], [putUnit]), 'call-order');
    assert.equal(judge([put, { kind: 'expire', answer: false }], [putUnit]), 'call-order');
    assert.equal(
      judge([put, put, { kind: 'expire', answer: true }], [putUnit, putUnit, 2 * putUnit]),
      'call-order',
    );
  });

  test('lets a write with an unknown outcome come late, but not twice, and none with the outcome none', () => {
    const unknown = { ...put, outcome: 'unknown' } as const;
    assert.equal(judge([unknown, put], [2 * putUnit, putUnit]), null);
    assert.equal(judge([unknown, put], [putUnit, 2 * putUnit, putUnit]), 'call-outcome');
    assert.equal(judge([{ ...put, outcome: 'none' }], [putUnit]), 'call-outcome');
  });
});

describe('the rate under overload', () => {
  const plan: OverloadPlan = {
    fromMs: 0,
    forMs: 4000,
    clients: 1,
    keys: 1,
    capacityPerSecond: 2,
    timeoutMs: 1000,
    failovers: [],
  };
  const at = (endedMs: number, outcome: KeyWrite['outcome'] = 'done', tookMs = 10): KeyWrite => ({
    ...done,
    id: 1,
    kind: 'put',
    askedMs: endedMs - tookMs,
    endedMs,
    outcome,
  });
  const judge = (writes: KeyWrite[], judged = plan): string | null =>
    checkSteadyRate(judged, measurePeriods(judged, writes))?.property ?? null;
  const steady = [at(500), at(1500), at(2500), at(3500)];

  test('must be reached in each period, less the time of a failover', () => {
    assert.equal(judge(steady), null);
    assert.equal(judge(steady.slice(0, 3)), 'steady-rate');
    assert.equal(judge(steady.slice(1)), 'steady-rate');
    const failing = (atMs: number, forMs: number): OverloadPlan => ({
      ...plan,
      failovers: [{ atMs, forMs }],
    });
    assert.equal(judge(steady.slice(0, 3), failing(3000, 1000)), null);
    assert.equal(judge(steady.slice(0, 3), failing(3000, 100)), 'steady-rate');
    assert.equal(judge(steady.slice(0, 3), failing(2000, 1000)), 'steady-rate');
  });

  test('allows no failure of a load within the capacity', () => {
    const check = (writes: KeyWrite[]): string | null =>
      checkAllSucceed(measurePeriods(plan, writes))?.property ?? null;
    assert.equal(check(steady), null);
    assert.equal(check([...steady, at(1500, 'none')]), 'steady-rate');
    assert.equal(check([]), 'steady-rate');
  });

  test('leaves the others refused before their deadline, without an effect', () => {
    assert.equal(judge([...steady, at(1500, 'none')]), null);
    assert.equal(judge([...steady, at(1500, 'none', 1000)]), 'early-refusal');
    assert.equal(judge([...steady, at(1500, 'unknown')]), 'early-refusal');
    assert.equal(judge([...steady, { ...at(1500, 'unknown'), endedMs: null }]), 'early-refusal');
  });
});
