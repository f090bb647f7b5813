import { type Event, Event_EventType as EventType } from '@quorate/protocol';
import { keyJson } from './key-json.ts';

// The text of server-sent events (HTML standard, section 9.2). An id is a revision whose changes have all been sent.

/** Formats events whose last event completes its revision. */
export function lastEventsText(events: readonly Event[]): string {
  return eventsText(events, true);
}

/** Formats events that are followed by more events of the same revision. */
export function someEventsText(events: readonly Event[]): string {
  return eventsText(events, false);
}

/** A progress event has a `data` field, because not every client remembers the id of an event without data. */
export function progressText(revision: number): string {
  return `event: progress\nid: ${revision}\ndata: {"revision":${revision}}\n\n`;
}

/**
 * By the standard, the first event of a connection clears the client's last event id unless the event has an id. So a
 * failure that is the first event repeats `after`, which is 0 if the client has no id.
 */
export function failureText(json: string, after = 0): string {
  return `event: error\n${after === 0 ? '' : `id: ${after}\n`}data: ${json}\n\n`;
}

function eventsText(events: readonly Event[], isLast: boolean): string {
  let text = '';
  for (const [at, { type, kv }] of events.entries()) {
    if (kv === undefined) continue;
    const next = events[at + 1]?.kv;
    const endsRevision = next === undefined ? isLast : next.modRevision !== kv.modRevision;
    const isDeleted = type === EventType.DELETE;
    const data = JSON.stringify({ type: isDeleted ? 'delete' : 'put', ...keyJson(kv, isDeleted) });
    text += `id: ${endsRevision ? kv.modRevision : kv.modRevision - 1}\ndata: ${data}\n\n`;
  }
  return text.replace(otherLineEnds, escape);
}

/** JSON does not escape these characters, but Python and Java can treat them as line ends. */
const otherLineEnds = /[\u0085\u2028\u2029]/g;

function escape(character: string): string {
  return `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`;
}
