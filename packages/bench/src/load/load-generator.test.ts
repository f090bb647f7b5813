import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { ManualClock } from '@quorate/client/testing';
import { workloads } from '../workload/mixes.ts';
import { Workload } from '../workload/workload.ts';
import { LoadGenerator, type Target } from './load-generator.ts';
import { AnswerCounts } from './answer-counts.ts';

/** Answers requests when the test says so. */
class SlowTarget implements Target {
  readonly waiting: PromiseWithResolvers<void>[] = [];

  send(): Promise<void> {
    const request = Promise.withResolvers<void>();
    this.waiting.push(request);
    return request.promise;
  }

  /** Answers all requests, and lets the load receive the answers. */
  async answerAll(): Promise<void> {
    for (const request of this.waiting.splice(0)) request.resolve();
    await settle();
  }
}

function settle(): Promise<void> {
  return new Promise((resolve) => void setImmediate(resolve));
}

function prepare(): { clock: ManualClock; target: SlowTarget; load: LoadGenerator } {
  const clock = new ManualClock();
  const target = new SlowTarget();
  const workload = new Workload({ mix: workloads.put, keys: 10, seed: 1 });
  const timeline = new AnswerCounts(clock.nowMs());
  return { clock, target, load: new LoadGenerator({ target, clock, workload, timeline }) };
}

describe('a load at a rate', () => {
  test('begins requests on schedule, although none is answered', async () => {
    const { clock, target, load } = prepare();
    load.start({ kind: 'rate', perSecond: 100 });
    assert.equal(target.waiting.length, 1);
    for (let count = 0; count < 5; count += 1) clock.advance(10);
    assert.equal(target.waiting.length, 6);
    const stopped = load.stop();
    clock.advance(1000);
    await target.answerAll();
    await stopped;
    assert.equal(target.waiting.length, 0, 'a stopped load begins no requests');
  });

  test('counts latencies from the time at which a request was due', async () => {
    const { clock, target, load } = prepare();
    load.start({ kind: 'rate', perSecond: 10 });
    await target.answerAll();
    void load.measure(Number.POSITIVE_INFINITY);
    // The thread was busy for a second: requests were due after 100, 200, ... 1000 ms.
    clock.advance(1000);
    const figures = load.takeFigures();
    await target.answerAll();
    const { put } = (await figures).latencies;
    assert.equal(put.count, 10);
    assert(Math.abs(put.max - 900_000) < 9_000, `${put.max}`);
  });
});

describe('a load by clients', () => {
  test('has one request of each client in flight', async () => {
    const { target, load } = prepare();
    load.start({ kind: 'clients', clients: 3 });
    assert.equal(target.waiting.length, 3);
    await target.answerAll();
    assert.equal(target.waiting.length, 3);
  });

  test('measures a number of requests, and failures apart from latencies', async () => {
    const { clock, target, load } = prepare();
    load.start({ kind: 'clients', clients: 1 });
    await target.answerAll();
    const spent = load.measure(2);
    target.waiting.shift()?.resolve(); // It began before the measurement.
    await settle();
    clock.advance(4);
    await target.answerAll();
    target.waiting.shift()?.reject(new Error('refused'));
    await spent;
    clock.advance(4);
    const { latencies, errors } = await load.takeFigures();
    assert.equal(latencies.put.count, 1);
    assert(Math.abs(latencies.put.max - 4000) < 40, `${latencies.put.max}`);
    assert.deepEqual(errors, { other: { count: 1, example: 'refused' } });
  });
});
