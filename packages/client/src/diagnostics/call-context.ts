/**
 * Tracks on whose behalf code runs: the program, one of the program's calls, or background work. If the client calls
 * one of its own public methods for a call or for background work, that inner call is not published.
 *
 * Without a subscriber, the AsyncLocalStorage is never entered, so Node.js does not track async contexts for it.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { channel, tracingChannel } from 'node:diagnostics_channel';
import type { BackgroundMessage, TracedCall } from './messages.ts';

/** `call` is null for background work. Code that runs after a call has ended is not part of that call. */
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

/**
 * The published call on whose behalf the current code runs. Read it before queueing a request, because a queued request
 * resumes in another call's async context.
 */
export function currentCall(): TracedCall | null {
  const activity = isTracing() ? activities.getStore() : undefined;
  return activity === undefined || activity.isEnded ? null : activity.call;
}

export function during<Result>(activity: Activity, work: () => Result): Result {
  return activities.run(activity, work);
}

/**
 * Runs the program's own code, such as a callback or a signal's listeners. The client calls that this code makes are
 * published as separate calls.
 */
export function asProgram<Values extends unknown[], Result>(
  work: (...values: Values) => Result,
  ...values: Values
): Result {
  return isTracing() ? activities.run(undefined, work, ...values) : work(...values);
}

/**
 * Starts work that serves many calls, or outlives the call that starts it. Subscribers of `quorate:background` can
 * detach the work from their own async context. Every other `AsyncLocalStorage` keeps its value, because programs and
 * the test cluster rely on those values in jobs and listeners.
 */
export function inBackground<Result>(name: string, work: () => Result): Result {
  const run = isTracing() ? () => activities.run(background, work) : work;
  if (!backgroundChannel.hasSubscribers) return run();
  const message: BackgroundMessage = { name, run };
  return backgroundChannel.runStores(message, () => message.run()) as Result;
}
