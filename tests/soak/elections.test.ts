import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Elections } from './elections.ts';

const at = (ms: number, msg: string, term?: number) => ({ ts: new Date(ms).toISOString(), msg, term });
const leads = (ms: number, name: string, term: number) => at(ms, `${name} leads in term ${term}`, term);

test('counts each new leader once, as explained by a fault, as an election or as a handover', async () => {
  let nowMs = 1_000;
  const elections = new Elections(() => nowMs);
  nowMs = 10_000;
  await elections.explainBy(async () => (nowMs = 12_000));
  const m1 = [
    leads(500, 'm1', 1),
    leads(13_000, 'm2', 2),
    leads(30_001, 'm1', 3),
    at(39_000, 'transferring leadership to m2'),
    leads(40_000, 'm2', 4),
    leads(41_000, 'm1', 6),
  ];
  const m2 = [leads(13_001, 'm2', 2), at(29_000, 'now candidate'), leads(30_000, 'm1', 3)];
  const logs = [
    { name: 'm1', lines: m1 },
    { name: 'm2', lines: m2 },
  ];
  assert.deepEqual(elections.read(logs)[0], {
    summary: 'election at 1970-01-01T00:00:30.000Z: m1 leads in term 3',
    lines: ['-1000 ms m2: now candidate', '0 ms m2: m1 leads in term 3'],
  });
  assert.deepEqual(elections.read(logs), []);
  assert.equal(
    elections.describe(),
    'New leaders: 1 after faults; without a fault 2 by election and 1 by handover.',
  );
});
