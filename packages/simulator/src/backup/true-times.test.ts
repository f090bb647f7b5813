import assert from 'node:assert/strict';
import { test } from 'node:test';
import { encodeCommand } from '@quorate/kv';
import { wallOriginMs } from '../host/simulated-clock.ts';
import { TrueTimes } from './true-times.ts';

const userChange = encodeCommand({
  requestId: undefined,
  body: { $case: 'authChange', authChange: { change: { $case: 'enable', enable: {} } } },
});

/**
 * The times that lack a witness. A leader writes at 1 s and 5 s, changes users at 2 s and 4 s, and uploads all that. In between it
 * applies `data` at 3 s, whose upload has the mark 3.1 s and no earliest time.
 */
function unwitnessed(data: Uint8Array | null, uploader: 'leader' | 'follower', faults: object[] = []) {
  const [lives, kernel] = [{ leader: {}, follower: {} }, { nowUs: 0 }];
  const store = { revision: 1, appliedIndex: 0, appliedTerm: 1 };
  const replica = { status: () => ({ role: 'leader', term: 1 }) };
  const members = [{ life: lives.leader, skew: { leapMs: 0, wallOffsetMs: 0 }, replica, store }];
  const trueTimes = new TrueTimes({ clockRates: [1], faults }, { cluster: { members }, kernel });
  for (const [at, command] of [null, userChange, data, userChange, null].entries()) {
    const [index, previous, revision] = [at + 1, store.revision, at === 4 ? 3 : 2];
    kernel.nowUs = index * 1_000_000;
    Object.assign(store, { revision, appliedIndex: index });
    trueTimes.observe();
    const { nowMs } = trueTimes;
    const timestamps =
      index === 3 ? { wallMs: nowMs + 100, earliestMs: 0 } : { wallMs: nowMs, earliestMs: nowMs };
    trueTimes.uploadedSegment(
      { life: lives[index === 3 ? uploader : 'leader'], atUs: kernel.nowUs },
      { entries: [{ index, term: 1, data: command }], marks: [{ index, revision, ...timestamps }] },
      previous,
    );
  }
  return [1900, 2100, 3050, 3100, 4500].filter((atMs) => !trueTimes.isWitnessed(wallOriginMs + atMs));
}

test('a change of users without a witness leaves only the times from the change before it to its mark open', () => {
  assert.deepEqual(unwitnessed(userChange, 'follower'), [2100, 3050]);
  assert.deepEqual(
    unwitnessed(userChange, 'leader', [{ kind: 'pause', atMs: 2800, forMs: 200 }]),
    [2100, 3050],
  );
});

test("neither a follower's upload of other entries nor a wall-clock time that the leader leaves out excuses a refusal", () => {
  assert.deepEqual(unwitnessed(null, 'follower'), []);
  assert.deepEqual(unwitnessed(userChange, 'leader'), []);
});
