import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import {
  DeleteRangeRequest,
  Event,
  PutRequest,
  ResponseHeader,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  watchService,
} from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { soloApi } from '../testing/solo-api.ts';
import { SoloMember } from '../testing/solo-member.ts';
import { sliceEvents } from './large-notice.ts';
import { WatchResponses } from './watch-responses.ts';

for (const allowsFragments of [false, true]) {
  test(`a response with many events grows by little between two pauses; fragments: ${allowsFragments}`, () => {
    const events = Array.from({ length: 2 * sliceEvents + 100 }, (_, index) =>
      Event.create({ kv: { modRevision: index + 1, value: new Uint8Array(index === 7 ? 5000 : 0) } }),
    );
    const responses = new WatchResponses((revision) => ResponseHeader.create({ revision }), 4000);
    const notice = { type: 'events', watcher: { id: 3n, allowsFragments }, events, revision: 9 };
    const sizes = [0, ...responses.addInSlices(notice).map(() => responses.bytes), responses.bytes];
    assert.ok(sizes.every((bytes, index) => bytes - (sizes[index - 1] ?? 0) < 6000));
    const messages = [...responses.finish()];
    const decoded = messages.map((message) => WatchResponse.decode(message));
    assert.equal(decoded.length > 1, allowsFragments);
    for (const [index, { watchId, fragment, events: own }] of decoded.entries()) {
      assert.deepEqual([watchId, fragment], [3n, index < decoded.length - 1]);
      assert.ok(!allowsFragments || own.length === 1 || (messages[index]?.length ?? 0) < 4000);
    }
    assert.deepEqual(
      decoded.flatMap((response) => response.events).map(({ kv }) => kv?.modRevision),
      events.map(({ kv }) => kv?.modRevision),
    );
  });
}

test('a watcher gets a large deletion in one response, between the revisions before and after it', async () => {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const call = { deadlineMs: Infinity };
  const put = (key: string) =>
    member.propose({ $case: 'put', put: PutRequest.create({ key: Buffer.from(key) }) }, call);
  const count = sliceEvents + 1;
  await clock.finish(Promise.all(Array.from({ length: count }, async (_, index) => put(`k${index}`))));
  const range = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
  const createRequest = WatchCreateRequest.create({ ...range, startRevision: count + 1 });
  await clock.finish(
    member.propose({ $case: 'deleteRange', deleteRange: DeleteRangeRequest.create(range) }, call),
  );
  await clock.finish(put('k'));

  const method = soloApi(member).methods.get(watchService.methods.watch.path);
  assert.ok(method?.kind === 'bidi-stream');
  const requests = Readable.from([
    [WatchRequest.encode({ requestUnion: { $case: 'createRequest', createRequest } }).finish()],
  ]);
  const incoming = {
    timeoutMs: null,
    signal: new AbortController().signal,
    connection: {},
    metadata: () => null,
  };
  const revisions: number[][] = [];
  const read = async (): Promise<void> => {
    for await (const messages of method.invoke(requests, incoming)) {
      for (const message of messages)
        revisions.push(WatchResponse.decode(message).events.map(({ kv }) => kv?.modRevision ?? 0));
      if (revisions.at(-1)?.at(-1) === count + 3) return;
    }
  };
  await clock.finish(read());
  assert.deepEqual(revisions.flat(), [count + 1, ...new Array<number>(count).fill(count + 2), count + 3]);
  assert.equal(revisions.filter((response) => response.includes(count + 2)).length, 1);
});
