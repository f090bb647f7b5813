import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { decodeCommand } from '@quorate/kv';
import { PutRequest, RangeRequest } from '@quorate/protocol';
import { type MemberId, toMemberId } from '@quorate/raft';
import type { Driver } from '../driver/driver.ts';
import type { Replica } from '../replica.ts';
import { root } from '../testing/logins.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';
import { NilextMode } from './nilext-mode.ts';

const key = Buffer.from('a');

/** A cluster whose members have the option while they are in `wanting`. */
class World implements AsyncDisposable {
  readonly cluster: ReplicaCluster;
  readonly wanting: Set<number>;
  session = 0n;

  private constructor(cluster: ReplicaCluster, wanting: Set<number>) {
    this.cluster = cluster;
    this.wanting = wanting;
  }

  static async open(members: number, wanted: readonly number[]): Promise<World> {
    const wanting = new Set(wanted);
    const cluster = await ReplicaCluster.start({ members, nilext: (member) => wanting.has(member) });
    return new World(cluster, wanting);
  }

  static async start(members: number, isOn: boolean): Promise<World> {
    const world = await World.open(members, isOn ? [1, 2, 3, 4, 5] : []);
    await world.raise();
    return world;
  }

  /** Raises the cluster version, and opens a session. */
  async raise(): Promise<void> {
    const { clock } = this.cluster;
    const leader = await this.cluster.awaitLeader();
    await clock.finish(leader.clusterVersion.raise(this.call()));
    this.session = (await clock.finish(leader.sessions.open(0, this.call()))).id;
    await clock.advance(50);
  }

  /** From now on the member gets entries, but does not hear that they are committed. */
  hideCommits(id: MemberId): void {
    const events = this.cluster.eventsOf(id);
    const receive = events.receive.bind(events);
    const { commit } = this.cluster.coreOf(id);
    events.receive = (message) => receive('commit' in message ? { ...message, commit } : message);
  }

  /** The leader fails just after it has invited its successor to campaign. */
  async replace(leader: MemberId, successor: MemberId): Promise<Replica> {
    const { cluster } = this;
    cluster.disconnect(leader);
    const { term } = cluster.coreOf(leader);
    cluster.eventsOf(successor).receive({ type: 'timeout-now', from: leader, to: successor, term });
    const next = await cluster.awaitLeader();
    assert.equal(next.status().memberId, successor);
    return next;
  }

  commandsOf(id: MemberId): string[] {
    const { cache } = this.cluster.coreOf(id).state.log;
    return cache.flatMap((entry) => (entry.kind === 'command' ? decodeCommand(entry.data).body.$case : []));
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

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }
}

const first = toMemberId(1n);
const second = toMemberId(2n);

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
    await world.restart(second, true);
    await world.cluster.clock.advance(200);
    assert.equal(await world.record(), 0);
  });

  test('has a leader without the option recover a write that it never had, before it turns the mode off', async () => {
    await using world = await World.start(5, true);
    const { cluster } = world;
    await world.lead(second);
    const without = await world.restart(first, false);
    await cluster.clock.advance(100);
    assert.equal(await world.record(), 4);
    await world.replace(second, first);
    assert.equal(await world.hasWrite(without), true);
    await cluster.clock.advance(50);
    assert.equal(without.fastWrites.isOn, false);
    assert.deepEqual(world.commandsOf(first).slice(-2), ['writeBatch', 'switchNilext']);
  });

  for (const [entry, isRaisedOn] of [
    ['the raise', true],
    ['a switch', false],
  ] as const) {
    test(`is recovered by a leader that has not applied the entry that turned it on, which is ${entry}`, async () => {
      await using world = await World.open(5, isRaisedOn ? [2, 3, 4, 5] : []);
      await world.lead(second);
      if (isRaisedOn) world.hideCommits(first);
      await world.raise();
      if (!isRaisedOn) {
        await world.lead(first);
        for (const id of world.cluster.ids.slice(1)) await world.restart(id, true);
        await world.cluster.clock.advance(50);
        world.hideCommits(first);
        await world.lead(second);
      }
      assert.equal(await world.record(), 4);
      assert.equal(world.cluster.member(1).fastWrites.isOn, false);
      assert.equal(await world.hasWrite(await world.replace(second, first)), true);
    });
  }

  test('may have been changed by any entry that is neither applied nor in memory', async () => {
    await using world = await World.start(1, false);
    const { log } = world.cluster.coreOf(first).state;
    const core = { state: { log: { lastIndex: log.lastIndex, cache: log.cache.slice(-1) } } };
    const driver = { core, store: { appliedIndex: 1 }, options: {} } as unknown as Driver;
    assert.equal(new NilextMode(driver).decidingIndex(), log.lastIndex - 1);
  });

  test('stays on at the raise, without a switch', async () => {
    await using world = await World.start(1, true);
    assert.equal(world.cluster.member(1).fastWrites.isOn, true);
    assert.equal(world.commandsOf(first).includes('switchNilext'), false);
  });

  test('costs a new leader no question while it is off', async () => {
    await using world = await World.start(3, false);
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
