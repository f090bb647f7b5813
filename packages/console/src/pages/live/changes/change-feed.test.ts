import assert from 'node:assert/strict';
import { test } from 'node:test';
import { effect } from '@preact/signals';
import { ApiError, unavailable } from '../../../api/api-error.ts';
import type { Method } from '../../../api/method.ts';
import type { Change, JsonEvent, WatchResponse } from './change.ts';
import { ChangeFeed, type FeedState } from './change-feed.ts';
import { RecentChanges } from './recent-changes.ts';

/** What a member answers to each watch, one after the other. */
type Answer = { readonly responses: readonly WatchResponse[]; readonly end: 'stays' | Error | null };

/** A member whose watches are scripted. */
class ScriptedMember {
  /** The revisions from which it was asked to watch. */
  readonly asked: number[] = [];
  /** Whether the latest watch is over. */
  hasEnded = false;
  readonly #answers: Answer[];

  constructor(...answers: readonly Answer[]) {
    this.#answers = [...answers];
  }

  async *stream<Request, Response>(
    _method: Method<Request, Response>,
    request: Request,
    signal?: AbortSignal,
  ): AsyncGenerator<Response> {
    const { create_request } = request as { readonly create_request: { readonly start_revision: number } };
    this.asked.push(create_request.start_revision);
    const answer = this.#answers.shift();
    assert(answer !== undefined, 'nobody expected another watch');
    try {
      yield* answer.responses as readonly Response[];
    } finally {
      this.hasEnded = true;
    }
    if (answer.end instanceof Error) throw answer.end;
    if (answer.end === null) return;
    await new Promise((_, reject) => {
      signal?.addEventListener('abort', () => reject(signal.reason as Error));
    });
  }
}

function created(revision: number): WatchResponse {
  return { header: { revision: String(revision) }, created: true };
}

/** Puts at these revisions, in a response that was made at `revision`. */
function puts(revision: number, ...revisions: readonly number[]): WatchResponse {
  const events = revisions.map(
    (each): JsonEvent => ({ kv: { key: btoa(`key${each}`), value: btoa('x'), mod_revision: String(each) } }),
  );
  return { header: { revision: String(revision) }, events };
}

async function until(condition: () => boolean): Promise<void> {
  while (!condition()) {
    await new Promise((resolve) => {
      setTimeout(resolve, 5);
    });
  }
}

async function reached(feed: ChangeFeed, kind: FeedState['kind'], next: number): Promise<void> {
  await until(() => feed.state.kind === kind && feed.nextRevision === next);
}

test('after a lost connection, the watch goes on with the first change that it has not seen', async () => {
  const lost = new ApiError('the member does not answer', unavailable);
  const member = new ScriptedMember(
    { responses: [created(10), puts(14, 11, 12)], end: lost },
    { responses: [], end: lost },
    { responses: [created(20), puts(20, 13, 14)], end: null },
    { responses: [created(20), { header: { revision: '30' } }], end: 'stays' },
  );
  const feed = new ChangeFeed(member, { prefix: '', fromRevision: null });
  feed.start();
  await reached(feed, 'watching', 31);
  assert.deepEqual(member.asked, [0, 13, 13, 15]);
  assert.deepEqual(feed.state, { kind: 'watching', resumedFrom: 15 });
  assert.deepEqual(
    feed.recent.latest.map(({ key }) => key),
    ['key14', 'key13', 'key12', 'key11'],
  );
  feed.close();
});

test('a pause ends the connection, and nothing is missed after it', async () => {
  const member = new ScriptedMember(
    { responses: [created(10), puts(11, 11)], end: 'stays' },
    { responses: [created(15), puts(15, 12, 15)], end: 'stays' },
  );
  const feed = new ChangeFeed(member, { prefix: 'key', fromRevision: 5 });
  feed.start();
  await reached(feed, 'watching', 12);
  feed.pause();
  assert.equal(feed.state.kind, 'paused');
  feed.start();
  await reached(feed, 'watching', 16);
  assert.deepEqual(member.asked, [5, 12]);
  assert.equal(feed.recent.seen, 3);
  feed.close();
});

test('a pause also ends what has arrived and was not read yet', async () => {
  const member = new ScriptedMember({ responses: [created(10), puts(11, 11)], end: null });
  const feed = new ChangeFeed(member, { prefix: '', fromRevision: null });
  const stop = effect(() => {
    if (feed.state.kind === 'watching') feed.pause();
  });
  feed.start();
  await until(() => member.hasEnded);
  assert.deepEqual([feed.state.kind, feed.nextRevision, feed.recent.seen], ['paused', 11, 0]);
  stop();
});

test('a compacted start and a refusal end the watch with the reason', async () => {
  const compacted = { header: {}, canceled: true, compact_revision: '40' };
  const forbidden = 'rpc error: code = PermissionDenied desc = etcdserver: permission denied';
  const refusal = { header: {}, created: true, canceled: true, cancel_reason: forbidden };
  const states: FeedState[] = [];
  for (const response of [compacted, refusal]) {
    const member = new ScriptedMember({ responses: [created(50), response], end: 'stays' });
    const feed = new ChangeFeed(member, { prefix: '', fromRevision: 3 });
    feed.start();
    await until(() => feed.state.kind !== 'connecting' && feed.state.kind !== 'watching');
    states.push(feed.state);
  }
  assert.deepEqual(states, [
    { kind: 'compacted', oldest: 40 },
    { kind: 'failed', error: new ApiError('etcdserver: permission denied', 7) },
  ]);
});

test('the filter hides changes and removes none, and the list says which it no longer keeps', () => {
  const recent = new RecentChanges({ shownMax: 3, keptMax: 10 });
  const change = (revision: number): Change => ({
    kind: revision % 2 === 0 ? 'put' : 'delete',
    revision,
    key: `key${revision}`,
    keyBase64: btoa(`key${revision}`),
    preview: '',
    isNew: false,
    lease: null,
    arrivedMs: null,
  });
  const revisions = (): readonly number[] => recent.latest.map(({ revision }) => revision);
  const state = () => [revisions(), recent.seen, recent.passed, recent.unsearched];
  recent.add([1, 2].map(change));
  recent.filter = { text: 'KEY\\x31', kind: 'all' };
  recent.add([3, 10].map(change));
  assert.deepEqual(state(), [[10, 1], 4, 2, 0]);
  recent.filter = { text: '', kind: 'put' };
  assert.deepEqual(state(), [[10, 2], 4, 2, 0]);
  recent.filter = { text: 'key1', kind: 'all' };
  recent.add(Array.from({ length: 50 }, (_, index) => change(20 + index)));
  assert.deepEqual(state(), [[10, 1], 54, 2, 0], 'a rare change stays');
  recent.filter = { text: '', kind: 'all' };
  assert.deepEqual(state(), [[69, 68, 67], 54, 10, 44]);
  recent.clear();
  assert.deepEqual(state(), [[], 0, 0, 0]);
});
