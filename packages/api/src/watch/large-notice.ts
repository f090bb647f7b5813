import { type Event, WatchResponse } from '@quorate/protocol';
import type { EventsNotice } from './watch-responses.ts';

/** The largest piece with several events. It is smaller than any limit for messages, so it can be a fragment. */
const pieceMaxBytes = 32 * 1024;
/** The most bytes of an encoded event besides its keys and values. */
const eventOverheadBytes = 128;

/** Some encoded events of a WatchResponse. Other streams share the parts. */
export type Piece = {
  readonly parts: readonly Uint8Array[];
  readonly bytes: number;
  readonly isLast: boolean;
};

/** Each run is encoded once for all streams. */
const runParts = new WeakMap<readonly Event[], readonly Uint8Array[]>();

/** Encodes the runs of a notice piece by piece, each when it is asked for. */
export function* encodeInPieces({ runs = [], watcher }: EventsNotice): Iterable<Piece> {
  let parts: Uint8Array[] = [];
  let bytes = 0;
  for (const run of runs) {
    const events = run.events(watcher.wantsPrevious);
    const encoded = runParts.get(events) ?? [...encodeInParts(events)];
    runParts.set(events, encoded);
    for (const part of encoded) {
      if (bytes > 0 && bytes + part.length > pieceMaxBytes) {
        yield { parts, bytes, isLast: false };
        parts = [];
        bytes = 0;
      }
      parts.push(part);
      bytes += part.length;
    }
  }
  yield { parts, bytes, isLast: true };
}

function* encodeInParts(events: readonly Event[]): Iterable<Uint8Array> {
  const empty = WatchResponse.create();
  for (let start = 0; start < events.length; ) {
    let end = start + 1;
    let bytes = sizeOf(events[start]);
    while (end < events.length && (bytes += sizeOf(events[end])) < pieceMaxBytes) end += 1;
    yield WatchResponse.encode({ ...empty, events: events.slice(start, end) }).finish();
    start = end;
  }
}

function sizeOf(event: Event | undefined): number {
  const { kv, prevKv } = event ?? {};
  const bytes = (kv?.key.length ?? 0) + (kv?.value.length ?? 0);
  return eventOverheadBytes + bytes + (prevKv?.key.length ?? 0) + (prevKv?.value.length ?? 0);
}
