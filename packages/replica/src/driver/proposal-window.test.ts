import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { CommandBody, CommandResponse } from '@quorate/kv';
import { toTerm } from '@quorate/raft';
import { seededRandom } from '@quorate/raft/testing';
import type { ReplicaError } from '../replica-error.ts';
import { PendingWrites, type WriteRetries } from './pending-writes.ts';

const applied = { ok: true, response: {} as CommandResponse } as const;
const data = new Uint8Array(2 ** 20);
const stepMs = 10;

type WriteOptions = { retries?: WriteRetries; timeoutMs?: number; group?: object; answerBytes?: number };

/** A link that carries the batches of its members in order. Each is applied `latencyMs` after it has crossed. */
class Cluster {
  nowMs = 0;
  bytesPerMs: number;
  latencyMs: (nowMs: number) => number;
  isLosing = false;
  hasLeader = true;
  appliedBytes = 0;
  /** The sequence numbers of all proposals. */
  readonly proposed: number[] = [];
  readonly members: PendingWrites[];
  #log: { from: PendingWrites; ids: number[]; bytes: number; dueMs: number }[] = [];
  readonly #deferred: (() => void)[] = [];
  #term = 1;
  #sequence = 0;
  #freeMs = 0;

  constructor(bytesPerMs: number, latencyMs: number, { members = 1, ...limits } = {}) {
    this.bytesPerMs = bytesPerMs;
    this.latencyMs = () => latencyMs;
    const clock = { monotonicMs: () => this.nowMs, defer: (task) => void this.#deferred.push(task) };
    this.members = Array.from(
      { length: members },
      () => new PendingWrites({ maxCount: 65_536, maxBytes: 2 ** 28, ...limits }, clock),
    );
  }

  /** How long a heartbeat would wait for the link. */
  get backlogMs(): number {
    return Math.max(0, this.#freeMs - this.nowMs);
  }

  /** Resolves with how long the write took, or with the code of its error. Without a caller, it bypasses the window. */
  async write(caller: object | undefined, bytes: number, options: WriteOptions = {}, member = 0) {
    const fromMs = this.nowMs;
    const call = { caller, group: options.group, deadlineMs: fromMs + (options.timeoutMs ?? 5000) };
    try {
      const { retries, answerBytes } = options;
      await this.members[member].add(
        (this.#sequence += 1),
        data.subarray(0, bytes),
        call,
        retries,
        answerBytes,
      );
      return this.nowMs - fromMs;
    } catch (error) {
      return (error as ReplicaError).code;
    }
  }

  /** Loses the log, and has no leader for a second. */
  async failOver(step?: () => void): Promise<void> {
    this.#log = [];
    this.#freeMs = 0;
    this.hasLeader = false;
    await this.run(1000, step);
    this.hasLeader = true;
    this.#term += 1;
    for (const writes of this.members) writes.termApplied(toTerm(this.#term));
  }

  /** Returns the longest `backlogMs`. */
  async run(forMs: number, step?: () => void): Promise<number> {
    let backlogMs = 0;
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; this.nowMs += stepMs) {
      if (this.nowMs % 100 === 0)
        for (const writes of this.members) writes.expire(this.nowMs, this.hasLeader);
      while (this.#log.length > 0 && this.#log[0].dueMs <= this.nowMs) {
        const { from, ids, bytes } = this.#log.shift()!;
        this.appliedBytes += bytes;
        for (const id of ids) from.settle(id, applied);
        for (const writes of this.members) writes.window.batchApplied(bytes, this.nowMs);
      }
      step?.();
      if (this.hasLeader) for (const writes of this.members) this.#propose(writes);
      for (const task of this.#deferred.splice(0)) task();
      backlogMs = Math.max(backlogMs, this.backlogMs);
      await new Promise(setImmediate);
    }
    return backlogMs;
  }

  #propose(from: PendingWrites): void {
    from.fillWindow();
    while (from.hasWaiting) {
      const batch = from.takeBatch(toTerm(this.#term));
      const ids = batch.map(({ id }) => id);
      this.proposed.push(...ids);
      if (this.isLosing) continue;
      const bytes = batch.reduce((sum, proposal) => sum + proposal.data.length, 0);
      this.#freeMs = Math.max(this.#freeMs, this.nowMs) + bytes / this.bytesPerMs;
      this.#log.push({ from, ids, bytes, dueMs: this.#freeMs + this.latencyMs(this.nowMs) });
    }
  }
}

/** A step that offers so many bytes in a millisecond through each member, whatever the answers are. */
function flood(cluster: Cluster, bytesPerMs: number, bytes: number, options?: WriteOptions) {
  const callers = cluster.members.map(() => ({}));
  const ends: Promise<number | string>[] = [];
  let dueBytes = 0;
  const step = (): void => {
    for (dueBytes += bytesPerMs * stepMs; dueBytes >= bytes; dueBytes -= bytes) {
      ends.push(...callers.map((caller, member) => cluster.write(caller, bytes, options, member)));
    }
  };
  return { step, ends };
}

for (const [bytes, members] of [
  [1000, 1],
  [16_000, 1],
  [300_000, 1],
  [16_000, 3],
  [16_000, 5],
]) {
  test(`beside a flood of ${bytes} bytes a write through ${members} members, only the flood waits long or is refused`, async () => {
    const [cluster, quiet] = [new Cluster(1000, 10, { members }), {}];
    const noisy = flood(cluster, 3000 / members, bytes);
    const calm: Promise<number | string>[] = [];
    const backlogMs = await cluster.run(15_000, () => {
      noisy.step();
      if (cluster.nowMs % 500 === 0) calm.push(cluster.write(quiet, 100), cluster.write(quiet, 10_000));
    });
    assert.ok(cluster.appliedBytes >= 0.95 * 15_000_000, `${cluster.appliedBytes} bytes were applied`);
    assert.ok(backlogMs <= 1000, `a heartbeat waited ${backlogMs} ms`);
    await cluster.run(6000);
    const slow = (await Promise.all(calm)).filter((end) => typeof end === 'string' || end > 1200);
    assert.deepEqual(slow, []);
    assert.ok((await Promise.all(noisy.ends)).includes('overloaded'));
  });
}

test('a caller that writes little is not refused, even if timeouts are too short for a queue before the window', async () => {
  const cluster = new Cluster(1000, 10);
  const options = { timeoutMs: 700 };
  const [noisy, calm] = [flood(cluster, 3000, 16_000, options), flood(cluster, 1, 100, options)];
  await cluster.run(10_000, () => (noisy.step(), calm.step()));
  await cluster.run(1000);
  assert.ok(!(await Promise.all(calm.ends)).includes('overloaded'));
});

test('many callers that write little are shed once the window takes longer than they wait', async () => {
  // The smallest window holds over half a minute of this link.
  const cluster = new Cluster(1, 10);
  const options = { timeoutMs: 1500 };
  const ends: Promise<number | string>[] = [];
  const step = (): void => {
    // The room for a transaction's answer counts as pending, so each other caller has less than half of the average.
    if (cluster.nowMs % 500 === 0) void cluster.write(undefined, 40, { answerBytes: 100_000 });
    if (cluster.nowMs % 20 === 0) ends.push(cluster.write({}, 40, options));
  };
  const backlogMs = await cluster.run(20_000, step);
  assert.ok(backlogMs <= 6000, `a heartbeat waited ${backlogMs} ms`);
  await cluster.run(2000);
  assert.ok((await Promise.all(ends)).includes('overloaded'));
});

test('a caller with many small writes gets as many bytes as one with large writes', async () => {
  const cluster = new Cluster(1000, 10);
  const [noisy, busy] = [flood(cluster, 3000, 200_000), flood(cluster, 200, 1000)];
  await cluster.run(10_000, () => (noisy.step(), busy.step()));
  await cluster.run(6000);
  assert.deepEqual(
    (await Promise.all(busy.ends)).filter((end) => typeof end === 'string'),
    [],
  );
});

for (const [callers, bytes] of [
  [64, 16_000],
  [16, 100_000],
]) {
  test(`a caller with several writes gets its share beside ${callers} that send one at a time`, async () => {
    const cluster = new Cluster(1000, 10);
    const idle = new Set(Array.from({ length: callers }, () => ({})));
    const step = (): void => {
      for (const caller of idle) void cluster.write(caller, bytes).then(() => idle.add(caller));
      idle.clear();
    };
    await cluster.run(8000, step);
    const quiet = {};
    const calm = [5000, 5000, 100].map((size) => cluster.write(quiet, size));
    await cluster.run(6000, step);
    assert.deepEqual(
      (await Promise.all(calm)).filter((end) => typeof end === 'string' || end > 2000),
      [],
    );
  });
}

test('a flood whose callers give up early does not lengthen the queue on the link', async () => {
  const cluster = new Cluster(1000, 10);
  const backlogMs = await cluster.run(15_000, flood(cluster, 3000, 16_000, { timeoutMs: 200 }).step);
  assert.ok(backlogMs <= 1000, `a heartbeat waited ${backlogMs} ms`);
});

test('the window follows a link that becomes narrow', async () => {
  const cluster = new Cluster(20_000, 10);
  await cluster.run(3000, flood(cluster, 15_000, 100_000).step);
  await cluster.run(1000);
  cluster.bytesPerMs = 1000;
  const { step } = flood(cluster, 3000, 16_000);
  assert.ok((await cluster.run(3000, step)) <= 1500);
  assert.ok((await cluster.run(10_000, step)) <= 500);
});

test('a stall before a flood is not taken for the latency', async () => {
  const cluster = new Cluster(1000, 3000);
  void cluster.write({}, 100);
  await cluster.run(4000);
  cluster.latencyMs = () => 10;
  assert.ok((await cluster.run(15_000, flood(cluster, 3000, 16_000).step)) <= 1000);
});

test('a caller that fills the queue leaves room for the others', async () => {
  for (const limits of [{ maxCount: 64 }, { maxBytes: 6_400_000 }]) {
    const [cluster, noisy] = [new Cluster(10_000, 10, limits), {}];
    const burst = Array.from({ length: 100 }, () => cluster.write(noisy, 100_000));
    const calm = cluster.write({}, 100_000);
    await cluster.run(2000);
    assert.equal(typeof (await calm), 'number');
    assert.equal((await Promise.all(burst)).filter((end) => end === 'overloaded').length, 40);
  }
});

test('a burst that can be served in time is served whole, and in order', async () => {
  const [cluster, caller] = [new Cluster(1000, 10), {}];
  const burst = Array.from({ length: 450 }, (_, at) => cluster.write(caller, at % 2 === 0 ? 19_900 : 100));
  await cluster.run(5000);
  assert.ok((await Promise.all(burst)).every((end) => typeof end === 'number'));
  assert.deepEqual(
    cluster.proposed,
    burst.map((_, at) => at + 1),
  );
});

const random = seededRandom(1, 'latency');
const jitterMs = Array.from({ length: 1000 }, () => random.between(10, 400));
const jitter = (nowMs: number): number => jitterMs[Math.floor(nowMs / 50)];
/** Bytes in a millisecond; the latency before and after 3 s; the size and number of outstanding writes; the share to keep. */
const loads: Record<string, [number, number, (nowMs: number) => number, number, number, number]> = {
  'a narrow link': [1000, 10, () => 10, 16_000, 100, 0.95],
  'a narrow link with large writes': [4000, 20, () => 20, 1_000_000, 8, 0.95],
  'a long link': [100_000, 150, () => 150, 64_000, 50, 0.95],
  'a long and narrow link': [2000, 150, () => 150, 16_000, 200, 0.95],
  'a latency that rises under large writes': [100_000, 10, () => 600, 1_000_000, 16, 0.95],
  'a latency that alternates': [100_000, 100, (nowMs) => (nowMs % 4000 < 2000 ? 100 : 800), 64_000, 50, 0.95],
  'a random latency': [100_000, 10, jitter, 64_000, 50, 0.95],
  'a slow disk': [100_000, 10, (nowMs) => 600 - (nowMs % 300), 2000, 100, 0.95],
  // The window needs a few round trips to tell these from a queue.
  'a latency that rises to 1 s': [100_000, 10, () => 1000, 64_000, 50, 0.9],
  'a saturated link whose latency rises': [5000, 10, () => 400, 64_000, 50, 0.9],
  'a saturated link with a random latency': [5000, 10, jitter, 64_000, 50, 0.9],
};

for (const [name, [bytesPerMs, beforeMs, latencyMs, bytes, outstanding, shareMin]] of Object.entries(loads)) {
  test(`the window keeps the throughput of ${name}, also through a failover`, async () => {
    const appliedBytes = async (caller: object | undefined): Promise<number> => {
      const cluster = new Cluster(bytesPerMs, beforeMs);
      const fill = (): void => {
        for (let count = cluster.members[0].size; count < outstanding; count += 1)
          void cluster.write(caller, bytes, { timeoutMs: 60_000 });
      };
      await cluster.run(3000, fill);
      cluster.latencyMs = latencyMs;
      cluster.appliedBytes = 0;
      await cluster.run(20_000, fill);
      await cluster.failOver(fill);
      await cluster.run(20_000, fill);
      return cluster.appliedBytes;
    };
    const share = (await appliedBytes({})) / (await appliedBytes(undefined));
    assert.ok(share >= shareMin, `the window leaves ${share} of the throughput`);
  });
}

test('lost writes leave the window long before their deadline', async () => {
  const [cluster, caller] = [new Cluster(1000, 10), {}];
  cluster.isLosing = true;
  const lost = Array.from({ length: 3 }, () => cluster.write(caller, 100_000));
  await cluster.run(stepMs);
  cluster.isLosing = false;
  const later = cluster.write(caller, 100_000);
  await cluster.run(6000);
  assert.ok(Number(await later) <= 800);
  assert.deepEqual(new Set(await Promise.all(lost)), new Set(['unknown-outcome']));
});

for (const [bytes, lossMs] of [
  [50_000, 3000],
  [50_000, 10_000],
  [500, 20_000],
]) {
  test(`the window opens again after writes of ${bytes} bytes were lost for ${lossMs} ms`, async () => {
    const cluster = new Cluster(1000, 10);
    cluster.isLosing = true;
    await cluster.run(lossMs, () => void cluster.write({}, bytes));
    cluster.isLosing = false;
    for (const _ of [1, 2, 3]) {
      const later = cluster.write({}, 5000);
      await cluster.run(6000);
      assert.equal(typeof (await later), 'number');
    }
  });
}

test('a write that was lost long ago does not open the window for a later burst', async () => {
  const [cluster, caller] = [new Cluster(100, 10), {}];
  cluster.isLosing = true;
  void cluster.write(caller, 100);
  await cluster.run(60_000);
  cluster.isLosing = false;
  for (const _ of [1, 2, 3, 4]) void cluster.write(caller, 300_000);
  await cluster.run(200);
  assert.deepEqual(cluster.proposed, [1, 2, 3]);
});

test('lost writes leave the window as soon as a later write is applied', async () => {
  const [cluster, caller] = [new Cluster(100_000, 10), {}];
  cluster.isLosing = true;
  for (const _ of [1, 2, 3]) void cluster.write(caller, 100_000);
  await cluster.run(stepMs);
  cluster.isLosing = false;
  const later = cluster.write(caller, 100_000);
  void cluster.write({}, 100);
  await cluster.run(1000);
  assert.ok(Number(await later) <= 50);
});

test('a queued write has no effect when its deadline passes, and the error says what it waited for', async () => {
  for (const [hasLeader, code] of [
    [true, 'overloaded'],
    [false, 'no-leader'],
  ] as const) {
    const [cluster, caller] = [new Cluster(1, 10), {}];
    cluster.hasLeader = hasLeader;
    const ends = [1, 2, 3].map(() => cluster.write(caller, 1_000_000, { timeoutMs: 300 }));
    await cluster.run(1000);
    assert.equal(await ends[2], code);
    assert.ok(!cluster.proposed.includes(3));
  }
});

test("the member's own writes, those that are never retried, and small ones of other callers pass a full window", async () => {
  const [cluster, noisy] = [new Cluster(1000, 10), {}];
  for (const bytes of [1_000_000, 1_000_000, 100_000, 100]) void cluster.write(noisy, bytes);
  void cluster.write(noisy, 100, { retries: 'never' });
  void cluster.write(undefined, 100_000);
  void cluster.write({}, 100);
  await cluster.run(stepMs);
  assert.deepEqual(cluster.proposed, [1, 2, 5, 6, 7]);
});

test('writes that were held for space take no room, and follow the queued writes of their caller', async () => {
  const [cluster, caller] = [new Cluster(1000, 10), {}];
  const [writes] = cluster.members;
  for (const bytes of [300_000, 300_000, 300_000, 100]) void cluster.write(caller, bytes);
  void cluster.write({}, 100);
  for (const sequence of [4, 5]) writes.hold(sequence, {} as CommandBody);
  await cluster.run(stepMs);
  assert.deepEqual(cluster.proposed, [1, 2]);
  for (const held of writes.held()) writes.release(held);
  await cluster.run(2000);
  assert.deepEqual(cluster.proposed, [1, 2, 5, 3, 4]);
});

test('after a failover, the lost writes of a group go before its queued ones', async () => {
  const [cluster, caller] = [new Cluster(1000, 10), {}];
  for (const _ of [1, 2, 3, 4]) void cluster.write(caller, 200_000, { group: caller });
  await cluster.run(stepMs);
  await cluster.failOver();
  await cluster.run(2000);
  assert.deepEqual(cluster.proposed, [1, 2, 1, 2, 3, 4]);
});
