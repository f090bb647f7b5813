import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { budgetMinBytes, defaultBudgetBytes, divideBudget } from './memory-budget.ts';
import { completeConfiguration } from './server-configuration.ts';

const mib = 1024 * 1024;
const requestBytes = 1.5 * mib;

function poolsInMib(budgetMib: number): number[] {
  return Object.values(divideBudget(budgetMib * mib).bytes).map((bytes) => bytes / mib);
}

test('the manual has the shares and the maxima of the pools, and the shares are the whole budget', () => {
  const page = readFileSync(
    new URL('../../../../docs/internals/enforcing-limits.md', import.meta.url),
    'utf8',
  );
  const rows = [...page.matchAll(/\| (\d+) % \| (\d+) MiB \|/g)];
  const column = (index: number): number[] => rows.map((row) => Number(row[index]));
  assert.deepEqual(column(1), poolsInMib(100));
  assert.deepEqual(column(2), poolsInMib(3_200));
  assert.deepEqual(column(2), poolsInMib(1_000_000));
  assert.equal(
    column(1).reduce((sum, percent) => sum + percent),
    100,
  );
});

test('the default follows the memory, is smaller inside another program, and has room for the largest request', () => {
  const defaults = (isEmbedded: boolean, request = requestBytes): number[] =>
    [128, 512, 2_048, 65_536].map((memory) => defaultBudgetBytes(memory * mib, request, isEmbedded) / mib);
  assert.deepEqual(defaults(false), [64, 96, 864, 32_608]);
  assert.deepEqual(defaults(true), [64, 64, 432, 1_024]);
  assert.deepEqual(defaults(false, 16 * mib), [413, 413, 864, 32_608]);
});

test('a budget without room for the largest request is refused', () => {
  const maxRequestBytes = 4 * mib;
  const memoryBudgetBytes = budgetMinBytes(maxRequestBytes);
  const configuration = completeConfiguration({ maxRequestBytes, memoryBudgetBytes });
  assert.equal(configuration.memoryBudgetBytes, memoryBudgetBytes);
  assert.throws(
    () => completeConfiguration({ maxRequestBytes, memoryBudgetBytes: 100 * mib }),
    /memory-budget-bytes \(100MiB\) has no room for a request of max-request-bytes \(4MiB\); set it to 113MiB or more/,
  );
});
