import assert from 'node:assert/strict';
import { test } from 'node:test';
import { LoadShedder, type QueueTicket } from './load-shedder.ts';

type Request = { readonly ticket: QueueTicket; readonly askedMs: number; readonly deadlineMs: number };

/** A service that takes the oldest requests first, and also works on those whose deadline has passed. */
class Service {
  nowMs = 0;
  counts = { served: 0, refused: 0, late: 0 };
  /** The requests that are served in each 10 ms, once they have waited for `latencyMs`. */
  perStep = 1;
  latencyMs = 0;
  readonly #shedder = new LoadShedder({ monotonicMs: () => this.nowMs });
  readonly #queue: Request[] = [];

  ask(count: number, timeoutMs = 5000): void {
    const deadlineMs = this.nowMs + timeoutMs;
    for (let left = count; left > 0; left -= 1) {
      if (this.#shedder.refuses(deadlineMs)) this.counts.refused += 1;
      else this.#queue.push({ ticket: this.#shedder.enter(), askedMs: this.nowMs, deadlineMs });
    }
  }

  /** Asks so many times in each 10 ms. Returns how requests have ended since the last run. */
  run(forMs: number, asksPerStep: number, timeoutMs = 5000): Service['counts'] {
    for (const endMs = this.nowMs + forMs; this.nowMs < endMs; ) {
      this.ask(asksPerStep, timeoutMs);
      this.nowMs += 10;
      const due = this.#queue
        .slice(0, this.perStep)
        .filter(({ askedMs }) => askedMs + this.latencyMs <= this.nowMs);
      for (const { ticket, deadlineMs } of this.#queue.splice(0, due.length)) {
        this.#shedder.serve(ticket);
        this.counts[this.nowMs <= deadlineMs ? 'served' : 'late'] += 1;
      }
    }
    const { counts } = this;
    this.counts = { served: 0, refused: 0, late: 0 };
    return counts;
  }
}

test('above the capacity, the rate stays and the rest is refused', () => {
  for (const [factor, timeoutMs] of [
    [2, 5000],
    [3, 5000],
    [10, 5000],
    [3, 500],
  ] as const) {
    const service = new Service();
    service.run(30_000, factor, timeoutMs);
    const steady = { served: 1000, refused: (factor - 1) * 1000, late: 0 };
    assert.deepEqual(service.run(10_000, factor, timeoutMs), steady, `${factor} times, ${timeoutMs} ms`);
  }
});

test('at three times the capacity, hardly a request is late, even at the start', () => {
  const { served, late } = new Service().run(30_000, 3);
  assert(late < served / 100, `${late} were late`);
});

test('in an overload, a retry with half of its time left has its chance', () => {
  const service = new Service();
  service.run(30_000, 3);
  service.run(100, 0);
  service.ask(5, 2500);
  assert.deepEqual(service.run(5000, 0), { served: 161, refused: 0, late: 0 });
});

test('a burst that can be served in time is, also behind a long latency', () => {
  const service = new Service();
  service.ask(450);
  assert.deepEqual(service.run(20_000, 1), { served: 2000, refused: 0, late: 0 });
  const distant = Object.assign(new Service(), { perStep: 1000, latencyMs: 600 });
  distant.run(5000, 1);
  distant.ask(20_000);
  assert.equal(distant.run(5000, 1).refused, 0);
});

test('a latency that is much of the timeout is not taken for a queue', () => {
  const distant = Object.assign(new Service(), { perStep: 1000, latencyMs: 600 });
  for (const _ of ['its own writes', 'at the start']) {
    distant.ask(1);
    distant.run(1000, 0);
  }
  distant.run(5000, 1, 1000);
  distant.ask(400, 1000);
  assert.deepEqual(distant.run(1000, 0), { served: 459, refused: 0, late: 0 });
});

test('nothing is refused during a stall, or after it', () => {
  const service = Object.assign(new Service(), { perStep: 5 });
  service.run(1000, 2);
  service.perStep = 0;
  assert.equal(service.run(3000, 2).refused, 0);
  service.perStep = 5;
  assert.deepEqual(service.run(5000, 2), { served: 1600, refused: 0, late: 0 });
});

test('refusals do not throttle a service whose latency is most of the wait', () => {
  const service = Object.assign(new Service(), { perStep: 10, latencyMs: 200 });
  service.run(10_000, 30, 500);
  assert.equal(service.run(1000, 30, 500).served, 1000);
});

test('impatient requests are refused alone', () => {
  const service = new Service();
  service.ask(300);
  service.run(5000, 1);
  service.ask(1, 500);
  assert.deepEqual(service.run(5000, 1), { served: 500, refused: 1, late: 0 });
});

test('a while after an overload, bursts are served again', () => {
  const service = new Service();
  service.run(10_000, 3);
  service.run(11_000, 0);
  service.ask(450);
  assert.deepEqual(service.run(5000, 0), { served: 450, refused: 0, late: 0 });
});

test('a timeout begins an overload if the queue has moved meanwhile, and not in a stall', () => {
  let nowMs = 0;
  const shedder = new LoadShedder({ monotonicMs: () => nowMs });
  const tickets = Array.from({ length: 50 }, () => shedder.enter());
  nowMs += 5000;
  shedder.noteTimeout(tickets[49]!);
  assert.equal(shedder.tooShortMs, null);
  for (const ticket of tickets.slice(0, 30)) {
    nowMs += 100;
    shedder.serve(ticket);
  }
  assert.equal(shedder.refuses(nowMs + 5000), false);
  shedder.noteTimeout(tickets[48]!);
  assert.equal(shedder.refuses(nowMs + 5000), true);
});

test('bursts that can be served do not keep an overload going', () => {
  const service = new Service();
  service.run(10_000, 3);
  service.run(6000, 0);
  for (let burst = 0; burst < 3; burst += 1) {
    service.ask(300);
    assert.deepEqual(service.run(8000, 0), { served: 300, refused: 0, late: 0 });
  }
});
