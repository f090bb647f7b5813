import assert from 'node:assert/strict';
import { test } from 'node:test';
import { catalogOf } from '../format/catalog.ts';
import { newChainName, objectName, replacementCheck } from '../format/object-name.ts';
import { chooseSpan, stateAfterGap } from './choose-span.ts';

const old = {
  clusterId: 1n,
  chain: newChainName(0, 0),
  kind: 'snapshot',
  index: 5,
  revision: 5,
  wallMs: 9000,
  link: 0,
};
const underSlowClock = { ...old, chain: newChainName(9500, 0), index: 20, revision: 12, wallMs: 2000 };

async function newestBeside(firstIndex: number, index: number): Promise<number> {
  const segment = { ...old, kind: 'segment', firstIndex, index, revision: index, previousLink: 0 };
  const names = [old, segment, underSlowClock].map(objectName).toSorted();
  const { chains } = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
  return chooseSpan(chains, { kind: 'newest' }).span.end.revision;
}

test('a segment of another chain with a later date is a gap only after the first snapshot', async () => {
  assert.equal(await newestBeside(3, 5), 12);
  await assert.rejects(newestBeside(8, 9), /goes on to revision 9 .* but has a gap/);
});

test('the state after a gap may be in the chain that was replaced', async () => {
  const replacing = { ...old, chain: newChainName(900, replacementCheck(old.chain, 900)), wallMs: 1000 };
  const names = [{ ...old, index: 20, revision: 12 }, replacing].map(objectName).toSorted();
  const { chains } = await catalogOf(names.map((name) => ({ name, sizeBytes: 1 })));
  assert.equal(stateAfterGap(chains, chooseSpan(chains, { kind: 'revision', revision: 5 }))?.revision, 12);
});
