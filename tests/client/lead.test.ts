/** `client.lead` against real members, in simulated time. */
import assert from 'node:assert/strict';
import { getEventListeners, once } from 'node:events';
import { test } from 'node:test';
import { type Candidacy, type LeaderTerm, operation, type QuorateError } from '@quorate/client';
import { warningsOf } from '@quorate/client/testing';
import { type TestCluster, withTestCluster } from 'quorate/testing';

const options = { members: 1, seed: 1 };

/** Starts a process whose function lasts until its signal is aborted, unless another is given. */
async function join(
  cluster: TestCluster,
  name: string,
  work: (term: LeaderTerm) => unknown = ({ signal }) => once(signal, 'abort'),
) {
  const process = cluster.startProcess(name);
  const terms: LeaderTerm[] = [];
  const errors: QuorateError[] = [];
  const onError = (error: unknown): void => void errors.push(error as QuorateError);
  const run = (term: LeaderTerm): unknown => terms.push(term) && work(term);
  const candidacy = await process.client.lead('e', run, { value: name, ttlSeconds: 5, onError });
  await cluster.advance(500);
  return { process, terms, errors, candidacy, codes: () => errors.map(({ code }) => code) };
}

const leaderOf = async ({ client }: TestCluster) => (await client.leader('e'))?.entry.text();

test('close waits for the function, and then hands over at once', () =>
  withTestCluster(options, async (cluster) => {
    const cleanup = Promise.withResolvers<void>();
    const a = await join(cluster, 'a', () => cleanup.promise);
    const b = await join(cluster, 'b');
    assert.deepEqual([a.candidacy.isLeader, b.candidacy.isLeader], [true, false]);
    const closed = Promise.all([a.candidacy.close(), a.candidacy.close()]);
    await cluster.advance(2_000);
    assert.deepEqual([a.terms[0]?.signal.aborted, await leaderOf(cluster)], [true, 'a']);
    cleanup.resolve();
    await closed;
    await cluster.advance(200);
    assert.deepEqual([b.candidacy.isLeader, await leaderOf(cluster), a.errors], [true, 'b', []]);
    assert.ok(Number(b.terms[0]?.fencingToken) > Number(a.terms[0]?.fencingToken));
  }));

test('a leader that is cut off is fenced, and leads again later', () =>
  withTestCluster(options, async (cluster) => {
    const [a, b] = [await join(cluster, 'a'), await join(cluster, 'b')];
    cluster.partition(a.process);
    await cluster.until(() => b.candidacy.isLeader);
    assert.equal(a.candidacy.isLeader, false);
    await cluster.advance(30_000);
    cluster.heal();
    const write = a.process.client.transaction().if(a.terms[0]!.held).then(operation.put('k', 'v'));
    assert.equal((await write.commit({ timeoutMs: 60_000 })).succeeded, false);
    await b.candidacy.close();
    await cluster.until(() => a.candidacy.isLeader);
    assert.equal(a.codes()[0], 'lease-lost');
    assert.ok(a.errors.length <= 3, String(a.errors));
  }));

for (const ending of ['returns', 'throws']) {
  test(`a function that ${ending} at once runs again, without a busy loop`, () =>
    withTestCluster(options, async (cluster) => {
      const a = await join(cluster, 'a', () => assert.equal(ending, 'returns'));
      await cluster.advance(10_000);
      await a.candidacy.close();
      assert.ok(a.terms.length > 5 && a.terms.length < 30, `${a.terms.length} terms`);
      assert.equal(a.errors.length, ending === 'throws' ? a.terms.length : 0);
      assert.ok(a.terms.every(({ signal }) => signal.aborted));
      assert.deepEqual(await cluster.client.leases(), []);
    }));
}

test('a function that ignores the deletion of its key never runs twice, and does not block close', () =>
  withTestCluster(options, async (cluster) => {
    const stuck = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
    let runs = 0;
    const a = await join(cluster, 'a', () => stuck[runs++]?.promise);
    await cluster.client.deleteRange({ prefix: 'e/' });
    await cluster.advance(20_000);
    assert.deepEqual([runs, a.codes()], [1, ['not-owner', 'not-owner']]);
    assert.match(String(a.errors[1]), /still runs 5 s after/);
    stuck[0]?.resolve();
    await cluster.until(() => runs === 2);
    await a.candidacy.close();
    assert.equal(await leaderOf(cluster), undefined);
  }));

test('the function can await close, and leads until it ends', () =>
  withTestCluster(options, async (cluster) => {
    let leaderDuringCleanup: string | undefined;
    const candidacy: Candidacy = await cluster.client.lead('e', async () => {
      await cluster.client.put('k', 'v');
      await candidacy.close();
      leaderDuringCleanup = await cluster.clock.sleep(500).then(() => leaderOf(cluster));
    });
    await cluster.advance(1_000);
    assert.deepEqual([leaderDuringCleanup, await leaderOf(cluster)], ['', undefined]);
  }));

test('close ends in an outage, and after the client', () =>
  withTestCluster(options, async (cluster) => {
    const [a, b] = [await join(cluster, 'a'), await join(cluster, 'b')];
    cluster.partition(a.process);
    await a.candidacy.close();
    assert.equal(a.errors[0]?.outcome, 'unknown');
    await cluster.until(() => b.candidacy.isLeader);
    await b.process.client.close();
    assert.equal(b.terms[0]?.signal.aborted, true);
    await b.candidacy.close();
    assert.deepEqual(b.errors, []);
    await assert.rejects(b.process.client.lead('e', assert.ok), { code: 'client-closed' });
  }));

test('a signal closes the candidacy, and keeps no listener', () =>
  withTestCluster(options, async (cluster) => {
    const stop = new AbortController();
    const lead = () =>
      cluster.client.lead('e', ({ signal }) => once(signal, 'abort'), { signal: stop.signal });
    await (await lead()).close();
    assert.deepEqual(getEventListeners(stop.signal, 'abort'), []);
    const candidacy = await lead();
    await cluster.until(() => candidacy.isLeader);
    stop.abort();
    await cluster.advance(500);
    assert.equal(await leaderOf(cluster), undefined);
    await assert.rejects(lead(), { code: 'cancelled' });
  }));

test('an onError that throws or rejects stops nothing', async () => {
  const warnings = await warningsOf(() =>
    withTestCluster(options, async (cluster) => {
      let calls = 0;
      const onError = (): unknown =>
        ++calls === 1 ? assert.fail('first') : Promise.reject(new Error('later'));
      await using _ = await cluster.client.lead('e', () => assert.fail('work'), { onError });
      await cluster.until(() => calls >= 3);
    }),
  );
  assert.match(String(warnings[0]), /onError of the candidacy for e has thrown: first/);
});

test('in a namespace, a candidacy and a registration have its prefix, and end with it', () =>
  withTestCluster(options, async (cluster) => {
    const { client } = cluster;
    const inner = client.namespace('app/');
    const errors: unknown[] = [];
    const given = { ttlSeconds: 3, onError: (error: unknown) => errors.push(error) };
    const work = async ({ signal, held }: LeaderTerm): Promise<void> => {
      await inner.transact((tx) => tx.put('led', ''), { held });
      await once(signal, 'abort');
    };
    const handles = [
      await inner.lead('e', work, given),
      await inner.lead('e', work, given),
      await inner.register('k', '', given),
    ];
    await cluster.until(() => client.get('app/led'));
    await cluster.advance(500);
    assert.deepEqual([await client.count({ prefix: 'app/' }), await client.count({ prefix: '' })], [4, 4]);
    await inner.close();
    await cluster.advance(5_000);
    assert.equal(await client.count({ prefix: '' }), 1);
    await Promise.all(handles.map(async (handle) => handle.close()));
    assert.deepEqual(errors, []);
  }));

test('wrong arguments are refused', () =>
  withTestCluster(options, async ({ client }) => {
    const invalid = { code: 'invalid-argument' };
    await assert.rejects(client.lead('', assert.ok), invalid);
    await assert.rejects(client.lead('e', {} as never, assert.ok as never), invalid);
    for (const wrong of [{ ttlSeconds: 0 }, { ttl: 5 }, { onError: 1 }, { signal: {} }, { value: 1 }])
      await assert.rejects(client.lead('e', assert.ok, wrong as never), invalid);
  }));

test('terms that keep ending at once cause one warning with the cure, and longer ones none', async () => {
  const warningsAfter = (termMs: number): Promise<string[]> =>
    warningsOf(() =>
      withTestCluster(options, async (cluster) => {
        const { terms } = await join(cluster, 'a', () => cluster.clock.sleep(termMs));
        await cluster.until(() => terms.length > 7);
      }),
    );
  const [warning, ...others] = await warningsAfter(10);
  assert.match(
    String(warning),
    /candidacy for e: its function has returned at once.*once\(signal, 'abort'\)/,
  );
  assert.deepEqual([others, await warningsAfter(1_500)], [[], []]);
});
