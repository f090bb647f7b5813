import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { decodeCommand } from '@quorate/kv';
import { PutRequest, RangeRequest } from '@quorate/protocol';
import { type MemberId, toMemberId } from '@quorate/raft';
import type { Replica } from '../replica.ts';
import { root } from '../testing/logins.ts';
import { ReplicaCluster, type ReplicaClusterOptions } from '../testing/replica-cluster.ts';

const key = Buffer.from('a');

/** A cluster of version 3, whose members have the option while they are in `wanting`. */
class World implements AsyncDisposable {
  readonly cluster: ReplicaCluster;
  readonly wanting: Set<number>;
  session = 0n;

  private constructor(cluster: ReplicaCluster, wanting: Set<number>) {
    this.cluster = cluster;
    this.wanting = wanting;
  }

  static async start(
    members: number,
    isOn: boolean,
    more: Partial<ReplicaClusterOptions> = {},
  ): Promise<World> {
    const wanting = new Set(isOn ? [1, 2, 3, 4, 5] : []);
    const cluster = await ReplicaCluster.start({ members, nilext: (member) => wanting.has(member), ...more });
    const world = new World(cluster, wanting);
    const leader = await cluster.awaitLeader();
    await cluster.clock.finish(leader.clusterVersion.raise(world.call()));
    world.session = (await cluster.clock.finish(leader.sessions.open(0, world.call()))).id;
    await cluster.clock.advance(100);
    return world;
  }

  get members(): Replica[] {
    return this.cluster.ids.map((id) => this.cluster.member(Number(id)));
  }

  call(): { deadlineMs: number } {
    return { deadlineMs: this.cluster.clock.monotonicMs() + 5_000 };
  }

  async restart(id: MemberId, wants: boolean): Promise<Replica> {
    await this.cluster.stop(id);
    if (wants) this.wanting.add(Number(id));
    else this.wanting.delete(Number(id));
    return this.cluster.open(id);
  }

  async lead(id: MemberId): Promise<void> {
    const leader = await this.cluster.awaitLeader();
    if (leader.status().memberId !== id)
      await this.cluster.clock.finish(leader.transferLeadership(id, this.call()));
    await this.cluster.clock.advance(100);
  }

  /** Sends a write to all members, and returns how many acknowledge it. No time passes, so no leader orders it. */
  async record(): Promise<number> {
    const { clock, ids } = this.cluster;
    const session = { session: this.session, sequence: 1, firstIncomplete: 1, nonce: 1 };
    const operation = { $case: 'put', put: PutRequest.create({ key }) } as const;
    const write = { write: { author: undefined, session, operation }, timestamp: clock.wallMs() * 1_000 };
    const said = await clock.settling(
      Promise.all(this.members.map(async ({ fastWrites }) => fastWrites.record(ids, [write]))),
    );
    return said.filter(({ acknowledged }) => acknowledged.length > 0).length;
  }

  async hasWrite(replica: Replica): Promise<boolean> {
    await this.cluster.clock.finish(replica.linearize(this.call()));
    return replica.store.range(RangeRequest.create({ key }), root).count === 1;
  }

  /** Restarts all members at once without the option. They have then applied nothing. */
  async restartAllWithout(): Promise<void> {
    for (const id of this.cluster.ids) await this.cluster.stop(id);
    this.wanting.clear();
    for (const id of this.cluster.ids) await this.cluster.open(id);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }
}

const first = toMemberId(1n);

describe('the mode nilext', () => {
  test('is turned on and off by restarts of one member after the other', async () => {
    await using world = await World.start(3, false);
    for (const wants of [true, false]) {
      for (const id of world.cluster.ids) {
        await world.restart(id, wants);
        await world.cluster.awaitLeader();
      }
      await world.cluster.clock.advance(200);
      assert.deepEqual(
        world.members.map(({ fastWrites }) => fastWrites.isOn),
        [wants, wants, wants],
      );
      assert.equal(await world.record(), wants ? 3 : 0);
    }
    assert.equal(await world.hasWrite(world.cluster.member(1)), true);
  });

  test('takes no write while the log says that it is off, whatever the option says', async () => {
    await using world = await World.start(3, false);
    await world.lead(first);
    await world.restart(toMemberId(2n), true);
    await world.cluster.clock.advance(200);
    assert.equal(await world.record(), 0);
  });

  test('has a leader without the option recover a write that it never had, before it turns the mode off', async () => {
    await using world = await World.start(5, true);
    const { cluster } = world;
    await world.lead(toMemberId(2n));
    const without = await world.restart(first, false);
    await cluster.clock.advance(100);
    assert.equal(await world.record(), 4);
    cluster.disconnect(toMemberId(2n));
    // The invitation of a transfer makes this member the next leader.
    const { term } = without.status();
    cluster.eventsOf(first).receive({ type: 'timeout-now', from: toMemberId(2n), to: first, term });
    assert.equal(await cluster.awaitLeader(), without);
    assert.equal(await world.hasWrite(without), true);
    await cluster.clock.advance(50);
    assert.equal(without.fastWrites.isOn, false);
    const last = cluster.coreOf(first).state.log.cache.slice(-2);
    const kinds = last.map((entry) => entry.kind === 'command' && decodeCommand(entry.data).body.$case);
    assert.deepEqual(kinds, ['writeBatch', 'switchNilext']);
  });

  for (const [entry, isRaisedOn, raft] of [
    ['the raise', true, {}],
    ['a switch', false, {}],
    ['only on the disk', true, { logCacheMaxBytes: 1 }],
  ] as const) {
    test(`is recovered by a leader that has not applied the entry that turned it on, which is ${entry}`, async () => {
      await using world = await World.start(3, isRaisedOn, { raft });
      if (!isRaisedOn) {
        for (const id of world.cluster.ids) await world.restart(id, true);
        await world.cluster.awaitLeader();
        await world.cluster.clock.advance(100);
      }
      assert.equal(await world.record(), 3);
      await world.restartAllWithout();
      assert.equal(await world.hasWrite(await world.cluster.awaitLeader()), true);
    });
  }

  test('costs a new leader no question while it is off', async () => {
    await using world = await World.start(3, false);
    await world.restartAllWithout();
    const leader = await world.cluster.awaitLeader();
    assert.equal(await world.hasWrite(leader), false);
    world.cluster.disconnect(leader.status().memberId);
    assert.equal(await world.hasWrite(await world.cluster.awaitLeader()), false);
    assert.deepEqual(
      world.cluster.asked.filter(({ request }) => request.type === 'durability-log'),
      [],
    );
  });
});
