import assert from 'node:assert/strict';
import { access } from 'node:fs/promises';
import timers from 'node:timers';
import type { Agenda } from './agenda.ts';

/** The function of Node.js, before it is replaced. */
const { setImmediate: realImmediate } = timers;

/** `node:http2` passes a write on in real iterations of the event loop. These are enough for it to react to a task. */
const iterationsPerTask = 3;

/** By the agenda's clock, nothing that works takes so long. */
const waitMaxMs = 60_000;

/**
 * Runs the tasks of an agenda one at a time, and after each waits for the file operations that it has begun. So the order of
 * events does not depend on the speed of the machine. The thread pool must have one thread, so that it keeps their order.
 */
export class EventLoop {
  readonly #agenda: Agenda;

  constructor(agenda: Agenda) {
    this.#agenda = agenda;
  }

  get nowMs(): number {
    return this.#agenda.nowMs;
  }

  /** Runs all tasks that are due by that time. */
  async advanceTo(timeMs: number): Promise<void> {
    await settle();
    while (await this.#runNext(timeMs));
  }

  /** Runs tasks until the promise settles. Rejects if that takes a minute by the agenda's clock. */
  async finish<Result>(work: Promise<Result>): Promise<Result> {
    const limitMs = this.nowMs + waitMaxMs;
    const state = { isSettled: false };
    const note = (): void => {
      state.isSettled = true;
    };
    work.then(note, note);
    await settle();
    while (!state.isSettled) {
      assert(await this.#runNext(limitMs), `no answer came in ${waitMaxMs} ms of simulated time`);
    }
    return work;
  }

  async #runNext(limitMs: number): Promise<boolean> {
    const task = this.#agenda.take(limitMs);
    if (task === null) return false;
    await task();
    await settle();
    return true;
  }
}

async function settle(): Promise<void> {
  for (;;) {
    for (let turn = 0; turn < iterationsPerTask; turn += 1)
      await new Promise((resolve) => realImmediate(resolve));
    const resources = process.getActiveResourcesInfo();
    assert(!resources.includes('Timeout'), 'a real timer is running: replace its function in time.ts');
    if (!resources.some((name) => /^(?:FSReq|CloseReq|FileHandleCloseReq|GetAddrInfoReq)/.test(name))) return;
    await access('.'); // The pool's only thread does this after the requests before it.
  }
}
