/**
 * Knows on whose behalf code runs: the program, one of its calls, or background work. A public method that the client calls
 * for one of the latter two is no call of the program, and is not published.
 *
 * Without a subscriber the storage is never entered, so Node.js does not track it.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { channel, tracingChannel } from 'node:diagnostics_channel';
import type { BackgroundMessage, TracedCall } from './messages.ts';

/** `call` is null for background work. What goes on after the end of a call is no part of it. */
export type Activity = { readonly call: TracedCall | null; isEnded: boolean };

export const { start, end, asyncStart, asyncEnd, error } = tracingChannel<TracedCall>('quorate:call');
const backgroundChannel = channel('quorate:background');

const activities = new AsyncLocalStorage<Activity | undefined>();
const background: Activity = { call: null, isEnded: false };

/** Whether calls have a subscriber. Not every runtime has `hasSubscribers` on the tracing channel itself. */
export function isTracing(): boolean {
  return (
    start.hasSubscribers ||
    end.hasSubscribers ||
    asyncStart.hasSubscribers ||
    asyncEnd.hasSubscribers ||
    error.hasSubscribers
  );
}

export function isProgram(): boolean {
  return activities.getStore()?.isEnded ?? true;
}

/** The published call for which the present code runs. Ask before a request is queued: it continues in the context of another. */
export function currentCall(): TracedCall | null {
  const activity = isTracing() ? activities.getStore() : undefined;
  return activity === undefined || activity.isEnded ? null : activity.call;
}

export function during<Result>(activity: Activity, work: () => Result): Result {
  return activities.run(activity, work);
}

/** Runs code of the program, such as a callback or the listeners of a signal. Its calls are published as calls of their own. */
export function asProgram<Values extends unknown[], Result>(
  work: (...values: Values) => Result,
  ...values: Values
): Result {
  return isTracing() ? activities.run(undefined, work, ...values) : work(...values);
}

/**
 * Begins work that serves many calls, or outlives the one that starts it. Subscribers take their own context away from it.
 * Every other `AsyncLocalStorage` stays as it is, because programs and the test cluster rely on theirs in jobs and listeners.
 */
export function inBackground<Result>(name: string, work: () => Result): Result {
  const run = isTracing() ? () => activities.run(background, work) : work;
  if (!backgroundChannel.hasSubscribers) return run();
  const message: BackgroundMessage = { name, run };
  return backgroundChannel.runStores(message, () => message.run()) as Result;
}
