import type { EventsFormat } from '@quorate/kv';
import type { WatchResponse } from '@quorate/protocol';

/**
 * How a front formats the responses of a watch as text. It lets all streams of that front share the formatted events.
 */
export type WatchFormat = {
  /** The text of a response that has no events. */
  whole(response: WatchResponse): string;
  /** The text before and after the events of a response. `response` is passed without its events. */
  around(response: WatchResponse): readonly [before: string, after: string];
  /** Formats events whose last event completes its revision. */
  readonly lastEvents: EventsFormat;
  /** Formats events that are followed by more events of the same revision. */
  readonly someEvents: EventsFormat;
  /** Goes between two results of `lastEvents` or `someEvents` in one response. */
  readonly separator: string;
};

/**
 * What a front adds to its `IncomingCall` to receive a watch as pieces of text. This type is separate because
 * `IncomingCall` is public.
 */
export type FormattedCall = { readonly watchFormat?: WatchFormat | undefined };
