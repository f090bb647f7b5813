import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CommandBody, encodeCommand, MemoryEngine, Store, toKey } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import type { LeaseRecord } from '../workload/lease-record.ts';
import { clockErrorMs } from './clock-error.ts';
import type { LeaseEnd } from './lease-ends.ts';
import { checkLeaseKeys } from './lease-keys.ts';
import { checkLeasesOverdue } from './lease-overdue.ts';
import { checkLeasePromises } from './lease-promises.ts';

const second = 1_000_000;

function record(promisedUs: number[]): LeaseRecord {
  return { id: 7n, client: 'l0', ttlSeconds: 10, promisedUs };
}

test('finds a lease that ends early, and a renewal after the end', () => {
  const property = (end: LeaseEnd | null, ...promisedUs: number[]): string | null =>
    checkLeasePromises([record(promisedUs)], () => end, 1)?.property ?? null;
  assert.equal(property(null, 0), null);
  assert.equal(property({ kind: 'expired', atUs: 10 * second }, 0), null);
  assert.equal(property({ kind: 'expired', atUs: 10 * second }, 0, second), 'lease-promise');
  assert.equal(property({ kind: 'revoked', atUs: 5 * second }, 0), null);
  assert.equal(property({ kind: 'revoked', atUs: 5 * second }, 0, 6 * second), 'lease-promise');
  const fast = checkLeasePromises([record([0])], () => ({ kind: 'expired', atUs: 9.5 * second }), 1.08);
  assert.equal(fast, null, 'the fastest clock counts');
});

test('a wrong clock excuses only the early end of keys under a new leader', () => {
  const isFine = (isForKeys: boolean, sinceUs: number, errorMs: number): boolean => {
    const end = { kind: 'expired', atUs: 5 * second, leader: { sinceUs, clockErrorMs: errorMs } } as const;
    return checkLeasePromises([{ ...record([second]), isForKeys }], () => end, 1) === null;
  };
  assert(isFine(true, 2 * second, 6_000));
  assert(!isFine(true, 2 * second, 5_999));
  assert(!isFine(true, 0, 6_000));
  assert(!isFine(false, 2 * second, 6_000));
});

test('slow clocks do not lengthen a TTL that a new leader takes from the wall-clock time', () => {
  const isFine = (isForKeys: boolean, atUs: number): boolean => {
    const end = { kind: 'expired', atUs, leader: { sinceUs: second, clockErrorMs: 0 } } as const;
    return checkLeasePromises([{ ...record([0]), isForKeys }], () => end, 0.93) === null;
  };
  assert(isFine(true, 10 * second));
  assert(!isFine(true, 10 * second - 1));
  assert(!isFine(false, 10 * second));
});

test('a key keeps its whole TTL and need not keep more, if its only leader has a slow clock', () => {
  const isFine = (atUs: number): boolean => {
    const end = { kind: 'expired', atUs, leader: { sinceUs: 0, clockErrorMs: 500 } } as const;
    return checkLeasePromises([{ ...record([second]), isForKeys: true }], () => end, 0.953) === null;
  };
  assert(isFine(11 * second));
  assert(!isFine(11 * second - 1));
});

test('one wrong clock among three excuses no more than the tolerance', () => {
  const errorOf = (...jumps: number[]): number =>
    clockErrorMs(
      jumps.map((ms) => ({ lowMs: Math.min(0, ms), highMs: Math.max(0, ms) })),
      jumps.length,
    );
  assert.equal(errorOf(0, 0, 0), 0);
  assert.equal(errorOf(0, 0, 1_000), 1_000);
  assert.equal(errorOf(-60_000, 0, 60_000), 2_000);
  assert.equal(errorOf(0, 60_000, 60_000), 60_000);
  assert.equal(errorOf(60_000), 60_000);
});

test('finds a lease that does not end', () => {
  const after = (servingMs: number, slowestRate = 1): string | null =>
    checkLeasesOverdue([record([])], servingMs, slowestRate)?.property ?? null;
  assert.equal(after(11_000), null);
  assert.equal(after(17_000), 'lease-overdue');
  assert.equal(after(17_000, 0.9), null, 'the slowest clock counts');
});

test('finds keys and leases that disagree', () => {
  const store = Store.open(new MemoryEngine());
  const apply = (body: CommandBody): void => {
    const data = encodeCommand({ requestId: undefined, body });
    store.apply([{ index: store.appliedIndex + 1, term: 1, data }]);
  };
  apply({ $case: 'leaseGrant', leaseGrant: { ID: 7n, TTL: 10 } });
  const key = Uint8Array.of(1);
  apply({ $case: 'put', put: PutRequest.create({ key, lease: 7n }) });
  assert.equal(checkLeaseKeys(store), null);
  const lease = store.lease(7n) ?? assert.fail();
  const seen = (leases: readonly (typeof lease)[], isEmptied = false): string | null => {
    const wrong = {
      appliedIndex: 2,
      range: (request: Parameters<Store['range']>[0]) => store.range(request),
      lease: (id: bigint) => leases.find((each) => each.id === id),
      leases: () => leases,
      emptiedLease: () => (isEmptied ? { ttlSeconds: 10, endDateMs: 0 } : undefined),
    };
    return checkLeaseKeys(wrong)?.property ?? null;
  };
  assert.equal(seen([lease]), null);
  assert.equal(seen([]), 'lease-keys');
  assert.equal(seen([lease], true), 'lease-keys');
  assert.equal(seen([{ ...lease, keys: new Set() }]), 'lease-keys');
  assert.equal(seen([{ ...lease, keys: new Set([toKey(key), 'other']) }]), 'lease-keys');
});
