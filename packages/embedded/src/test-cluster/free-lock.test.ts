import assert from 'node:assert/strict';
import test from 'node:test';
import { kvService } from '@quorate/protocol';
import { localFailure } from '@quorate/simulator/cluster';
import { withTestCluster } from './index.ts';
import { TestConnection } from './test-connection.ts';

const hour = { ttlSeconds: 3_600 };

/** Passes the next transaction of any client to `change`, with a function that sends it. */
function interceptTransaction(context, change) {
  const original = Reflect.get(TestConnection.prototype, 'unary');
  const unary = context.mock.method(TestConnection.prototype, 'unary', function (attempt) {
    const send = () => original.call(this, attempt);
    if (attempt.path !== kvService.methods.txn.path) return send();
    unary.mock.restore();
    return change(send);
  });
}

/** What becomes of the answer to the transaction that has found the queue empty. */
const fates = {
  'is lost, and the retry gets it again': [
    {},
    () => ({ ok: false, failure: localFailure('unavailable', 'lost') }),
  ],
  'is overtaken by that of a hedged copy': [{}, (answer, clock) => clock.sleep(3_000).then(() => answer)],
  'comes late': [{ hedging: false }, (answer, clock) => clock.sleep(1_000).then(() => answer)],
};

for (const [fate, [options, deliver]] of Object.entries(fates)) {
  test(`a lock whose lease has ended gets no second owner if its answer ${fate}`, async (context) => {
    await withTestCluster({}, async (cluster) => {
      const { client, clock } = cluster.startProcess('first', options);
      await Promise.all([client.put('warm', ''), cluster.client.put('warm', '')]);
      const rival = Promise.withResolvers();
      interceptTransaction(context, async (send) => {
        const answer = await send();
        await cluster.client.revokeLease((await cluster.client.leases())[0]);
        rival.resolve(await cluster.client.lock('name', hour));
        return deliver(answer, clock);
      });
      let lock = null;
      const locking = client.lock('name', hour).then((owned) => (lock = owned));
      const owner = await rival.promise;
      await cluster.advance(10_000);
      assert.equal(lock, null);
      await owner.release();
      assert.ok((await locking).fencingToken > owner.fencingToken);
    });
  });
}

test('a lock works if the member refuses to look whether its queue is empty', async (context) => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const failure = localFailure('invalid-argument', 'etcdserver: too many operations in txn request');
    interceptTransaction(context, async () => ({ ok: false, failure: { ...failure, isStated: true } }));
    assert.equal(await client.lock('name', () => 'owned', hour), 'owned');
  });
});

test("the refusal of a candidate names the candidate's key", async () => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const campaign = client.campaign('name', 'x'.repeat(1_600_000), hour);
    await assert.rejects(campaign, { code: 'request-too-large', key: /^name\// });
  });
});

test('calls that one client starts together do not make the member walk their queue', async (context) => {
  await withTestCluster({ members: 1 }, async ({ client }) => {
    const unary = context.mock.method(TestConnection.prototype, 'unary');
    const questionsOf = async (calls) => {
      unary.mock.resetCalls();
      await Promise.all(Array.from({ length: calls }, () => client.lock('name', () => undefined, hour)));
      const { path, request } = kvService.methods.txn;
      const attempts = unary.mock.calls.map((call) => call.arguments[0]).filter((each) => each.path === path);
      return attempts.filter(({ body }) => request.decode(body).success.length > 1).length;
    };
    assert.deepEqual([await questionsOf(1), await questionsOf(5), await questionsOf(1)], [1, 0, 1]);
  });
});

test('the calls of one client get a lock in their order, also in a namespace and beside data', async () => {
  await withTestCluster({ members: 1 }, async (cluster) => {
    const client = cluster.client.namespace('shop/');
    await client.put('other/data', '');
    for (const name of ['name', 'other']) {
      const order = [];
      await Promise.all([0, 1, 2, 3].map((call) => client.lock(name, () => order.push(call), hour)));
      assert.deepEqual(order, [0, 1, 2, 3]);
      await using _ = await cluster.client.lock(`shop/${name}`, hour);
      await assert.rejects(client.lock(name, { waitMs: 1_000 }), { reason: 'taken' });
    }
  });
});
