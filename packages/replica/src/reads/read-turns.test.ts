import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { SlicedRead } from '@quorate/kv';
import { ReadTurns } from './read-turns.ts';
import type { ReplicaError } from '../replica-error.ts';
import { ManualClock } from '../testing/manual-clock.ts';

/** Reads that write down when they have their turns. */
class Readers {
  readonly clock = new ManualClock();
  readonly turns: ReadTurns;
  readonly slices: string[] = [];
  readonly closed: string[] = [];
  readonly #deadlineMs = this.clock.monotonicMs() + 1_000;

  constructor(waitingMax?: number) {
    this.turns = new ReadTurns(this.clock, waitingMax);
  }

  *read(name: string, pauses: number): SlicedRead<string> {
    try {
      for (let pause = 0; pause < pauses; pause += 1) {
        this.slices.push(name);
        yield;
      }
      this.slices.push(name);
      return `all of ${name}`;
    } finally {
      this.closed.push(name);
    }
  }

  run(name: string, pauses: number, caller: object, signal?: AbortSignal): Promise<string> {
    const call = { deadlineMs: this.#deadlineMs, caller, ...(signal === undefined ? {} : { signal }) };
    return this.turns.run(this.read(name, pauses), call);
  }
}

describe('reads take turns', () => {
  test('a short read runs at once', async () => {
    const readers = new Readers();
    assert.equal(await readers.run('a', 0, {}), 'all of a');
  });

  test('callers alternate, however many reads each of them has', async () => {
    const readers = new Readers();
    const greedy = {};
    const reads = ['g1', 'g2', 'g3'].map((name) => readers.run(name, 2, greedy));
    reads.push(readers.run('m', 2, {}));
    assert.deepEqual(readers.slices.splice(0), ['g1', 'g2', 'g3', 'm'], 'as they come');
    await readers.clock.settling(Promise.all(reads));
    assert.deepEqual(readers.slices.slice(0, 4), ['g1', 'm', 'g2', 'm']);
  });

  test('some of many reads of one caller end soon', async () => {
    const readers = new Readers();
    const reads = Array.from({ length: 20 }, async (_, number) => readers.run(`${number}`, 10, readers));
    await readers.clock.settling(Promise.all(reads));
    const [began, next] = [readers.slices.slice(0, 20), readers.slices.slice(20, 60)];
    assert.equal(new Set(began).size, 20);
    assert.deepEqual(new Set(next), new Set(['0', '1', '2', '3']), 'these four are read to their ends first');
  });

  test('a cancelled or late read is rejected and closed', async () => {
    const readers = new Readers();
    const controller = new AbortController();
    const cancelled = assert.rejects(readers.run('c', 9, {}, controller.signal), { code: 'cancelled' });
    controller.abort();
    await readers.clock.settle();
    await cancelled;
    assert.deepEqual(readers.closed, ['c']);
    await readers.clock.advance(1_000);
    const late = assert.rejects(readers.run('l', 1, {}), { code: 'timed-out' });
    await readers.clock.settle();
    await late;
  });

  test('the member stops', async () => {
    const readers = new Readers();
    const isStopped = { code: 'stopped' };
    const reads = ['a', 'b'].map(async (name) => assert.rejects(readers.run(name, 9, {}), isStopped));
    readers.turns.stop();
    await Promise.all(reads);
    await assert.rejects(readers.run('c', 0, {}), isStopped);
  });

  test('their number is limited', async () => {
    const readers = new Readers(4);
    const reads = Array.from({ length: 4 }, async (_, number) => readers.run(`${number}`, 1, {}));
    await assert.rejects(readers.run('one more', 1, {}), { code: 'overloaded' });
    await readers.clock.settling(Promise.all(reads));
  });
});

describe('a read that waits for the disk', () => {
  async function waiting() {
    const readers = new Readers();
    const disk = Promise.withResolvers<void>();
    const call = { deadlineMs: readers.clock.monotonicMs() + 1_000 };
    const result = readers.turns
      .run(readers.read('a', 1), call, { until: disk.promise })
      .catch((error: unknown) => (error as { code: string }).code);
    await readers.run('b', 3, {});
    assert.deepEqual(readers.slices, ['a', 'b', 'b', 'b', 'b']);
    return { readers, disk, result };
  }

  test('lets others pass, and goes on when its records have come', async () => {
    const { disk, result } = await waiting();
    disk.resolve();
    assert.equal(await result, 'all of a');
  });

  test('ends at its deadline', async () => {
    const { readers, result } = await waiting();
    await readers.clock.advance(1_000);
    assert.equal(await result, 'timed-out');
  });

  test('ends when the member stops', async () => {
    const { readers, result } = await waiting();
    readers.turns.stop();
    assert.equal(await result, 'stopped');
  });
});

for (const [kind, steps] of [
  ['long', 5],
  ['short', 1],
] as const) {
  test(`${kind} reads at three times the capacity keep their rate, and the others are refused`, async () => {
    let nowMs = 0;
    const clock = Object.assign(new ManualClock(), { monotonicMs: () => nowMs });
    const turns = new ReadTurns(clock);
    const [greedy, modest] = [{}, {}];
    const ends: string[] = [];
    let askedMs = 0;
    const ask = (caller: object): Promise<string> =>
      turns
        .run(read(), { deadlineMs: nowMs + 1000, caller })
        .catch((error: unknown) => (error as ReplicaError).code);
    // A read takes 10 ms. The first step of a long one costs nothing.
    function* read(): SlicedRead<string> {
      for (let step = 1; step < steps; step += 1) {
        yield;
        nowMs += 10 / (steps - 1);
      }
      if (steps === 1) nowMs += 10;
      return 'done';
    }
    const asked: Promise<unknown>[] = [];
    const count = (end: string): unknown => nowMs >= 3000 && nowMs < 5000 && ends.push(end);
    while (nowMs < 5000) {
      const untilMs = nowMs;
      for (; askedMs <= untilMs; askedMs += 10 / 3) asked.push(ask(greedy).then(count));
      await new Promise((resolve) => setImmediate(resolve));
      if (nowMs === untilMs) nowMs += 1;
    }
    assert.equal(await ask(modest), 'done');
    await Promise.all(asked);
    assert.deepEqual(new Set(ends), new Set(['done', 'overloaded']));
    assert(ends.filter((end) => end === 'done').length > 180);
  });
}
