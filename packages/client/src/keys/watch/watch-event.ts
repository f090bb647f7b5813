import { type Event, Event_EventType as EventType, KeyValue as WireKeyValue } from '@quorate/protocol';
import { recognizeAcrossCopies } from '@quorate/protocol/runtime';
import { KeyValue } from '../key-value.ts';

/** One change of one key. */
export class WatchEvent {
  static {
    recognizeAcrossCopies(WatchEvent, 'WatchEvent');
  }

  readonly type: 'put' | 'delete';
  /**
   * The key's entry after a put. After a deletion, the entry has only the key, and the deletion's revision as
   * `modRevision`.
   */
  readonly entry: KeyValue;
  /**
   * The key's entry before the change. Null if the key did not exist, if that entry has been compacted, or if the watch
   * was opened without the option `previous`.
   */
  readonly previous: KeyValue | null;

  constructor(wire: Event) {
    this.type = wire.type === EventType.DELETE ? 'delete' : 'put';
    this.entry = new KeyValue(wire.kv ?? WireKeyValue.create());
    this.previous = wire.prevKv === undefined ? null : new KeyValue(wire.prevKv);
  }

  get key(): Uint8Array {
    return this.entry.key;
  }

  /** The revision of the change. Changes of one transaction have the same revision. */
  get revision(): number {
    return this.entry.modRevision;
  }

  /** True if the put created the key. */
  get isCreation(): boolean {
    return this.type === 'put' && this.entry.createRevision === this.entry.modRevision;
  }

  /** The key as text. */
  keyText(): string {
    return this.entry.keyText();
  }

  /** The new value as text. Empty after a deletion. */
  text(): string {
    return this.entry.text();
  }
}

/**
 * All events of one revision. A batch without events reports progress: all events up to its revision have been
 * delivered.
 */
export type WatchBatch = {
  readonly revision: number;
  readonly events: readonly WatchEvent[];
};

/** Groups the events of a response by revision. */
export function toBatches(events: readonly Event[]): WatchBatch[] {
  const batches: { revision: number; events: WatchEvent[] }[] = [];
  for (const event of events.map((wire) => new WatchEvent(wire))) {
    const last = batches.at(-1);
    if (last?.revision === event.revision) last.events.push(event);
    else batches.push({ revision: event.revision, events: [event] });
  }
  return batches;
}
