import assert from 'node:assert/strict';
import type { QuorateClient } from 'quorate';
import type { Cluster } from './cluster.ts';
import { Keys } from './keys.ts';

/** The operations of a row. They reject after a wrong answer. */
type Workload = {
  /** Runs one round. Rounds are numbered from 0. */
  round(index: number): Promise<void>;
  /** Checks what the rounds have left in the store. Its steps are not counted. */
  end(): Promise<void>;
};

export type Row = {
  readonly name: string;
  /** The number of rounds that are counted. */
  readonly rounds: number;
  readonly operationsPerRound: number;
  /** The simulated time over which the counted rounds are spread. The operations bear the idle work of that time. */
  readonly seconds: number;
  /** A method of the client that earlier releases lack. */
  readonly needs?: keyof QuorateClient & string;
  /** Writes the row's keys. Its steps are not counted. */
  prepare(cluster: Cluster): Promise<Workload>;
};

const fewKeys = 128;
const manyKeys = 1000;
const objectBytes = 4096;
const pageKeys = 500;
const updaters = 32;
const watchers = 20;

export const rows: readonly Row[] = [
  { name: 'idle', rounds: 20, operationsPerRound: 1, seconds: 20, prepare: idle },
  { name: 'put', rounds: 200, operationsPerRound: 1, seconds: 1, prepare: lonePut },
  { name: 'get', rounds: 250, operationsPerRound: 1, seconds: 1, prepare: loneGet },
  { name: 'puts', rounds: 3, operationsPerRound: manyKeys, seconds: 1, prepare: batchedPuts },
  { name: 'etcd-put', rounds: 200, operationsPerRound: 1, seconds: 1, prepare: etcdPut },
  { name: 'etcd-update', rounds: 8, operationsPerRound: updaters, seconds: 1, prepare: etcdUpdate },
  { name: 'page', rounds: 10, operationsPerRound: 1, seconds: 1, prepare: page },
  { name: 'event', rounds: 100, operationsPerRound: watchers, seconds: 1, prepare: event },
  { name: 'transact', rounds: 80, operationsPerRound: 1, seconds: 1, needs: 'transact', prepare: transfer },
  { name: 'embedded-get', rounds: 250, operationsPerRound: 1, seconds: 1, prepare: embeddedGet },
  { name: 'embedded-gets', rounds: 3, operationsPerRound: manyKeys, seconds: 1, prepare: embeddedGets },
];

async function idle({ client }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'idle', fewKeys);
  return { round: () => Promise.resolve(), end: () => keys.checkStore() };
}

async function lonePut({ client }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'put', fewKeys);
  return {
    async round(index) {
      keys.checkNextRevision((await client.put(keys.name(index), keys.change(index))).revision);
    },
    end: () => keys.checkStore(),
  };
}

async function loneGet({ client }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'get', fewKeys);
  return {
    async round(index) {
      keys.checkEntry(index, await client.get(keys.name(index)));
    },
    end: () => keys.checkStore(),
  };
}

async function embeddedGet({ client, leader }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'embedded-get', fewKeys);
  return {
    async round(index) {
      keys.checkEntry(index, await leader.client.get(keys.name(index)));
    },
    end: () => keys.checkStore(),
  };
}

async function embeddedGets({ client, leader }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'embedded-gets', manyKeys);
  return {
    async round() {
      const gets = Array.from({ length: manyKeys }, (_, index) => leader.client.get(keys.name(index)));
      for (const [index, entry] of (await Promise.all(gets)).entries()) keys.checkEntry(index, entry);
    },
    end: () => keys.checkStore(),
  };
}

async function batchedPuts({ client }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'puts', manyKeys);
  return { round: () => keys.putAll(), end: () => keys.checkStore() };
}

async function etcdPut({ client, etcd }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'etcd-put', fewKeys);
  return {
    async round(index) {
      keys.checkNextRevision(await etcd.put(keys.name(index), keys.change(index)));
    },
    end: () => keys.checkStore(),
  };
}

async function etcdUpdate({ client, etcd }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'etcd-update', fewKeys, objectBytes);
  const update = async (index: number): Promise<void> => {
    const [entry] = (await etcd.get(keys.name(index))).kvs;
    assert(entry !== undefined, `${keys.name(index)} is missing`);
    keys.checkEntry(index, entry);
    const { succeeded } = await etcd.putIfUnchanged(keys.name(index), keys.change(index), entry.modRevision);
    assert(succeeded, `the update of ${keys.name(index)} was refused`);
  };
  return {
    async round(index) {
      await Promise.all(Array.from({ length: updaters }, (_, each) => update(index * updaters + each)));
    },
    end: () => keys.checkStore(),
  };
}

async function page({ client }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'page', manyKeys);
  return {
    // Each page begins at another key, so that the member cannot repeat an answer.
    async round(first) {
      const range = { from: keys.name(first), to: keys.end };
      const { items, count } = await client.rangePage(range, { limit: pageKeys });
      assert.deepEqual([items.length, count], [pageKeys, manyKeys - first]);
      for (const [index, entry] of items.entries()) keys.checkEntry(first + index, entry);
    },
    end: () => keys.checkStore(),
  };
}

/** The writer is an etcd client, so that the client's steps are those of its watches alone. */
async function event({ client, etcd }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'event', watchers);
  // The ranges differ, so that the client cannot share one watch. All have the last key.
  const watches = Array.from({ length: watchers }, (_, index) =>
    client.watch({ from: keys.name(index), to: keys.end }, { startRevision: keys.nextRevision }),
  );
  await Promise.all(watches.map(({ ready }) => ready));
  const streams = watches.map((watch) => watch[Symbol.asyncIterator]());
  const last = watchers - 1;
  return {
    async round() {
      const [revision, results] = await Promise.all([
        etcd.put(keys.name(last), keys.change(last)),
        Promise.all(streams.map((stream) => stream.next())),
      ]);
      for (const { done, value } of results) {
        assert(done !== true, 'a watch has ended');
        assert.equal(value.entry.modRevision, revision);
        keys.checkEntry(last, value.entry);
      }
    },
    async end() {
      await Promise.all(watches.map((watch) => watch.close()));
      await keys.checkStore();
    },
  };
}

/** Reads two keys and writes both. */
async function transfer({ client }: Cluster): Promise<Workload> {
  const keys = await Keys.fill(client, 'transact', fewKeys);
  return {
    round: (index) =>
      client.transact(async (tx) => {
        const pair = [2 * index, 2 * index + 1];
        await Promise.all(pair.map(async (each) => keys.checkEntry(each, await tx.get(keys.name(each)))));
        for (const each of pair) tx.put(keys.name(each), keys.change(each));
      }),
    end: () => keys.checkStore(),
  };
}
