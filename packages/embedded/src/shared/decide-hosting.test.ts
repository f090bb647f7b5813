import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  decideHosting,
  deservesHandover,
  type HostingAction,
  type HostingFacts,
  lackingMaxMs,
  noHostTries,
  rankSuccessors,
  unsharedTries,
} from './decide-hosting.ts';

const usual = {
  mayHost: true,
  hasOpened: true,
  isTurn: true,
  isChosen: false,
  isHandoverPaused: false,
  tries: 0,
  lackingMs: 0,
};
const opening = { hasOpened: false };
const ages = 1_000_000;

const table: readonly [HostingFacts['finding'], Partial<HostingFacts>, HostingAction][] = [
  ['connected', {}, 'follow'],
  ['connected', { isChosen: true }, 'follow'],
  ['connected', { mayHost: false, ...opening }, 'follow'],
  ['nobody-listens', {}, 'host'],
  ['nobody-listens', opening, 'host'],
  ['nobody-listens', { isTurn: false }, 'wait'],
  ['nobody-listens', { isTurn: false, tries: ages, ...opening }, 'wait'],
  ['nobody-listens', { mayHost: false, tries: ages }, 'wait'],
  ['nobody-listens', { mayHost: false, tries: noHostTries - 1, ...opening }, 'wait'],
  ['nobody-listens', { mayHost: false, tries: noHostTries, ...opening }, 'fail'],
  ['queue-full', { tries: ages }, 'wait'],
  ['queue-full', { tries: unsharedTries - 1, ...opening }, 'wait'],
  ['queue-full', { tries: unsharedTries, ...opening }, 'fail'],
  ['lock-held', { tries: ages }, 'wait'],
  ['lock-held', { tries: unsharedTries - 1, ...opening }, 'wait'],
  ['lock-held', { tries: unsharedTries, ...opening }, 'fail'],
  ['backup-exists', { isChosen: true }, 'fail'],
  ['other-directory', {}, 'fail'],
  ['other-directory', { isChosen: true }, 'fail'],
  ['no-descriptors', { lackingMs: lackingMaxMs - 1 }, 'wait'],
  ['no-descriptors', { lackingMs: lackingMaxMs }, 'fail'],
  ['no-descriptors', opening, 'fail'],
  ['no-descriptors', { isChosen: true, ...opening }, 'wait'],
  ['start-failed', {}, 'fail'],
  ['start-failed', opening, 'fail'],
  ['start-failed', { isChosen: true }, 'wait'],
  ['start-failed', { isChosen: true, ...opening }, 'wait'],
  ['member-failed', {}, 'fail'],
  ['member-failed', { isChosen: true }, 'fail'],
  ['handover-asked', {}, 'hand-over'],
  ['handover-asked', { isHandoverPaused: true }, 'host'],
];

for (const [finding, facts, action] of table) {
  test(`${finding} with ${JSON.stringify(facts)} means ${action}`, () => {
    assert.equal(decideHosting({ ...usual, finding, ...facts }), action);
  });
}

test('a host hands over only for a backup, and only to a process with all of its capabilities', () => {
  assert.equal(deservesHandover(['backup'], []), true);
  assert.equal(deservesHandover(['backup', 'engine', 'quota'], ['quota']), true);
  assert.equal(deservesHandover(['backup'], ['listeners']), false);
  assert.equal(deservesHandover(['backup'], ['of a later release']), false);
  assert.equal(deservesHandover(['backup', 'listeners'], ['backup']), false);
  assert.equal(deservesHandover(['listeners', 'engine', 'quota'], []), false);
});

test("successors rank by a backup, then by having all of the host's capabilities, and then the newest first", () => {
  const ranked = [
    { capabilities: ['backup', 'listeners', 'quota'], openedMs: 1 },
    { capabilities: ['backup'], openedMs: 2 },
    { capabilities: ['listeners', 'quota'], openedMs: 4 },
    { capabilities: ['listeners', 'quota', 'engine'], openedMs: 3 },
    { capabilities: [], openedMs: 6 },
    { capabilities: ['listeners'], openedMs: 5 },
    { capabilities: ['backup', 'listeners', 'quota'], openedMs: 7, hasFailedStart: true },
  ];
  assert.deepEqual(rankSuccessors(ranked.toReversed(), ['listeners', 'quota']), ranked);
});
