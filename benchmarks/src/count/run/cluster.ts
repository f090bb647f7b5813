import assert from 'node:assert/strict';
import { join } from 'node:path';
import type * as Quorate from 'quorate';
import type { EventLoop } from '../runtime/event-loop.ts';
import { EtcdClient } from './etcd-client.ts';
import type { StepCounter } from './step-counter.ts';

export type Cluster = {
  readonly leader: Quorate.EmbeddedMember;
  readonly client: Quorate.QuorateClient;
  /** It is connected to the leader. */
  readonly etcd: EtcdClient;
};

/** The addresses exist only in the network in memory. */
const host = '127.0.0.1';
const firstClientPort = 21_000;
const firstPeerPort = 22_000;
const indexes = [0, 1, 2];
/** The default depends on the machine. */
const memoryBudgetBytes = 1024 * 1024 * 1024;
/** One slice of this check has the steps of forty puts, so a row would jump when a slice moves into it. */
const settings = { 'corruption-check-interval': '1h' };
/** By this time the member with the highest priority has taken over, whoever won the first election. */
const settledMs = 10_000;

/** Starts three members and a client, each from its own copy of `library`. They run until the process ends. */
export async function startCluster(
  library: string,
  directory: string,
  counter: StepCounter,
  loop: EventLoop,
): Promise<Cluster> {
  const members = Object.fromEntries(
    indexes.map((index) => [nameOf(index), `${host}:${firstPeerPort + index}`]),
  );
  const endpoints = indexes.map((index) => `${host}:${firstClientPort + index}`);
  const copies: (typeof Quorate)[] = [];
  for (const index of indexes) copies.push(await counter.load(library, index === 0 ? 'leader' : 'followers'));
  const openings = copies.map(({ openMember }, index) =>
    openMember({
      name: nameOf(index),
      members,
      memoryBudgetBytes,
      settings,
      dataDir: join(directory, nameOf(index)),
      listenClientUrls: [`http://${endpoints[index]}`],
      leaderPriority: index === 0 ? 1 : 0,
    }),
  );
  const opened = await loop.finish(Promise.all(openings));
  await loop.finish(Promise.all(opened.map(({ ready }) => ready)));
  await loop.advanceTo(settledMs);
  const [leader] = opened;
  assert(leader?.isLeader === true, 'the member with the highest priority does not lead');
  const { QuorateClient } = await counter.load<typeof Quorate>(library, 'client');
  const etcd = await loop.finish(EtcdClient.connect(host, firstClientPort));
  // The client draws its first endpoint. With this number it begins at the leader, and watches at a follower.
  const client = new QuorateClient({ endpoints, random: () => 0.25 });
  return { leader, client, etcd };
}

function nameOf(index: number): string {
  return `m${index + 1}`;
}
