import { type Event, WatchResponse } from '@quorate/protocol';

/** A notice with more events is encoded with pauses. */
export const sliceEvents = 2048;
/** A part ends before the event with which it may have this size, unless fragments are smaller. */
const partMaxBytes = 64 * 1024;
/** The most bytes of an encoded event besides its keys and values. */
const eventOverheadBytes = 128;

/**
 * Encodes many events as parts of a WatchResponse, each when it is asked for. A part with several events has less than half
 * of `fragmentBytes`, so that it fits into a fragment.
 */
export function* encodeInParts(events: readonly Event[], fragmentBytes: number): Iterable<Uint8Array> {
  const maxBytes = Math.min(partMaxBytes, fragmentBytes / 2);
  const empty = WatchResponse.create();
  for (let start = 0; start < events.length; ) {
    let end = start + 1;
    let bytes = sizeOf(events[start]);
    while (end < events.length && (bytes += sizeOf(events[end])) < maxBytes) end += 1;
    yield WatchResponse.encode({ ...empty, events: events.slice(start, end) }).finish();
    start = end;
  }
}

function sizeOf(event: Event | undefined): number {
  const { kv, prevKv } = event ?? {};
  const bytes = (kv?.key.length ?? 0) + (kv?.value.length ?? 0);
  return eventOverheadBytes + bytes + (prevKv?.key.length ?? 0) + (prevKv?.value.length ?? 0);
}
