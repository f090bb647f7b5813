import assert from 'node:assert/strict';
import { test } from 'node:test';
import { needsOf, RangeRequest, tellEffects } from '@quorate/protocol';
import fc from 'fast-check';
import { toKey, toKeyRange } from '../key-range.ts';
import { StoreError } from '../store-error.ts';
import { commandBody } from '../testing/arbitraries.ts';
import { bytes, StoreDriver } from '../testing/store-driver.ts';

const everything = RangeRequest.create({ key: bytes('\x00'), rangeEnd: bytes('\x00') });

test('a command changes only the keys and grants only the leases that its row declares', () => {
  fc.assert(
    fc.property(fc.array(commandBody, { maxLength: 40, size: 'max' }), (bodies) => {
      const driver = new StoreDriver();
      const { store } = driver;
      const keys = () => new Map(store.range(everything).kvs.map((kv) => [toKey(kv.key), kv]));
      for (const body of bodies) {
        const [before, leasesBefore] = [keys(), new Set([...store.leases()].map(({ id }) => id))];
        const declared = { written: new Set(), deleted: [], granted: new Set(), ended: new Set() };
        tellEffects(body, {
          write: ({ key }) => declared.written.add(toKey(key)),
          delete: ({ key, rangeEnd }) => declared.deleted.push(toKeyRange(key, rangeEnd)),
          grantLease: (id) => declared.granted.add(id),
          endLease: (id) => declared.ended.add(id),
        });
        if (declared.written.size + declared.deleted.length > 0) assert(needsOf(body).expiry, body.$case);
        try {
          driver.execute(body);
        } catch (error) {
          if (!(error instanceof StoreError)) throw error;
        }
        const after = keys();
        for (const [key, { modRevision }] of after) {
          assert(before.get(key)?.modRevision === modRevision || declared.written.has(key), body.$case);
        }
        for (const [key, { lease }] of before) {
          const isInRange = declared.deleted.some(
            ({ start, end }) => key >= start && (end === null || key < end),
          );
          assert(after.has(key) || isInRange || declared.ended.has(lease), body.$case);
        }
        for (const { id } of store.leases())
          assert(leasesBefore.has(id) || declared.granted.has(id), body.$case);
      }
    }),
    { numRuns: 60 * Number(process.env['QUORATE_PROPERTY_FACTOR'] ?? 1) },
  );
});
