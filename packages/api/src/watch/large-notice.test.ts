import assert from 'node:assert/strict';
import { Readable } from 'node:stream';
import { test } from 'node:test';
import {
  DeleteRangeRequest,
  Event,
  PutRequest,
  WatchCreateRequest,
  WatchRequest,
  WatchResponse,
  watchService,
} from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { soloApi } from '../testing/solo-api.ts';
import { SoloMember } from '../testing/solo-member.ts';
import { encodeInSlices, sliceEvents } from './large-notice.ts';

test('many events are encoded with pauses, in their order, in parts that fit into fragments', async () => {
  const events = Array.from({ length: 2 * sliceEvents + 100 }, (_, index) =>
    Event.create({ kv: { modRevision: index + 1, value: new Uint8Array(index === 7 ? 5000 : 0) } }),
  );
  let pauses = 0;
  const defer = (resume: () => void): void => {
    pauses += 1;
    resume();
  };
  const parts = await encodeInSlices(events, 4000, { defer });
  const decoded = parts.map((part) => WatchResponse.decode(part).events);
  assert.equal(pauses, 2);
  assert.ok(parts.every((part, index) => part.length < 2000 || decoded[index]?.length === 1));
  assert.deepEqual(
    decoded.flat().map(({ kv }) => kv?.modRevision),
    events.map(({ kv }) => kv?.modRevision),
  );
});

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
