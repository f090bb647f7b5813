import { type Event, WatchResponse } from '@quorate/protocol';
import type { Clock } from '@quorate/replica';

/** A notice with more events is encoded in slices of so many, which take a few milliseconds each. */
export const sliceEvents = 2048;
/** A part ends before the event with which it may have this size, unless fragments are smaller. */
const partMaxBytes = 64 * 1024;
/** The most bytes of an encoded event besides its keys and values. */
const eventOverheadBytes = 128;

/**
 * Encodes many events as parts of a WatchResponse, with pauses for other work. A part with several events has less than half
 * of `fragmentBytes`, so that it fits into a fragment.
 */
export async function encodeInSlices(
  events: readonly Event[],
  fragmentBytes: number,
  clock: Pick<Clock, 'defer'>,
): Promise<readonly Uint8Array[]> {
  const maxBytes = Math.min(partMaxBytes, fragmentBytes / 2);
  const empty = WatchResponse.create();
  const parts: Uint8Array[] = [];
  for (let start = 0, pausedAt = 0; start < events.length; ) {
    let end = start + 1;
    let bytes = sizeOf(events[start]);
    while (end < events.length && (bytes += sizeOf(events[end])) < maxBytes) end += 1;
    parts.push(WatchResponse.encode({ ...empty, events: events.slice(start, end) }).finish());
    start = end;
    if (start - pausedAt < sliceEvents) continue;
    pausedAt = start;
    await new Promise<void>((resolve) => clock.defer(resolve));
  }
  return parts;
}

function sizeOf(event: Event | undefined): number {
  const { kv, prevKv } = event ?? {};
  const bytes = (kv?.key.length ?? 0) + (kv?.value.length ?? 0);
  return eventOverheadBytes + bytes + (prevKv?.key.length ?? 0) + (prevKv?.value.length ?? 0);
}
