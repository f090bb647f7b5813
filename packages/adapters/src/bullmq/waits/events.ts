import { type KeyValue, operation, QuorateError } from '@quorate/client';
import { nested } from '../runner/checked-commit.ts';
import { isTransient, pause, pauseAfter } from '../runner/outages.ts';
import { timerMaxMs } from '../store/given.ts';
import { eventCountIn, nameIn, parseEvents } from '../store/layout.ts';
import type { QueueReader } from '../store/queue-reader.ts';

/**
 * A reader that is behind reads this many event keys at once. Pages are large, because the member scans all event keys
 * for each page.
 */
const pageKeys = 500;
const deletionsMax = 2_000;

/** An event in the form of an entry of a Redis stream: its id, and a flat list of field names and values. */
export type StreamEntry = [id: string, fields: string[]];

/**
 * Identifies an event by the revision of its commit, and its index within that commit. The event's id is
 * `REVISION-INDEX`.
 */
type Position = { readonly revision: number; readonly index: number };

function positionOf(id: string): Position {
  if (!/^\d+(?:-\d+)?$/.test(id))
    throw new RangeError(`lastEventId must be the id of an event, such as 0-0, got ${id}`);
  const [revision = 0, index = 0] = id.split('-').map(Number);
  return { revision, index };
}

/** Delivers a queue's events in the order of their commits, through outages and compactions. */
export class EventStream {
  readonly #reader: QueueReader;
  #batches: AsyncGenerator<StreamEntry[], void> | null = null;
  /** The id of the last delivered event, after which `#batches` continues. */
  #id = '';
  /**
   * The pending request for the next events. If a `read` times out, the next `read` waits for the same request, so no
   * event is lost.
   */
  #next: { result: PromiseSettledResult<StreamEntry[] | void> | null; wake: AbortController } | null = null;

  /** Aborting the reader's signal ends the stream. */
  constructor(reader: QueueReader) {
    this.#reader = reader;
  }

  /**
   * Resolves to the next events after `id`. For the id `$`, those are the events that were committed after the revision
   * `start`. Resolves to null after `timeoutMs`, where 0 means no timeout.
   */
  async read(id: string, start: number, timeoutMs: number): Promise<StreamEntry[] | null> {
    if (this.#batches === null || id !== this.#id) {
      this.#batches = this.#follow(
        id === '$' ? { revision: start, index: Infinity } : positionOf(id),
        id !== '$',
      );
      [this.#id, this.#next] = [id, null];
    }
    const next = (this.#next ??= this.#request(this.#batches));
    if (next.result === null) await pause(timeoutMs > 0 ? timeoutMs : timerMaxMs, next.wake.signal);
    const { result } = next;
    if (result === null) return null;
    this.#next = null;
    if (result.status === 'fulfilled' && result.value) {
      this.#id = result.value.at(-1)?.[0] ?? id;
      return result.value;
    }
    this.#batches = null;
    if (result.status === 'rejected') throw result.reason;
    return null;
  }

  #request(batches: AsyncGenerator<StreamEntry[], void>): { result: null; wake: AbortController } {
    const next = { result: null, wake: new AbortController() };
    void Promise.allSettled([batches.next().then(({ value }) => value)]).then(([result]) => {
      Object.assign(next, { result });
      next.wake.abort();
    });
    return next;
  }

  /**
   * Yields the events after `start`. With `isBehind`, it first reads the stored event keys, and only then watches. A
   * watch from an old revision would also deliver events that have been trimmed.
   */
  async *#follow(start: Position, isBehind: boolean): AsyncGenerator<StreamEntry[], void> {
    const { client, keys, callOptions } = this.#reader;
    const { signal } = callOptions;
    const range = { prefix: keys.events };
    let position = start;
    const take = (entries: readonly KeyValue[]): StreamEntry[] => {
      const taken = entries.flatMap((entry) => entriesAfter(position, entry));
      position = {
        revision: entries.at(-1)?.modRevision ?? position.revision,
        index: entries.length > 0 ? Infinity : position.index,
      };
      return taken;
    };
    for (let limit = pageKeys; !signal.aborted; ) {
      try {
        while (isBehind) {
          const minModRevision = position.revision + Number(position.index === Infinity);
          const page = await client.rangePage(range, {
            minModRevision,
            sort: { by: 'modRevision' },
            limit,
            signal,
          });
          const taken = take(page.items);
          if (taken.length > 0) yield taken;
          isBehind = page.more;
          // Continue at the store's current revision. After a restore, that can be lower than the previous position.
          if (!isBehind) position = { revision: page.revision, index: Infinity };
        }
        const options = { startRevision: position.revision + 1, only: 'puts', signal } as const;
        for await (const { events } of client.watch(range, options).batches()) {
          const taken = take(events.map(({ entry }) => entry));
          if (taken.length > 0) yield taken;
        }
      } catch (error) {
        if (signal.aborted) return;
        isBehind = true;
        const isTooLarge =
          error instanceof QuorateError && ['answer-too-large', 'response-too-large'].includes(error.code);
        if (isTooLarge && limit > 1) limit = Math.ceil(limit / 2);
        else if (isTransient(error)) await pauseAfter(error, signal);
        else throw error;
      }
    }
  }
}

function entriesAfter(position: Position, entry: KeyValue): StreamEntry[] {
  const entries = parseEvents(entry.text()).map(
    (fields, index): StreamEntry => [`${entry.modRevision}-${index}`, fields.flat()],
  );
  return entry.modRevision > position.revision ? entries : entries.slice(position.index + 1);
}

/**
 * Removes the oldest events, and keeps at least `keep`. Resolves to the number of removed events. With `sparesReceipts`, the
 * key of each active job's latest commit stays too, because a worker that is cut off will look for it.
 */
export async function trimEvents(reader: QueueReader, keep: number, sparesReceipts = false): Promise<number> {
  const { client, keys, callOptions } = reader;
  const entries = await reader.list({ prefix: keys.events }, { keysOnly: true });
  const active = sparesReceipts
    ? await reader.list({ prefix: keys.index('active') }, { keysOnly: true })
    : [];
  const statusKeys = active.map((entry) => keys.status(nameIn(entry.keyText())));
  const statuses =
    active.length === 0 ? [] : await client.getMany(statusKeys, { chunked: true, ...callOptions });
  const spared = new Set(statuses.map((status) => status?.modRevision));
  let [kept, removed] = [0, 0];
  const unwanted = entries
    .filter(({ modRevision }) => !spared.has(modRevision))
    .sort((a, b) => b.modRevision - a.modRevision)
    .filter((entry) => {
      const count = eventCountIn(entry.keyText());
      if (count === 0 || kept >= keep) removed += count;
      else kept += count;
      return count === 0 || removed > 0;
    })
    .reverse();
  for (let start = 0; start < unwanted.length; start += deletionsMax) {
    const deletions = unwanted.slice(start, start + deletionsMax).map(({ key }) => operation.delete(key));
    await client
      .transaction()
      .then(...nested(deletions))
      .commit(callOptions);
  }
  return removed;
}
