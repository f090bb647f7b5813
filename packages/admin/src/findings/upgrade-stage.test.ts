import assert from 'node:assert/strict';
import { test } from 'node:test';
import { upgradeStage } from './upgrade-stage.ts';

const a = { name: 'a', release: '0.2.0', versionMax: 3, isHolding: false };
const b = { ...a, name: 'b' };

test('the stage of an upgrade names the members that it waits for', () => {
  const cases = [
    [3, b, 'complete', '3, the highest that the members understand'],
    [3, { ...b, isHolding: true }, 'complete', '3, the highest that the members understand'],
    [3, { ...b, release: null, versionMax: null }, 'complete', '3, the highest that the members understand'],
    [2, { ...b, release: '0.1.0', versionMax: null }, 'mixed', '2; 3 needs a newer release on b'],
    [3, { ...b, versionMax: 4 }, 'mixed', '3; 4 needs a newer release on a'],
    [1, { ...b, release: null, versionMax: null }, 'waiting', '1; 3 waits for an answer from b'],
    [1, { ...b, isHolding: true }, 'held', '1; 3 is held back by b'],
    [1, b, 'pending', '1; it rises to 3 about 1h after the last restart of a member'],
  ] as const;
  for (const [version, other, stage, text] of cases) {
    const { advice, ...found } = upgradeStage(version, [a, other], '1h');
    assert.deepEqual(found, { stage, text });
    assert.equal(advice === null, stage === 'complete');
  }
});
