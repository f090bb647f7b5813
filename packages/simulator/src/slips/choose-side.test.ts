import assert from 'node:assert/strict';
import { test } from 'node:test';
import { chooseSide } from './choose-side.ts';
import { bootstrap } from './log-position.ts';
import { VolumeRecord } from './volume-record.ts';

/** The hosts that are kept if only host 0 has an entry of term 4, and the other two have seen these terms. */
function keptHosts(...otherTerms: number[]) {
  const third = { term: 3, index: 1, previous: bootstrap };
  const committed = { leadership: third, index: 5 };
  const ofLeader = { leadership: { term: 4, index: 6, previous: third }, index: 6 };
  const records = [4, ...otherTerms].map((term, host) => {
    const last = host === 0 ? ofLeader : committed;
    const record = {
      memberId: BigInt(host),
      term,
      last,
      durable: last,
      committed,
      electorates: [[0n, 1n, 2n]],
    };
    return [{ initialMember: { host } }, Object.assign(new VolumeRecord(), record)];
  });
  const side = chooseSide({ records, realEnd: committed }, 'real');
  return side?.volumes.map(({ initialMember }) => initialMember.host);
}

test('the kept side leaves out a leader only if no other volume of the side can have voted for it', () => {
  assert.deepEqual(keptHosts(4, 3), [0, 1, 2]);
  assert.deepEqual(keptHosts(3, 3), [1, 2]);
});
