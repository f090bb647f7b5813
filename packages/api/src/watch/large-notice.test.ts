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
import { encodeInPieces } from './large-notice.ts';

test('runs are encoded once, in small pieces unless one event is large', () => {
  const lists = Array.from({ length: 8 }, (_, run) =>
    Array.from({ length: 100 }, (_, index) =>
      Event.create({
        kv: { modRevision: 100 * run + index, value: new Uint8Array(index === 7 ? 10_000 * run : 200) },
      }),
    ),
  );
  const notice = { watcher: {}, runs: lists.map((list) => ({ events: () => list })) };
  const [pieces, again] = [[...encodeInPieces(notice)], [...encodeInPieces(notice)]];
  const revisions = pieces.flatMap(({ parts, bytes, isLast }, index) => {
    const { events } = WatchResponse.decode(Buffer.concat(parts));
    assert.ok(bytes <= 32 * 1024 || events.length === 1);
    assert.equal(isLast, index === pieces.length - 1);
    assert.equal(parts[0], again[index]?.parts[0]);
    return events.map(({ kv }) => kv?.modRevision);
  });
  assert.deepEqual(revisions, [...lists.flat().keys()]);
});

for (const fragment of [false, true]) {
  test(`a large deletion comes whole, between the revisions before and after it; fragments: ${fragment}`, async () => {
    const clock = new ManualClock();
    const member = new SoloMember(clock);
    const call = { deadlineMs: Infinity };
    const put = (key: string) =>
      member.propose({ $case: 'put', put: PutRequest.create({ key: Buffer.from(key) }) }, call);
    const count = 2_500;
    await clock.finish(Promise.all(Array.from({ length: count }, async (_, index) => put(`k${index}`))));
    const range = { key: Buffer.from('k'), rangeEnd: Buffer.from('l') };
    const createRequest = WatchCreateRequest.create({ ...range, startRevision: count + 1, fragment });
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
    const fragments: boolean[] = [];
    const read = async (): Promise<void> => {
      for await (const messages of method.invoke(requests, incoming)) {
        for (const message of messages) {
          const response = WatchResponse.decode(message);
          revisions.push(response.events.map(({ kv }) => kv?.modRevision ?? 0));
          if (revisions.at(-1)?.includes(count + 2)) fragments.push(response.fragment);
        }
        if (revisions.at(-1)?.at(-1) === count + 3) return;
      }
    };
    await clock.finish(read());
    assert.deepEqual(revisions.flat(), [count + 1, ...new Array<number>(count).fill(count + 2), count + 3]);
    assert.deepEqual(fragments, fragment ? [true, false] : [false]);
  });
}
