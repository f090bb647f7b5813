import assert from 'node:assert/strict';
import { test } from 'node:test';
import { RevisionNotes } from './revision-notes.ts';

test('a follower that turns out to be behind takes back what it concluded from heartbeats', () => {
  let nowMs = 0;
  const driver = {
    core: { role: 'follower', leader: 1n, term: 2, commit: 9 },
    store: { revision: 5, appliedIndex: 9, appliedTerm: 2, times: { marks: [] } },
    clock: { monotonicMs: () => nowMs },
    electionTimeoutMs: 1000,
  };
  let notes = new RevisionNotes(driver as never, null as never, null as never);
  const latestAfter = (type: string, commit = 9) => {
    nowMs += 100;
    notes.stepped({ type: 'message', message: { type, from: 1n, commit, previousIndex: 9 } } as never);
    notes.ticked();
    return notes.marks(0).at(-1);
  };
  latestAfter('append-request');
  assert.deepEqual(latestAfter('heartbeat-request'), { revision: 5, dateMs: 200 });
  assert.deepEqual(latestAfter('append-request', 20), { revision: 5, dateMs: 100 });
  notes = new RevisionNotes(driver as never, null as never, null as never);
  latestAfter('heartbeat-request');
  assert.equal(latestAfter('append-request', 20), undefined);
});
