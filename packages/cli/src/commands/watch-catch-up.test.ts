import assert from 'node:assert/strict';
import test from 'node:test';
import { type QuorateClient, QuorateError, type QuorateErrorCode, type WatchOptions } from '@quorate/client';
import { openTestCluster } from '@quorate/embedded/test-cluster';
import { CatchUpWatch } from './watch-catch-up.ts';

/** A watch of the prefix `k`, whose calls fail as the test says. */
class Watching {
  readonly told: string[] = [];
  /** The errors of the next reads, and of the next watches. */
  readonly readErrors: QuorateErrorCode[] = [];
  readonly watchErrors: QuorateErrorCode[] = [];
  /** Runs once, after the keys have been read and before the watch is opened. */
  beforeWatch: (() => Promise<unknown>) | null = null;
  readonly #batches: ReturnType<CatchUpWatch['batches']>;

  constructor(client: QuorateClient, watched: WatchOptions = {}, keysMax = 100) {
    const fail = (codes: QuorateErrorCode[]): void => {
      const code = codes.shift();
      if (code !== undefined) throw new QuorateError(code, code);
    };
    const { readErrors, watchErrors } = this;
    const takeStep = async (): Promise<void> => {
      const step = this.beforeWatch;
      this.beforeWatch = null;
      await step?.();
    };
    this.#batches = new CatchUpWatch({
      client: {
        rangePage: async (...args) => (fail(readErrors), client.rangePage(...args)),
        watch: (...args) => (fail(watchErrors), client.watch(...args)),
        range: async function* (...args) {
          yield* await Array.fromAsync(client.range(...args));
          await takeStep();
        },
      },
      range: { prefix: 'k' },
      watched,
      keysMax,
      signal: new AbortController().signal,
      tell: (message) => this.told.push(message),
      time: { nowMs: () => 0, pause: async () => undefined },
    }).batches();
  }

  async take(count: number): Promise<string[]> {
    const taken: string[] = [];
    while (taken.length < count) {
      const { value } = await this.#batches.next();
      for (const event of value?.events ?? []) taken.push(`${event.type} ${event.keyText()}=${event.text()}`);
    }
    return taken;
  }
}

async function compactAll(client: QuorateClient): Promise<void> {
  await client.compact((await client.put('other', '')).revision);
}

test('after a compaction it delivers each difference once, and then the next changes', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  for (const key of ['k1', 'k2', 'k3']) await client.put(key, 'old');
  const watching = new Watching(client);
  watching.beforeWatch = async () => {
    await client.delete('k1');
    await client.put('k2', 'skipped');
    await client.put('k2', 'new');
    await compactAll(client);
  };
  assert.deepEqual(await watching.take(2), ['put k2=new', 'delete k1=']);
  await client.put('k4', 'later');
  assert.deepEqual(await watching.take(1), ['put k4=later']);
});

test('a compacted start delivers the keys that were changed from there on', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  await client.put('k1', 'before');
  const { revision } = await client.put('k2', 'after');
  await compactAll(client);
  assert.deepEqual(await new Watching(client, { startRevision: revision }).take(1), ['put k2=after']);
});

test('after an outage at the start, and after a restore, every key counts as changed', async () => {
  await using cluster = await openTestCluster();
  await cluster.client.put('k1', 'v');
  const watching = new Watching(cluster.client);
  watching.readErrors.push('unavailable', 'unavailable');
  watching.watchErrors.push('cluster-restored');
  assert.deepEqual(await watching.take(2), ['put k1=v', 'put k1=v']);
  assert.deepEqual(watching.told, [
    'unavailable. Trying again until the cluster answers.',
    'the watch goes on',
    'cluster-restored. Catching up with the keys as they are now.',
    'the watch goes on',
  ]);
});

test('it goes on after an ended login, and delivers only the wanted kind of changes', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  const watching = new Watching(client, { only: 'deletions' });
  watching.watchErrors.push('unauthenticated');
  watching.beforeWatch = () => client.put('k1', 'v').then(() => client.delete('k1'));
  assert.deepEqual(await watching.take(1), ['delete k1=']);
});

test('it says when it has too many keys, and still delivers their changes', async () => {
  await using cluster = await openTestCluster();
  const { client } = cluster;
  for (const key of ['k1', 'k2']) await client.put(key, 'old');
  const { revision } = await client.put('k2', 'new');
  await compactAll(client);
  const watching = new Watching(client, { startRevision: revision }, 1);
  assert.deepEqual(await watching.take(1), ['put k2=new']);
  assert.match(watching.told[0] ?? '', /more than 1 keys/);
});

test('it fails for wrong settings, a lost permission, and an outage beyond a given timeout', async () => {
  await using cluster = await openTestCluster();
  for (const [errors, code, watched] of [
    ['readErrors', 'unknown-authority', {}],
    ['readErrors', 'unauthenticated', {}],
    ['watchErrors', 'permission-denied', {}],
    ['watchErrors', 'unavailable', { patienceMs: 1_000 }],
  ] as const) {
    const watching = new Watching(cluster.client, watched);
    watching[errors].push(code);
    await assert.rejects(watching.take(1), { code });
  }
});
