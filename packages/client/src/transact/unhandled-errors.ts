import { setImmediate } from 'node:timers';
import { type Clock, defer } from '../clock.ts';

/** The errors that are watched, with whether each has turned out to be unhandled. */
const watched = new Set<{ readonly error: unknown; isUnhandled: boolean }>();

/**
 * Whether Node.js reports an error, with which a promise has just been rejected, as unhandled. An `await` looks like a handler even if
 * its async function only passes the error on to nobody, as the callback of `forEach` does.
 */
export async function turnsOutUnhandled(error: unknown, clock: Clock): Promise<boolean> {
  if (watched.size === 0) {
    process.on('uncaughtExceptionMonitor', note);
    // The only listener would keep a process from ending, and hide the program's other errors.
    if (process.listenerCount('unhandledRejection') > 0) process.on('unhandledRejection', note);
  }
  const entry = { error, isUnhandled: false };
  watched.add(entry);
  // The listeners belong to the real process, so they must go even if a simulated one is killed meanwhile.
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
