import assert from 'node:assert/strict';
import { keyName, valueOf } from '@quorate/bench';
import type { QuorateClient } from '@quorate/client';
import type { Request } from '../speed.ts';

type Workload = {
  readonly name: string;
  /** The numbers of requests in flight. */
  readonly loads: readonly number[];
  /** What it opens ends with the client. */
  readonly prepare: (client: QuorateClient) => Promise<Request>;
};

const value = valueOf(256);
const account = { owner: 'a'.repeat(230), balance: 0 };
const keys = Array.from({ length: 1_000 }, (_, number) => keyName(number));

export const workloads: readonly Workload[] = [
  { name: 'puts', loads: [1, 100, 1_000], prepare: puts },
  { name: 'gets', loads: [1, 10, 100, 1_000], prepare: gets },
  { name: 'typed-gets', loads: [1_000], prepare: typedGets },
  { name: 'transact', loads: [1, 100], prepare: transact },
  { name: 'live-map', loads: [1, 100], prepare: liveMap },
];

async function puts(client: QuorateClient): Promise<Request> {
  return (number) => client.put(keyName(number), value);
}

async function gets(client: QuorateClient): Promise<Request> {
  await Promise.all(keys.map((key) => client.put(key, value)));
  return (number) => client.get(keyName(number));
}

async function typedGets(client: QuorateClient): Promise<Request> {
  const accounts = client.values('typed/');
  await Promise.all(keys.map((key) => accounts.put(key, account)));
  return (number) => accounts.get(keyName(number));
}

/** Reads two keys and writes both. */
async function transact(client: QuorateClient): Promise<Request> {
  return (number) =>
    client.transact(async (tx) => {
      const pair = [`from/${number}`, `to/${number}`];
      await Promise.all(pair.map((key) => tx.get(key)));
      for (const key of pair) tx.put(key, value);
    });
}

/** Puts a typed value, and waits until its event has reached a live map. */
async function liveMap(client: QuorateClient): Promise<Request> {
  const accounts = client.values('live/');
  const live = await accounts.liveMap();
  let balance = 0;
  return async (number) => {
    balance += 1;
    const { revision } = await accounts.put(keyName(number), { ...account, balance });
    await live.waitForRevision(revision);
    assert(live.current.has(keyName(number)), 'the live map lacks a key that was put');
  };
}
