import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { keyOfText } from '../../data/store/key.ts';
import {
  defaultQueuePrefix,
  givenName,
  indexes,
  isWorker,
  keysOfJob,
  layoutVersion,
  metaKey,
  nameIn,
  states,
} from './layout.ts';

const fixture = new URL('../../../../../../tests/fixtures/bullmq-layout-1.json', import.meta.url);
const stored = new Map<string, string>(JSON.parse(readFileSync(fixture, 'utf8')).keys);
const folder = `${defaultQueuePrefix}bull:mail%2Feu/`;

function valueAt(key: string) {
  return JSON.parse(stored.get(folder + key) ?? 'null');
}

function entriesOf(index: string): readonly string[] {
  return [...stored.keys()].filter((key) => key.startsWith(folder + index));
}

test("each index of the layout's fixture leads to jobs in that state", () => {
  assert.equal(valueAt(metaKey).layout, layoutVersion);
  for (const state of states) {
    const entries = entriesOf(indexes[state]);
    assert.notEqual(entries.length, 0, state);
    for (const { job, status } of entries.map(keysOfJob)) {
      assert.equal(typeof valueAt(job).timestamp, 'number');
      assert.equal((valueAt(status) ?? valueAt(job).initial).state, state);
    }
  }
  const { finishedOn, failedReason } = valueAt(keysOfJob(entriesOf(indexes.failed)[0] ?? '').status);
  assert.deepEqual([typeof finishedOn, typeof failedReason], ['number', 'string']);
});

test('names and ids are unescaped', () => {
  assert.equal(givenName(nameIn(folder.slice(0, -1))), 'mail/eu');
  assert.deepEqual(entriesOf(indexes.waiting).map(nameIn), ['a/b%']);
  assert.equal(nameIn(keyOfText('job/é%uD800%252F')), 'é\ud800%2F');
});

test('workers are told from other clients by their names', () => {
  const names = ['a:b:bWFpbA==', 'a:b:bWFpbA==:w:first', 'a:b:bWFpbA==:qe', 'bull:bWFpbA=='];
  assert.deepEqual(
    names.map((name) => isWorker('a:b:mail', name)),
    [true, true, false, false],
  );
});
