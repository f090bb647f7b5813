import type { Event } from '@quorate/protocol';

/**
 * Writes events as the text of a protocol. The function is the cache key of its format, so always pass the same one.
 */
export type EventsFormat = (events: readonly Event[]) => string;

/** The text in UTF-8. Unlike the result of `Buffer.from`, it does not keep a larger buffer in memory. */
export function formatEvents(events: readonly Event[], format: EventsFormat): Uint8Array {
  const text = format(events);
  const bytes = Buffer.allocUnsafeSlow(Buffer.byteLength(text));
  bytes.write(text);
  return bytes;
}

/** Counts the memory of waiting notices. A negative number releases memory. */
export type BufferAccount = { buffered(bytes: number): void };

/** The approximate memory for an event, without its keys and values. */
export const eventBytes = 256;

/**
 * A short list of events, which the notices for equal watchers share. Its memory counts once, for as long as any of
 * these notices is queued.
 */
export class SharedEvents {
  readonly events: readonly Event[];
  /** The approximate memory for the events. */
  readonly bytes: number;
  readonly #account: BufferAccount;
  #formatted: Map<EventsFormat, Uint8Array> | null = null;
  /** The events count twice, because their gRPC encoding is cached with them. */
  #heldBytes: number;
  #notices = 0;

  /** `contentBytes` is the size of the keys and values. */
  constructor(events: readonly Event[], contentBytes: number, account: BufferAccount) {
    this.events = events;
    this.bytes = events.length * eventBytes + contentBytes;
    this.#account = account;
    this.#heldBytes = 2 * this.bytes;
  }

  /** The revision of the first event. */
  get revision(): number {
    return this.events[0]?.kv?.modRevision ?? 0;
  }

  /** Formats the events once for all streams. */
  formatted(format: EventsFormat): Uint8Array {
    let text = this.#formatted?.get(format);
    if (text === undefined) {
      text = formatEvents(this.events, format);
      (this.#formatted ??= new Map()).set(format, text);
      this.#heldBytes += text.length;
      if (this.#notices > 0) this.#account.buffered(text.length);
    }
    return text;
  }

  retain(): void {
    if (this.#notices === 0) this.#account.buffered(this.#heldBytes);
    this.#notices += 1;
  }

  release(): void {
    this.#notices -= 1;
    if (this.#notices === 0) this.#account.buffered(-this.#heldBytes);
  }
}
