import { setImmediate } from 'node:timers';
import { type Clock, defer } from '../clock.ts';

/** The errors under observation, each with whether Node.js has reported it as unhandled. */
const watched = new Set<{ readonly error: unknown; isUnhandled: boolean }>();

/**
 * Whether Node.js reports `error`, with which a promise has just been rejected, as unhandled. Checking for a handler is
 * not enough: an `await` counts as one even if nobody awaits its async function, as with a callback of `forEach`.
 */
export async function turnsOutUnhandled(error: unknown, clock: Clock): Promise<boolean> {
  if (watched.size === 0) {
    process.on('uncaughtExceptionMonitor', note);
    // Listen only if the program does too. A sole listener would suppress the crash on any unhandled rejection.
    if (process.listenerCount('unhandledRejection') > 0) process.on('unhandledRejection', note);
  }
  const entry = { error, isUnhandled: false };
  watched.add(entry);
  // The listeners belong to the real process, so remove them even if a simulated process is killed meanwhile.
  setImmediate(() => {
    watched.delete(entry);
    if (watched.size === 0) process.off('uncaughtExceptionMonitor', note).off('unhandledRejection', note);
  });
  await new Promise<void>((resolve) => defer(clock, resolve));
  return entry.isUnhandled;
}

function note(error: unknown): void {
  for (const entry of watched) entry.isUnhandled ||= entry.error === error;
}
