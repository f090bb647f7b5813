import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { Caller } from '../calls/caller.ts';
import { toSettings } from '../client-options.ts';
import { systemClock } from '../clock.ts';
import { ScriptedVoters } from '../testing/scripted-voters.ts';
import { VoterTracker } from './voter-tracker.ts';

test('the connection to a voter that was replaced is closed and forgotten', async () => {
  const voters = new ScriptedVoters();
  const closed: string[] = [];
  let nowMs = 0;
  const settings = toSettings({
    endpoints: 'n1:2379',
    clock: { ...systemClock, nowMs: () => nowMs },
    connect: ({ address }) => ({ ...voters.connect(address), close: () => closed.push(address) }),
  });
  const tracker = new VoterTracker(new Caller(settings));
  for (const third of ['n3:2379', 'n4:2379']) {
    voters.endpoints[2] = third;
    nowMs += 1_000;
    tracker.refresh();
    await setImmediate();
  }
  assert.deepEqual(closed, ['n3:2379']);
  tracker.close();
  assert.deepEqual(closed, ['n3:2379', 'n2:2379', 'n4:2379']);
});

test('the streams to the voters are opened again for another timeline', async () => {
  const voters = new ScriptedVoters();
  const settings = toSettings({ endpoints: 'n1:2379', connect: ({ address }) => voters.connect(address) });
  const tracker = new VoterTracker(new Caller(settings));
  tracker.refresh();
  await setImmediate();
  const before = tracker.ready()?.streams ?? [];
  settings.login.historyId = 0xan;
  const after = tracker.ready()?.streams ?? [];
  assert.equal(new Set([...before, ...after]).size, 6);
  assert.equal(tracker.ready()?.streams, after);
  tracker.close();
});
