import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { OutageResult, Scenario, SpeedResult } from '../run/result.ts';
import { chartsOf } from './charts.ts';
import { formatHtml } from './html-report.ts';
import { describeScenarios } from './scenario-columns.ts';
import { outageTable, speedTable } from './tables.ts';

function scenarioOf(system: string, roundTripMs: number): Scenario {
  return { system, members: 3, roundTripMs, pace: { kind: 'clients', clients: 1 } };
}

function speedOf(system: string, roundTripMs: number, count: number): SpeedResult {
  const latencies = { count, p50: 1000, p90: 2000, p99: 3000, p999: 4000, max: 5000 };
  return {
    scenario: scenarioOf(system, roundTripMs),
    operations: [{ kind: 'all', perSecond: count, latencies }],
    distribution: count === 0 ? [] : [[50, 1000]],
    timeline: Array.from({ length: 10 }, () => count / 10),
    errors: {},
    cpuUsPerOperation: 12.4,
    flushesPerOperation: null,
    residentBytes: 100 * 2 ** 20,
    loadBusy: 0.1,
  };
}

function outagesOf(...gapsMs: readonly number[]): OutageResult {
  const outages = gapsMs.map((gapMs) => ({
    gapMs,
    gapStartMs: 0,
    isOpen: gapMs > 1000,
    answered: 10,
    errors: { other: { count: 1, example: 'refused' } },
    timeline: [gapMs, 0, 1],
    medianBeforeMs: 5,
    medianAfterMs: gapMs > 1000 ? null : 6,
    backAfterMs: gapMs > 1000 ? null : gapMs,
    leaderChanges: 1,
    isLeaseKept: gapMs < 1000,
  }));
  return { scenario: scenarioOf('a', 0), fault: 'kill', target: 'leader', outages };
}

test('a table has columns for what differs, and empty cells for what is unknown', () => {
  const { headings, rows } = speedTable([speedOf('a', 0, 100), speedOf('b', 0, 50)]);
  assert.equal(headings[0], 'SYSTEM');
  assert.deepEqual(rows, [
    ['a', '100', '1.00', '2.00', '3.00', '4.00', '5.00', '12', '', '100'],
    ['b', '50', '1.00', '2.00', '3.00', '4.00', '5.00', '12', '', '100'],
  ]);
});

test('what all scenarios have in common stands above the table', () => {
  const scenarios = [scenarioOf('a', 10), scenarioOf('b', 10)];
  assert.equal(describeScenarios(scenarios), 'members: 3, round trip: 10 ms, 1 client');
});

test('outages are told by their median, and a gap without an end by its least length', () => {
  const { rows } = outageTable([outagesOf(90, 2000, 100)]);
  assert.deepEqual(rows, [
    ['kill leader', '3', '100 ms', '90 ms', '> 2000 ms', '3', '30', '5 ms', '6 ms', 'not back', '3', '1'],
  ]);
});

test('charts compare systems over the round trip, and leave out what has no answers', () => {
  const speeds = [speedOf('a', 0, 100), speedOf('a', 10, 50), speedOf('b', 0, 0), speedOf('b', 10, 25)];
  const charts = chartsOf({ speeds, outages: [outagesOf(90, 2000, 100)] });
  const [throughput] = charts;
  assert.equal(throughput?.title, 'Throughput');
  assert.deepEqual(
    throughput.ticks?.map(({ label }) => label),
    ['0 ms', '10 ms'],
  );
  assert.deepEqual(throughput.series, [
    { name: 'a', ys: [100, 50] },
    { name: 'b', ys: [null, 25] },
  ]);
  for (const { title, xs, series } of charts) {
    for (const { ys } of series) assert.equal(ys.length, xs.length, title);
  }
  assert.deepEqual(charts.at(-1)?.series, [{ name: 'a', ys: [100, 0, 1] }], 'the median outage');
});

test('no text of a report becomes markup', () => {
  const table = { headings: ['<b>'], rows: [['a & "b"']], numbersFrom: 1 };
  const results = { speeds: [speedOf('</script>', 0, 1)], outages: [] };
  const page = formatHtml({ introduction: ['<i>'], table, notes: [] }, results);
  assert.match(page, /&lt;b&gt;[^]*a &amp; &quot;b&quot;/);
  assert.equal(page.match(/<\/script>/g)?.length, 3, 'of the data, of uPlot and of the page');
});
