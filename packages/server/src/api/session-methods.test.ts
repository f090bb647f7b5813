import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import {
  DeleteRangeRequest,
  LeaseGrantRequest,
  LeaseGrantResponse,
  leaseService,
  PutRequest,
  RangeRequest,
} from '@quorate/protocol';
import { TestFrontend } from '../testing/test-frontend.ts';

const key = new TextEncoder().encode('key');

async function open(frontend: TestFrontend): Promise<bigint> {
  return (await frontend.client.sessions.open({ idleMs: 0 })).session;
}

function place(...numbers: readonly (number | bigint)[]): { metadata: Record<string, string> } {
  return { metadata: { 'quorate-session': numbers.join(' ') } };
}

describe('a call with a session', () => {
  test('takes effect once, and gets its first answer again', async () => {
    await using frontend = await TestFrontend.open();
    const { kv } = frontend.client;
    const session = await open(frontend);
    const put = PutRequest.create({ key, prevKv: true });
    const first = await kv.put(put, place(session, 1, 1, 5));
    assert.deepEqual(await kv.put(put, place(session, 1, 1, 5)), first);
    assert.equal(
      (await kv.deleteRange(DeleteRangeRequest.create({ key }), place(session, 2, 2, 6))).deleted,
      1,
    );
    assert.equal(
      (await kv.deleteRange(DeleteRangeRequest.create({ key }), place(session, 2, 2, 6))).deleted,
      1,
    );
    assert.equal((await kv.range(RangeRequest.create({ key }))).header?.revision, 3);
  });

  test('is executed only after its predecessors, or when the client has given them up', async () => {
    await using frontend = await TestFrontend.open();
    const session = await open(frontend);
    const put = async (...numbers: number[]) =>
      (await frontend.client.kv.put(PutRequest.create({ key }), place(session, ...numbers))).header?.revision;
    const outOfOrder = /a predecessor of the write has not been executed/;
    await assert.rejects(put(2, 1, 0, 1), outOfOrder);
    assert.deepEqual([await put(1, 1, 0), await put(2, 1, 0, 1)], [2, 3]);
    await assert.rejects(put(4, 1, 0, 2, 3), outOfOrder);
    assert.equal(await put(4, 4, 0, 2, 3), 4);
    for (const predecessors of [[5], [0], Array.from({ length: 129 }, () => 1)])
      await assert.rejects(put(5, 4, 0, ...predecessors), /at most 128 earlier sequence numbers/);
  });

  test('gets the same lease again, although the member chooses its id', async () => {
    await using frontend = await TestFrontend.open();
    const session = await open(frontend);
    const request = LeaseGrantRequest.encode({ ID: 0n, TTL: 60 }).finish();
    const { path } = leaseService.methods.leaseGrant;
    const grant = async (): Promise<bigint> =>
      LeaseGrantResponse.decode(await frontend.client.callRaw(path, request, place(session, 1, 1, 5))).ID;
    assert.equal(await grant(), await grant());
  });

  test('is refused if another client uses the session, after its end, and if its number is no longer awaited', async () => {
    await using frontend = await TestFrontend.open();
    const { kv, sessions } = frontend.client;
    const session = await open(frontend);
    const put = PutRequest.create({ key });
    await kv.put(put, place(session, 3, 3, 5));
    await assert.rejects(kv.put(put, place(session, 3, 3, 6)), {
      details: /^quorate: another request has this number in the session/,
    });
    await assert.rejects(kv.put(put, place(session, 2, 1, 5)), { details: /no longer awaits the answer/ });
    await sessions.close({ session });
    await assert.rejects(kv.put(put, place(session, 4, 4, 5)), {
      details: /^quorate: the session has ended/,
    });
    assert.equal(frontend.member.store.revision, 2);
  });

  test('is refused if its sequence number makes no sense', async () => {
    await using frontend = await TestFrontend.open();
    const session = await open(frontend);
    const wrong = [
      place(),
      place(session),
      place(session, 1, 1, 1, 1),
      place(0n, 1, 1, 1),
      place(2n ** 64n, 1, 1, 1),
      place(session, 0, 0, 1),
      place(session, 1, 2, 1),
      place(session, 1, 1, 2 ** 32),
      place(session, 2 ** 53, 1, 1),
      place(-1n, 1, 1, 1),
    ];
    for (const settings of wrong) {
      const refusal = { code: 3, details: /^the place of a write in a session must be/ };
      await assert.rejects(frontend.client.kv.put(PutRequest.create({ key }), settings), refusal);
    }
    assert.equal(frontend.member.store.revision, 1);
  });
});
