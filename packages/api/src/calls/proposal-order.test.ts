import assert from 'node:assert/strict';
import { test } from 'node:test';
import { type CommandResponse, StoreError } from '@quorate/kv';
import { PutRequest } from '@quorate/protocol';
import type { Call } from '@quorate/replica';
import { ManualClock } from '@quorate/replica/testing';
import { SoloMember } from '../testing/solo-member.ts';
import { ProposalOrder } from './proposal-order.ts';

/** One connection to a member that queues every write at once, except that of the key `held`. */
function open() {
  const clock = new ManualClock();
  const member = new SoloMember(clock);
  const keys: string[] = [];
  const groups = new Set<object | undefined>();
  const order = new ProposalOrder({
    clock,
    linearize: async (call) => member.linearize(call),
    propose: async (body, call: Call & { group?: object; onQueued?: () => void }) => {
      assert(body.$case === 'put');
      keys.push(String(body.put.key));
      groups.add(call.group);
      if (keys.at(-1) !== 'held') call.onQueued?.();
      return member.propose(body, call);
    },
  });
  const connection = { remoteAddress: '127.0.0.1' };
  const enter = (key: string) => {
    const turn = order.enter(connection);
    const put = PutRequest.create({ key: Buffer.from(key) });
    return { ...turn, put: () => void turn.propose({ $case: 'put', put }, { deadlineMs: 3_600_000 }) };
  };
  const proposed = async (): Promise<string> => {
    await clock.advance(1);
    return keys.join(' ');
  };
  return { enter, proposed, groups };
}

test('writes go together in the order of their requests, and later ones wait for their answers', async () => {
  const { enter, proposed, groups } = open();
  const [a, refused, b, c] = [enter('a'), enter('refused'), enter('b'), enter('c')];
  b.put();
  refused.end();
  assert.equal(await proposed(), '');
  a.put();
  assert.equal(await proposed(), 'a b');
  c.put();
  a.end();
  assert.equal(await proposed(), 'a b');
  b.end();
  assert.equal(await proposed(), 'a b c');
  assert(groups.size === 1 && !groups.has(undefined), 'they are one group for the replica');
});

test('nothing overtakes a write that waits outside the queue of the replica', async () => {
  const { enter, proposed } = open();
  const [held, next] = [enter('held'), enter('next')];
  held.put();
  next.put();
  assert.equal(await proposed(), 'held');
  held.end();
  assert.equal(await proposed(), 'held next');
});

for (const isOvertaken of [false, true]) {
  test(`a write that was refused for its login is ${isOvertaken ? 'not tried again after a later one' : 'tried again if the later ones were too'}`, async () => {
    const clock = new ManualClock();
    const answers: PromiseWithResolvers<CommandResponse>[] = [];
    const order = new ProposalOrder({
      clock,
      linearize: () => assert.fail(),
      propose: (_body, call: Call & { onQueued?: () => void }) => {
        call.onQueued?.();
        return answers[answers.push(Promise.withResolvers()) - 1]!.promise;
      },
    });
    const connection = { remoteAddress: '127.0.0.1' };
    const [first, second] = [order.enter(connection), order.enter(connection)];
    const put = (turn: typeof first) =>
      turn.propose({ $case: 'put', put: PutRequest.create() }, { deadlineMs: 1000 });
    const results = Promise.allSettled([
      put(first).catch(() => put(first)),
      put(second).finally(() => second.end()),
    ]);
    const [refusal, done] = [new StoreError('auth-revision-old'), { $case: 'put' } as CommandResponse];
    await clock.advance(1);
    answers[0]!.reject(refusal);
    await clock.advance(1);
    assert.equal(answers.length, 2, 'it waits for the later write');
    if (isOvertaken) answers[1]!.resolve(done);
    else answers[1]!.reject(refusal);
    await clock.advance(1);
    answers[2]?.resolve(done);
    assert.deepEqual(
      (await results)[0],
      isOvertaken ? { status: 'rejected', reason: refusal } : { status: 'fulfilled', value: done },
    );
    assert.equal(answers.length, isOvertaken ? 2 : 3);
  });
}
