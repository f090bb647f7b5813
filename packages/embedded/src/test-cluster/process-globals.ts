import { AsyncLocalStorage } from 'node:async_hooks';
import { syncBuiltinESMExports } from 'node:module';
import type { TimerOptions } from 'node:timers';
import nodeTimers, * as importedTimers from 'node:timers';
import timerPromises, { setImmediate as importedImmediate } from 'node:timers/promises';
import { promisify } from 'node:util';
import { type RandomStream, type Replacement, replaceProperties } from '@quorate/simulator/cluster';
import type { ProcessClock } from './process-clock.ts';
import { SimulatedTimer } from './simulated-timer.ts';

/** What the globals of a simulated process depend on. */
export type ProcessGlobals = { readonly clock: ProcessClock; readonly random: RandomStream };

/** Those of the process that runs the present code. Other code, such as the test framework, has none. */
const present = new AsyncLocalStorage<ProcessGlobals>();

/** Whether the present code runs in the process with this clock. */
export function runsIn(clock: ProcessClock): boolean {
  return present.getStore()?.clock === clock;
}

let replacements: readonly Replacement[] = [];

/**
 * Runs code for which time and chance are those of a simulated process. The functions of Node.js are replaced for the
 * whole real process, and do for all other code what they did before.
 */
export function runWithGlobals<Result>(globals: ProcessGlobals, code: () => Result): Result {
  // A test framework with mocks of its own may have put back some of what was there before.
  if (replacements.length === 0 || !replacements.every(isInPlace)) {
    replacements = [...timers(), ...clocks(), chance()];
    replaceProperties(replacements);
    updateImports();
  }
  return present.run(globals, code);
}

/**
 * Changes what `import { setTimeout } from 'node:timers/promises'` means, also in modules that are loaded. Imports of
 * `node:timers`, and the promise of `setImmediate`, stay as they are, or real clients would keep the fake timers of the present test for ever.
 */
function updateImports(): void {
  const kept = Object.entries(importedTimers).filter(([, value]) => typeof value === 'function');
  const restore = replaceProperties([
    ...kept.map(([name, value]) => ({ owner: nodeTimers, name, value })),
    { owner: timerPromises, name: 'setImmediate', value: importedImmediate },
  ]);
  syncBuiltinESMExports();
  restore();
}

function isInPlace({ owner, name, value }: Replacement): boolean {
  return Reflect.get(owner, name) === value;
}

type StartTimer = (
  callback: (...values: unknown[]) => void,
  delayMs?: number,
  ...values: unknown[]
) => unknown;

function timers(): readonly Replacement[] {
  const owner = globalThis;
  const pause = pauseFunction();
  const start = (original: StartTimer, isRepeated: boolean): StartTimer => {
    return (callback, delayMs, ...values) => {
      const clock = present.getStore()?.clock;
      if (clock === undefined) return original(callback, delayMs, ...values);
      return new SimulatedTimer(clock, () => callback(...values), delayMs, isRepeated);
    };
  };
  const stop = (original: (timer: unknown) => void) => (timer: unknown) => {
    if (timer instanceof SimulatedTimer) timer.close();
    else original(timer);
  };
  const { setTimeout, setInterval, clearTimeout, clearInterval } = globalThis;
  const startTimeout = Object.assign(start(setTimeout as StartTimer, false), { [promisify.custom]: pause });
  return [
    { owner, name: 'setTimeout', value: startTimeout },
    { owner, name: 'setInterval', value: start(setInterval, true) },
    { owner, name: 'clearTimeout', value: stop(clearTimeout as (timer: unknown) => void) },
    { owner, name: 'clearInterval', value: stop(clearInterval as (timer: unknown) => void) },
    { owner: timerPromises, name: 'setTimeout', value: pause },
    { owner: timerPromises, name: 'setInterval', value: intervalFunction(pause) },
    {
      owner: timerPromises.scheduler,
      name: 'wait',
      value: async (delayMs: number, options?: TimerOptions) => pause(delayMs, undefined, options),
    },
  ];
}

function pauseFunction(): typeof timerPromises.setTimeout {
  const original = timerPromises.setTimeout;
  return async (delayMs, value, options) => {
    const clock = present.getStore()?.clock;
    if (clock === undefined) return original(delayMs, value, options);
    const { signal } = options ?? {};
    try {
      await clock.sleep(delayMs ?? 1, signal === undefined ? {} : { signal });
    } catch (cause) {
      const error = new Error('The operation was aborted', { cause });
      throw Object.assign(error, { name: 'AbortError', code: 'ABORT_ERR' });
    }
    return value as NonNullable<typeof value>;
  };
}

function intervalFunction(pause: typeof timerPromises.setTimeout): typeof timerPromises.setInterval {
  const original = timerPromises.setInterval;
  return async function* repeat(delayMs = 1, value, options) {
    const clock = present.getStore()?.clock;
    if (clock === undefined) return yield* original(delayMs, value, options);
    // As in Node.js, a slow loop catches up.
    for (let dueMs = clock.nowMs() + delayMs; ; dueMs += delayMs) {
      yield await pause(Math.max(0, dueMs - clock.nowMs()), value, options);
    }
  };
}

function clocks(): readonly Replacement[] {
  const { Date: OriginalDate, performance, AbortSignal } = globalThis;
  const dateNow = OriginalDate.now.bind(OriginalDate);
  const performanceNow = performance.now.bind(performance);
  const timeout = AbortSignal.timeout.bind(AbortSignal);
  const now = (): number => {
    const clock = present.getStore()?.clock;
    return clock === undefined ? dateNow() : Math.floor(clock.dateMs());
  };
  const SimulatedDate = new Proxy(OriginalDate, {
    apply: () => new OriginalDate(now()).toString(),
    construct: (target, values, newTarget) =>
      Reflect.construct(target, values.length === 0 ? [now()] : values, newTarget),
  });
  return [
    { owner: OriginalDate, name: 'now', value: now },
    { owner: globalThis, name: 'Date', value: SimulatedDate },
    // Some code compares the constructor of a value with `Date`.
    { owner: OriginalDate.prototype, name: 'constructor', value: SimulatedDate },
    { owner: performance, name: 'now', value: () => present.getStore()?.clock.nowMs() ?? performanceNow() },
    {
      owner: AbortSignal,
      name: 'timeout',
      value: (delayMs: number) => present.getStore()?.clock.timeoutSignal(delayMs) ?? timeout(delayMs),
    },
  ];
}

function chance(): Replacement {
  const { random } = Math;
  return { owner: Math, name: 'random', value: () => present.getStore()?.random.fraction() ?? random() };
}
