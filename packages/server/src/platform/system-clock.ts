import { uptime } from 'node:os';
import { performance } from 'node:perf_hooks';
import { clearTimeout, setImmediate, setTimeout } from 'node:timers';
import type { Clock, Timer } from '@quorate/replica';

/** The longest delay of Node's timers. A longer one would fire at once. */
const timerMaxMs = 2 ** 31 - 1;

/**
 * The host's clocks and timers. The timer functions are imported, because fake timers in a user's test replace the
 * globals.
 */
export class SystemClock implements Clock {
  monotonicMs(): number {
    return performance.now();
  }

  wallMs(): number {
    return Date.now();
  }

  uptimeMs(): number {
    return uptime() * 1000;
  }

  /** How long the event loop has been idle. The replica reads this before it refuses writes in an overload. */
  idleMs(): number {
    return performance.nodeTiming.idleTime;
  }

  setTimer(delayMs: number, callback: () => void): Timer {
    // Node's timers may fire up to a millisecond early, because they round down. `Clock` promises not to.
    // A deadline may have passed already, and Node.js warns of a negative delay.
    return startTimer(Math.ceil(Math.max(0, delayMs)) + 1, callback);
  }

  defer(callback: () => void): void {
    setImmediate(callback);
  }
}

function startTimer(delayMs: number, callback: () => void): Timer {
  if (delayMs > timerMaxMs) {
    let rest: Timer | null = null;
    const first = setTimeout(() => {
      rest = startTimer(delayMs - timerMaxMs, callback);
    }, timerMaxMs);
    return {
      cancel: () => {
        clearTimeout(first);
        rest?.cancel();
      },
    };
  }
  const handle = setTimeout(callback, delayMs);
  return { cancel: () => clearTimeout(handle) };
}
