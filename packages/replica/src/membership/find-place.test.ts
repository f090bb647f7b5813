import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type MemberAddress, toLogIndex, toMemberId } from '@quorate/raft';
import { type Description, findPlace, type Seeker } from './find-place.ts';

const at = (id: bigint, url: string): MemberAddress => ({ id: toMemberId(id), name: url, peerUrls: [url] });
const [a, b, c, successor] = [at(1n, 'a'), at(2n, 'b'), at(3n, 'c'), at(4n, 'a')];
const ids = { clusterId: 7n, memberId: a.id };
const empty: Description = { clusterId: 7n, settled: null, started: [], isIncomplete: false };

function running(voting: MemberAddress[], learning: MemberAddress[] = []): Description {
  const [voters, learners] = [voting.map(({ id }) => id), learning.map(({ id }) => id)];
  const addresses = [...voting, ...learning];
  const configuration = { voters, learners, outgoingVoters: [], learnersNext: [], addresses };
  return { ...empty, started: voters, settled: { index: toLogIndex(5), configuration } };
}

async function decide(answers: Record<string, Description>, seeker: Partial<Seeker> = {}): Promise<string> {
  const place = await findPlace({
    ...{
      name: 'a',
      peerUrl: 'a',
      others: ['b', 'c'],
      founder: ids,
      former: null,
      admittedAs: null,
      heardOf: 0,
    },
    ask: async (url) => {
      const description = answers[url];
      return description ? { url, description } : { url, problem: 'silent', isUnknown: false };
    },
    ...seeker,
  });
  if (place.kind !== 'apply') return place.kind;
  return `${place.admission.becomesVoter ? 'voter' : 'learner'} for ${place.admission.replaces}`;
}

test('founds only with members that are all empty and have the same list', async () => {
  assert.equal(await decide({ b: empty, c: empty }), 'found');
  assert.equal(await decide({ b: empty }), 'wait');
  assert.equal(await decide({ b: empty, c: { ...empty, clusterId: 8n } }), 'wait');
  assert.equal(await decide({ b: empty, c: { ...empty, isIncomplete: true } }), 'wait');
  assert.equal(await decide({ b: empty, c: running([a, b, c]) }), 'voter for 1');
});

test('unusable data is replaced only in its own cluster, and at its own URL', async () => {
  const damaged = { founder: null, former: ids };
  assert.equal(await decide({ b: empty, c: empty }, damaged), 'wait');
  assert.equal(await decide({ b: running([b, c], [{ ...a, name: '' }]) }, damaged), 'learner for 1');
  assert.equal(await decide({ b: running([b, c]) }, damaged), 'voter for null');
  assert.equal(await decide({ b: running([at(1n, 'x'), b, c]) }, damaged), 'wait');
  assert.equal(await decide({ b: { ...running([b, c]), clusterId: 8n } }, damaged), 'clusters-differ');
});

test('joins only with the id of its own admission, when a majority confirms it', async () => {
  const added = running([b, c], [{ ...successor, becomesVoter: true }]);
  const admitted = { admittedAs: successor.id, others: ['b'] };
  assert.equal(await decide({ b: added, c: added }, admitted), 'join');
  assert.equal(await decide({ b: added }, admitted), 'wait');
  assert.equal(await decide({ b: added, c: added }), 'voter for 4');
});
