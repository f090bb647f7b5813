import assert from 'node:assert/strict';
import test from 'node:test';
import { boundsPresets, formatBounds, parseBounds } from './bounds.ts';

test('bounds are a preset, changes, or both', () => {
  assert.deepEqual(parseBounds('elections'), boundsPresets.elections);
  assert.deepEqual(parseBounds('elections,crashes=2,duplicates=3,replication=vanilla,slowDisk=false'), {
    ...boundsPresets.elections,
    crashes: 2,
    duplicates: 3,
    replication: 'vanilla',
    slowDisk: false,
  });
  assert.deepEqual(parseBounds('termMax=3'), { ...boundsPresets.quick, termMax: 3 });
});

test('parseBounds reads the output of formatBounds', () => {
  for (const bounds of Object.values(boundsPresets))
    assert.deepEqual(parseBounds(formatBounds(bounds)), bounds);
});

const refused: readonly [string, RegExp][] = [
  ['fast', /no bounds are called "fast": there are quick, /],
  ['speed=1', /there is no bound "speed": there are start, members, /],
  ['crashes=many', /crashes is a number from 0 to 99, not "many"/],
  ['crashes=8', /crashes is at most 7/],
  ['members=0', /members is at least 1/],
  ['termMax=1', /termMax is at least 2/],
  ['duplicates=8', /duplicates is at most 7, or unlimited/],
  ['slowDisk=maybe', /slowDisk is true or false, not "maybe"/],
  ['preVote=false', /there is no bound "preVote"/],
  ['replication=fast', /replication is vanilla or pipelined, not "fast"/],
  ['start=late', /a search starts founded, elected, stalled, contested, succeeded, not "late"/],
  ['contested,members=5', /contested is for three members/],
  ['contested,termMax=3', /contested needs a termMax of 4/],
  ['everything,time=1', /elected needs a time of 2/],
  ['lease,time=3', /stalled needs a time of 4/],
  ['contested,time=2', /contested cannot be combined with time/],
  ['succession,time=2', /succeeded cannot be combined with time/],
  ['succession,termMax=2', /succeeded needs a termMax of 3/],
  ['succession,commands=0', /succeeded needs .* one of the commands/],
];

for (const [text, reason] of refused) {
  test(`"${text}" is refused`, () => {
    assert.throws(() => parseBounds(text), reason);
  });
}
