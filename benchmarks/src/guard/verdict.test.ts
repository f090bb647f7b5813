import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type Sample, successes } from '../comparison/sample.ts';
import { findLosses } from './verdict.ts';

const cpu = (us: number): Sample => ({ values: { 'pages/s': 1 / us, 'CPU µs/page': us } });
/** A pass in which the baseline needs 100 µs in each round. */
const pass = (...candidate: number[]): Sample[][] => candidate.map((us) => [cpu(us), cpu(100)]);

/** Judges a row beside an unchanged one, which must be measured once. Exactly these passes must be asked for. */
async function judge(...passes: Sample[][][]): Promise<string[]> {
  const asked: string[] = [];
  const findings = await findLosses(['puts', 'lists'], async (rows, number) => {
    asked.push(...rows);
    return rows.map((name) => ({ name, rounds: name === 'puts' ? pass(100) : (passes[number - 1] ?? []) }));
  });
  assert.deepEqual(asked, ['puts', ...passes.map(() => 'lists')]);
  return findings.map(({ row, reason }) => `${row}: ${reason}`);
}

test('a loss that shows twice is named', async () => {
  assert.deepEqual(await judge(pass(250), pass(121)), [
    'lists: 2.50 times the CPU µs/page, then 1.21 times the CPU µs/page',
  ]);
});

test('a gain passes at once', async () => {
  assert.deepEqual(await judge(pass(40)), []);
});

test('exactly a fifth more passes', async () => {
  assert.deepEqual(await judge(pass(120), pass(120)), []);
});

test('one disturbed round makes no suspect', async () => {
  assert.deepEqual(await judge(pass(100, 900, 105)), []);
});

test('a machine that slows down within a round makes no suspect', async () => {
  assert.deepEqual(await judge([...pass(100, 200), [cpu(200), cpu(200)]]), []);
});

test('a third pass decides between two that disagree', async () => {
  assert.deepEqual(await judge(pass(150), pass(100), pass(100)), []);
  assert.equal((await judge(pass(150), pass(100), pass(150))).length, 1);
});

test('a loss that noise has lessened in the first pass is found', async () => {
  assert.equal((await judge(pass(115), pass(130), pass(130))).length, 1);
});

test('a row that could not be measured does not pass', async () => {
  const withoutRequests = [[cpu(100), cpu(Number.POSITIVE_INFINITY)]];
  assert.match((await judge(pass(Number.NaN), withoutRequests)).join(), /unknown.*unknown/);
});

test('failed requests count against the candidate only', async () => {
  const load = { seconds: 1, requests: 1, p50Us: 1, p99Us: 1, cpuMs: 1, errors: 7, error: 'refused' };
  const failing = { ...cpu(100), loads: [load] };
  const rounds = [[failing, cpu(100)]];
  assert.match((await judge(rounds, rounds)).join(), /7 requests failed, such as: refused/);
  assert.deepEqual(await judge([[cpu(100), failing]]), []);
});

/** A turn on a schedule, in which each success costs the same CPU time. */
const turn = (requests: number, seconds: number, errors = 0): Sample =>
  successes({ seconds, requests, p50Us: 1, p99Us: 1, cpuMs: requests, errors, error: 'timeout' });

test('a lower rate of successes is named, although nothing fails or costs more', async () => {
  const rounds = [[turn(400, 8), turn(400, 2)]];
  assert.deepEqual(await judge(rounds, rounds), [
    'lists: 0.25 times the successes/s, then 0.25 times the successes/s',
  ]);
  assert.deepEqual(await judge([[turn(400, 2.1), turn(400, 2)]]), []);
});

test('a row with a rate of successes is also judged by its CPU time', async () => {
  const costly = { values: { ...turn(400, 2).values, 'CPU µs/request': 2000 } };
  const rounds = [[costly, turn(400, 2)]];
  assert.match((await judge(rounds, rounds)).join(), /2.00 times the CPU/);
});

test('a baseline that collapses makes no suspect', async () => {
  assert.deepEqual(await judge([[turn(400, 2), turn(100, 7, 300)]]), []);
  assert.deepEqual(await judge([[turn(400, 2), turn(0, 7, 400)]]), []);
});

test('a row without CPU time is not judged', async () => {
  assert.deepEqual(await judge([[{ values: { MiB: 200 } }, { values: { MiB: 100 } }]]), []);
});
