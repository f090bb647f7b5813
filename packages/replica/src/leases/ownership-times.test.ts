import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { toBytes } from '@quorate/kv';
import { ownershipLeaseId, PutRequest } from '@quorate/protocol';
import { toMemberId } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import type { Call } from '../call.ts';
import type { Clock } from '../ports.ts';
import type { Replica } from '../replica.ts';
import { ReplicaCluster } from '../testing/replica-cluster.ts';
import type { RenewalFile } from '../options/renewal-file.ts';
import { recordBytes } from './renewal-record.ts';

const minuteMs = 60_000;
const dayMs = 24 * 60 * minuteMs;
const call: Call = { deadlineMs: Infinity };
const [lock, other] = [ownershipLeaseId(7n), ownershipLeaseId(8n)];

/** `earlier` is a host without a renewal file, like release 0.7.0. The owners of a `private` host end with it. */
type Host = 'shared' | 'private' | 'earlier';

/** A machine with a simulated renewal file, on which one host after another runs member 1. Leases last ten minutes. */
class Machine implements AsyncDisposable {
  cluster!: ReplicaCluster;
  content: Uint8Array = new Uint8Array();
  refuses: readonly ('write' | 'empty')[] = [];
  aheadMs = 0;
  sleptMs = 0;
  /** The monotonic time of the boot. */
  bootMs = -30 * dayMs;
  bootId = 1;
  hasAwakeClock = true;
  seenStepMs = 0;
  #host: Host = 'shared';

  static async start(host: Host, members = 1): Promise<Machine> {
    const machine = new Machine();
    machine.#host = host;
    machine.cluster = await ReplicaCluster.start({
      members,
      clockAheadMs: () => machine.aheadMs + machine.sleptMs,
      suspendedMs: () => machine.sleptMs,
      renewalFile: (member, clock) => (member === 1 ? machine.#openFile(clock) : null),
    });
    await machine.cluster.clock.finish((await machine.cluster.awaitLeader()).clusterVersion.raise(call));
    await machine.cluster.clock.advance(50);
    return machine;
  }

  get member(): Replica {
    return this.cluster.member(1);
  }

  async grant(id: bigint): Promise<void> {
    await this.cluster.clock.finish(this.member.leases.grant(id, 600, call, true));
    const put = PutRequest.create({ key: toBytes(`lock/${id}`), lease: id });
    await this.cluster.clock.finish(this.member.propose({ $case: 'put', put }, call));
  }

  async renew(id: bigint): Promise<number> {
    return this.cluster.clock.finish(this.member.leases.renew(id, call));
  }

  /** Whether the first read finds the lease. */
  async has(id: bigint): Promise<boolean> {
    await this.cluster.clock.finish(this.member.linearize(call));
    return this.member.store.lease(id) !== undefined;
  }

  async minutesLeft(id: bigint): Promise<number> {
    const life = await this.cluster.clock.finish(this.member.leases.lifeOf(id, call));
    return Math.round((life?.remainingMs ?? 0) / minuteMs);
  }

  pass(minutes: number): void {
    this.cluster.clock.block(minutes * minuteMs);
  }

  async restart(host: Host, downMinutes: number, meanwhile?: () => void): Promise<void> {
    await this.cluster.stop(toMemberId(1n));
    this.pass(downMinutes);
    meanwhile?.();
    this.#host = host;
    await this.cluster.open(toMemberId(1n));
    await this.has(lock);
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.cluster[Symbol.asyncDispose]();
  }

  #openFile(clock: Clock): RenewalFile | null {
    if (this.#host === 'earlier') return null;
    const attempt = (operation: 'write' | 'empty'): void => {
      if (this.refuses.includes(operation)) throw Object.assign(new Error('refused'), { code: 'EIO' });
    };
    return {
      path: 'renewals',
      found: this.content.slice(),
      hasOutsideOwners: this.#host === 'shared',
      clockStepMs: () => this.seenStepMs,
      now: () => {
        const awakeMs = clock.monotonicMs() - this.bootMs;
        const uptimeMs = awakeMs + this.sleptMs;
        const { bootId, hasAwakeClock } = this;
        return { wallMs: clock.wallMs(), uptimeMs, awakeMs: hasAwakeClock ? awakeMs : null, bootId };
      },
      write: (source, position) => {
        attempt('write');
        const content = new Uint8Array(Math.max(this.content.length, position + source.length));
        content.set(this.content);
        content.set(source, position);
        this.content = content;
      },
      empty: () => {
        attempt('empty');
        this.content = new Uint8Array();
      },
      close: () => undefined,
    };
  }
}

async function startWithLock(host: Host = 'shared'): Promise<Machine> {
  const machine = await Machine.start(host);
  await machine.grant(lock);
  return machine;
}

describe('an ownership lease with a renewal file', () => {
  test('is renewed without a log entry, and ends a TTL after its last renewal', async () => {
    await using machine = await startWithLock();
    const { lastIndex } = machine.member.status();
    for (let renewal = 0; renewal < 5; renewal += 1) {
      machine.pass(3);
      assert.equal(await machine.renew(lock), 600);
    }
    assert.equal(machine.member.status().lastIndex, lastIndex);
    await machine.restart('shared', 9);
    assert.equal(await machine.minutesLeft(lock), 1);
    await machine.restart('shared', 1);
    assert.equal(await machine.has(lock), false);
  });

  test('ends among short hosts that each renew another lease', async () => {
    await using machine = await startWithLock();
    await machine.grant(other);
    for (let minute = 1; minute <= 10; minute += 1) {
      machine.pass(1);
      await machine.renew(other);
      await machine.restart('shared', 0);
      assert.equal(await machine.minutesLeft(lock), 10 - minute);
    }
    assert.deepEqual([await machine.has(lock), await machine.minutesLeft(other)], [false, 10]);
  });

  test('is not shortened by a record from before a host that keeps none', async () => {
    await using machine = await startWithLock();
    await machine.restart('earlier', 4);
    await machine.renew(lock);
    await machine.restart('shared', 8);
    assert.equal(await machine.minutesLeft(lock), 10);
    await machine.restart('shared', 10);
    assert.equal(await machine.has(lock), false);
  });

  for (const hasAwakeClock of [true, false]) {
    test(`ignores a step of the wall clock that no process has seen, by the ${hasAwakeClock ? 'awake time' : 'uptime'}`, async () => {
      await using machine = await startWithLock();
      machine.hasAwakeClock = hasAwakeClock;
      await machine.restart('shared', 2, () => (machine.aheadMs += 100 * dayMs));
      assert.equal(await machine.minutesLeft(lock), 8);
    });
  }

  test('ignores a step that the new host has seen, although its monotonic clock has another origin', async () => {
    await using machine = await startWithLock();
    await machine.restart('shared', 2, () => {
      machine.aheadMs = machine.seenStepMs = dayMs;
      machine.bootMs -= dayMs;
    });
    assert.equal(await machine.minutesLeft(lock), 8);
  });

  test('loses only one downtime to a clock that is set back', async () => {
    await using machine = await startWithLock();
    await machine.restart('shared', 2, () => (machine.aheadMs -= dayMs));
    assert.equal(await machine.minutesLeft(lock), 10);
    await machine.restart('shared', 10);
    assert.equal(await machine.has(lock), false);
  });

  test('pauses during a suspension that its owner may have survived', async () => {
    await using machine = await startWithLock();
    await machine.restart('shared', 1, () => (machine.sleptMs += dayMs));
    assert.equal(await machine.minutesLeft(lock), 9);
  });

  test('goes by the wall clock if its owner has ended with the host', async () => {
    await using machine = await startWithLock('private');
    await machine.restart('private', 0, () => (machine.sleptMs += dayMs));
    assert.equal(await machine.has(lock), false);
  });

  test('does not go by the wall clock after a private host has only inherited it', async () => {
    await using machine = await startWithLock();
    await machine.restart('private', 0);
    await machine.restart('private', 0, () => (machine.aheadMs += dayMs));
    assert.equal(await machine.minutesLeft(lock), 10);
  });

  test('does not go by the wall clock after a private host has failed', async () => {
    await using machine = await startWithLock('private');
    machine.refuses = ['write', 'empty'];
    await assert.rejects(machine.renew(lock));
    machine.refuses = [];
    await machine.restart('private', 0, () => (machine.aheadMs += dayMs));
    assert.equal(await machine.minutesLeft(lock), 10);
  });

  for (const host of ['shared', 'private'] as const) {
    test(`of a ${host} host lasts a TTL from a renewal that a power loss has taken from the file`, async () => {
      await using machine = await startWithLock(host);
      const flushed = machine.content;
      machine.pass(1);
      await machine.renew(lock);
      await machine.restart(host, 5, () => {
        machine.content = flushed;
        machine.bootMs = machine.cluster.clock.monotonicMs();
      });
      assert.equal(await machine.minutesLeft(lock), 5);
    });
  }

  for (const [before, after, minutesLeft] of [
    [1, 2, 6],
    [1, 1, 10],
    [0, 2, 10],
    [1, 0, 10],
  ] as const) {
    test(`has ${minutesLeft} minutes left if the uptime is the same as 5 minutes ago, and boot id ${after} follows ${before}`, async () => {
      await using machine = await Machine.start('shared');
      [machine.bootId, machine.bootMs] = [before, machine.cluster.clock.monotonicMs()];
      await machine.grant(lock);
      await machine.restart('shared', 5, () => {
        [machine.bootId, machine.bootMs] = [after, machine.cluster.clock.monotonicMs()];
      });
      assert.equal(await machine.minutesLeft(lock), minutesLeft);
    });
  }

  test('keeps its whole TTL if its record is damaged in any field', async () => {
    await using machine = await startWithLock();
    for (let at = 0; at < recordBytes; at += 8) {
      await machine.restart('shared', 20, () => machine.content.set([(machine.content[at] ?? 0) ^ 1], at));
      assert.equal(await machine.has(lock), true);
    }
  });

  test('is renewed on a full disk, and the outdated record does not shorten it', async () => {
    await using machine = await startWithLock();
    machine.refuses = ['write'];
    machine.pass(4);
    assert.equal(await machine.renew(lock), 600);
    await machine.restart('shared', 8);
    assert.equal(await machine.has(lock), true);
  });

  test('is not renewed if the outdated record cannot be removed', async () => {
    await using machine = await startWithLock();
    machine.refuses = ['write', 'empty'];
    await assert.rejects(machine.renew(lock), { code: 'disk-failed' });
    assert.match((await machine.member.failed).message, /recording a renewal/);
  });

  test('leaves no record behind, and its slot to the next lease', async () => {
    await using machine = await startWithLock();
    await machine.cluster.clock.finish(machine.member.leases.revoke(lock, call));
    assert.deepEqual(machine.content, new Uint8Array(recordBytes));
    await machine.grant(other);
    assert.equal(machine.content.length, recordBytes);
  });

  test('pauses once its member is one of several voters', async () => {
    await using machine = await Machine.start('shared', 2);
    const { cluster } = machine;
    const leader = await cluster.awaitLeader();
    if (leader !== machine.member)
      await cluster.clock.finish(leader.transferLeadership(toMemberId(1n), call));
    await cluster.clock.finish(machine.member.leases.grant(lock, 600, call));
    await cluster.stop(toMemberId(2n));
    await cluster.stop(toMemberId(1n));
    machine.pass(20);
    for (const id of cluster.ids) await cluster.open(id);
    assert.equal(await machine.minutesLeft(lock), 10);
  });
});

describe('an ownership lease with a logged end', () => {
  test('lasts until that end, less the step of the wall clock that the new host has seen', async () => {
    await using machine = await startWithLock('earlier');
    await machine.restart('shared', 3, () => (machine.aheadMs = machine.seenStepMs = dayMs));
    assert.equal(await machine.minutesLeft(lock), 7);
  });

  test('ends during a downtime', async () => {
    await using machine = await startWithLock('earlier');
    await machine.restart('shared', 11);
    assert.equal(await machine.has(lock), false);
  });

  test('has its renewals logged, for a later host that goes by that end', async () => {
    await using machine = await startWithLock('earlier');
    await machine.restart('shared', 4);
    await machine.renew(lock);
    await machine.restart('earlier', 8);
    assert.equal(await machine.minutesLeft(lock), 2);
  });
});

test('no sequence of hosts, clock steps, suspensions and failed writes ends a lease within a TTL of its renewal', async () => {
  for (let seed = 1; seed <= 6; seed += 1) {
    const random = seededRandom(seed);
    await using machine = await Machine.start('shared');
    const { clock } = machine.cluster;
    const promisedMs = new Map<bigint, number>();
    for (const id of [lock, other]) {
      promisedMs.set(id, clock.monotonicMs() + 10 * minuteMs);
      await machine.grant(id);
    }
    const disturb = (): void => {
      machine.aheadMs += (random.integer(3) - 1) * 30 * minuteMs;
      machine.sleptMs += random.integer(2) * 30 * minuteMs;
      machine.refuses = random.integer(5) === 0 ? ['write'] : [];
    };
    for (let step = 0; step < 20; step += 1) {
      disturb();
      const minutes = random.integer(3);
      if (random.integer(2) === 0) machine.pass(minutes);
      else await machine.restart(random.integer(4) === 0 ? 'earlier' : 'shared', minutes, disturb);
      for (const [id, untilMs] of promisedMs) {
        const life = await clock.finish(machine.member.leases.lifeOf(id, call));
        const askedMs = clock.monotonicMs();
        assert.ok((life?.remainingMs ?? 0) + 1 >= untilMs - askedMs, `seed ${seed}, step ${step}`);
        if (random.integer(2) === 0 && (await machine.renew(id)) > 0)
          promisedMs.set(id, askedMs + 10 * minuteMs);
      }
    }
  }
});
