import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { doublings, Histogram } from './histogram.ts';

test('its counts are correct', () => {
  const bounds = doublings(0.5, 6);
  fc.assert(
    fc.property(fc.array(fc.oneof(fc.constantFrom(...bounds), fc.integer({ min: 0, max: 30 }))), (values) => {
      const histogram = new Histogram(bounds);
      for (const value of values) histogram.observe(value);
      for (const bound of bounds) {
        assert.equal(histogram.countUpTo(bound), values.filter((value) => value <= bound).length);
      }
      assert.equal(histogram.count, values.length);
      assert.equal(
        histogram.sum,
        values.reduce((sum, value) => sum + value, 0),
      );
    }),
  );
});
