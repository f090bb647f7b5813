import os from 'node:os';
import timers from 'node:timers';
import timerPromises from 'node:timers/promises';
import type { Agenda } from './agenda.ts';

type Callback = (...values: unknown[]) => void;

const startWallMs = Date.UTC(2030, 0, 1);
/** A real process never reads 0 from its monotonic clock. */
const startUptimeMs = 1000;

/** Replaces the clocks and the timers of this thread by those of the agenda. */
export function replaceTime(agenda: Agenda): void {
  const start =
    (isRepeated: boolean) =>
    (callback: Callback, delayMs = 1, ...values: unknown[]) =>
      new Timer(agenda, () => callback(...values), Math.max(1, delayMs), isRepeated);
  const stop = (timer?: Timer | null): void => timer?.close();
  const functions = {
    setTimeout: start(false),
    setInterval: start(true),
    setImmediate: (callback: Callback, ...values: unknown[]) =>
      new Timer(agenda, () => callback(...values), 0, false),
    clearTimeout: stop,
    clearInterval: stop,
    clearImmediate: stop,
  };
  Object.assign(globalThis, functions);
  Object.assign(timers, functions);
  Object.assign(timerPromises, {
    setImmediate: (value: unknown) => new Promise((resolve) => agenda.add(() => resolve(value))),
  });
  performance.now = () => startUptimeMs + agenda.nowMs;
  os.uptime = () => performance.now() / 1000;
  Date.now = () => startWallMs + Math.floor(agenda.nowMs);
}

/** Stands in for `Timeout` and `Immediate` of Node.js. */
class Timer {
  readonly #schedule: () => () => void;
  #cancel: () => void;

  constructor(agenda: Agenda, callback: () => void, delayMs: number, isRepeated: boolean) {
    const fire = (): void => {
      if (isRepeated) this.refresh();
      callback();
    };
    this.#schedule = () => agenda.add(fire, delayMs);
    this.#cancel = this.#schedule();
  }

  refresh(): this {
    this.#cancel();
    this.#cancel = this.#schedule();
    return this;
  }

  close(): void {
    this.#cancel();
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}
