import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { CommandBody } from '@quorate/kv';
import {
  CompactionRequest,
  DeleteRangeRequest,
  PutRequest,
  RangeRequest,
  RangeRequest_SortOrder,
  RangeRequest_SortTarget,
  type RangeStreamResponse,
} from '@quorate/protocol';
import { ManualClock } from '@quorate/replica/testing';
import { SoloMember } from '../testing/solo-member.ts';
import { AnswerBudget } from '../calls/answer-budget.ts';
import { answerRangeStream } from './range-stream.ts';
import { StreamContext } from '../calls/stream-context.ts';

/** Nine of these values are a part. */
const value = Buffer.alloc(30_000);
const all = RangeRequest.create({ key: Buffer.from('k/'), rangeEnd: Buffer.from('k0') });

/** A member with some keys, and its answers. */
class Listed {
  readonly clock = new ManualClock();
  readonly member = new SoloMember(this.clock);

  static async of(keys: number): Promise<Listed> {
    const listed = new Listed();
    for (let number = 0; number < keys; number += 1) await listed.put(`k/${100 + number}`, value);
    return listed;
  }

  async put(key: string, content: Uint8Array): Promise<void> {
    await this.execute({
      $case: 'put',
      put: PutRequest.create({ key: Buffer.from(key), value: content }),
    });
  }

  async compact(revision: number): Promise<void> {
    await this.execute({ $case: 'compaction', compaction: CompactionRequest.create({ revision }) });
  }

  async execute(body: CommandBody): Promise<void> {
    await this.member.propose(body, { deadlineMs: 1_000 });
  }

  stream(request: Partial<RangeRequest> = {}): AsyncGenerator<RangeStreamResponse> {
    const incoming = {
      timeoutMs: null,
      signal: new AbortController().signal,
      connection: {},
      metadata: () => null,
    };
    const context = new StreamContext(incoming, this.clock, { timeoutMaxMs: 7_000, answerReserveMs: 150 });
    return answerRangeStream(
      { member: this.member, answers: new AnswerBudget(this.member.clock) },
      { ...all, ...request },
      context,
    );
  }

  /** Of each part the number of keys, the revision, the count, and whether there is more. */
  async parts(
    request: Partial<RangeRequest> = {},
    received = async (): Promise<void> => {},
  ): Promise<unknown[][]> {
    const parts: unknown[][] = [];
    for await (const { rangeResponse } of this.stream(request)) {
      assert(rangeResponse !== undefined);
      const { kvs, header, count, more } = rangeResponse;
      parts.push([kvs.length, header?.revision, count, more]);
      await received();
    }
    return parts;
  }
}

describe('RangeStream', () => {
  test('answers in parts of limited size, and the last one has the totals', async () => {
    const listed = await Listed.of(25);
    assert.deepEqual(await listed.parts(), [
      [9, undefined, 0, false],
      [9, undefined, 0, false],
      [7, 26, 25, false],
    ]);
    const keys: string[] = [];
    for await (const { rangeResponse } of listed.stream()) {
      for (const { key } of rangeResponse?.kvs ?? []) keys.push(Buffer.from(key).toString());
    }
    assert.deepEqual(
      keys,
      Array.from({ length: 25 }, (_, number) => `k/${100 + number}`),
    );
  });

  test('has the revision of its start, whatever is written meanwhile, so that a watch can continue from it', async () => {
    const listed = await Listed.of(12);
    const change = async (): Promise<void> => {
      await listed.put('k/111-later', value);
      const deleteRange = DeleteRangeRequest.create({ key: Buffer.from('k/110') });
      await listed.execute({ $case: 'deleteRange', deleteRange });
    };
    assert.deepEqual(await listed.parts({}, change), [
      [9, undefined, 0, false],
      [3, 13, 12, false],
    ]);
    const { revision } = listed.member.store;
    assert.deepEqual(await listed.parts({ revision: 5 }), [[4, revision, 4, false]]);
  });

  test('reads a part only when the client has room for it', async () => {
    const listed = await Listed.of(25);
    const stream = listed.stream();
    await stream.next();
    await listed.put('k/100', value);
    await listed.compact(27);
    await assert.rejects(stream.next(), { code: 'compacted' }, 'it was still to be read');
  });

  test('respects the limit, and counts the keys beyond it', async () => {
    const listed = await Listed.of(25);
    assert.deepEqual(await listed.parts({ limit: 12 }), [
      [9, undefined, 0, false],
      [3, 26, 25, true],
    ]);
    assert.deepEqual((await listed.parts({ limit: 25 })).at(-1), [7, 26, 25, false]);
  });

  test('answers in one part if only the count is requested or there are no keys', async () => {
    const listed = await Listed.of(12);
    assert.deepEqual(await listed.parts({ countOnly: true }), [[0, 13, 12, false]]);
    assert.deepEqual(await listed.parts({ key: Buffer.from('none'), rangeEnd: Buffer.alloc(0) }), [
      [0, 13, 0, false],
    ]);
  });

  test('sorts by a target without an order, over all parts and before the limit', async () => {
    const listed = await Listed.of(12);
    await listed.put('k/100', value);
    const request = { sortTarget: RangeRequest_SortTarget.MOD, limit: 11 };
    assert.deepEqual(await listed.parts(request), [
      [9, undefined, 0, false],
      [2, 14, 12, true],
    ]);
    const revisions: number[] = [];
    for await (const { rangeResponse } of listed.stream(request)) {
      revisions.push(...(rangeResponse?.kvs ?? []).map(({ modRevision }) => modRevision));
    }
    assert.deepEqual(revisions, [3, 4, 5, 6, 7, 8, 9, 10, 11, 12, 13]);
  });

  test('refuses invalid requests first, then other orders and bounds of revisions', async () => {
    const listed = await Listed.of(2);
    await assert.rejects(listed.parts({ key: Buffer.alloc(0), minModRevision: 3 }), {
      code: 'key-not-provided',
    });
    await assert.rejects(listed.parts({ sortOrder: 9 as RangeRequest_SortOrder }), {
      code: 'invalid-sort-option',
    });
    const refused = { status: 'unimplemented', message: /use Range$/ };
    await assert.rejects(listed.parts({ sortOrder: RangeRequest_SortOrder.DESCEND }), refused);
    await assert.rejects(listed.parts({ minModRevision: 3 }), refused);
  });
});
