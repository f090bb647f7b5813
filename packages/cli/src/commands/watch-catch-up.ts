import {
  type KeyRange,
  type KeyValue,
  type QuorateClient,
  QuorateError,
  type QuorateErrorCode,
  type WatchBatch,
  WatchEvent,
  type WatchOptions,
} from '@quorate/client';
import { Event_EventType as EventType, KeyValue as WireKeyValue } from '@quorate/protocol';
import { systemTime, type Timepiece } from '../timepiece.ts';

export type CatchUpOptions = {
  readonly client: Pick<QuorateClient, 'watch' | 'range' | 'rangePage'>;
  readonly range: KeyRange;
  /** With `patienceMs`, an outage of that length ends the watch. */
  readonly watched: WatchOptions;
  /** Ends the watch without an error when aborted. */
  readonly signal: AbortSignal;
  readonly tell: (message: string) => void;
  readonly time?: Timepiece;
  /** The most keys to remember. Default: 100,000. */
  readonly keysMax?: number;
};

const retryMs = 1_000;
/** The revision of a key whose present state has not been delivered. */
const outdated = -1;

/** Waiting does not help after these errors. */
const refusals: readonly QuorateErrorCode[] = ['permission-denied', 'wrong-password', 'client-closed'];
/** These mean wrong settings if the cluster has never answered. Later, somebody may be renewing the certificates. */
const wrongSettings: readonly QuorateErrorCode[] = [
  'tls-mismatch',
  'unknown-authority',
  'wrong-server-name',
  'certificate-required',
];

/**
 * A watch that outlasts outages, compactions and restores. Where the history of changes is not available, it compares the keys with
 * those that it remembers, and delivers one event for each difference.
 */
export class CatchUpWatch {
  readonly #options: CatchUpOptions;
  readonly #time: Timepiece;
  /** The revision of the last delivered change of each key that exists, by the key in Latin-1. */
  readonly #revisions = new Map<string, number>();
  /** Where to watch from. Null while the keys must be read first. */
  #next: number | null = null;
  #hasStarted = false;
  #hasWaited = false;
  #isFull = false;
  /** The error that was printed last, until the cluster answers again. */
  #told: QuorateErrorCode | null = null;

  constructor(options: CatchUpOptions) {
    this.#options = options;
    this.#time = options.time ?? systemTime;
  }

  /** Yields the changes until the signal is aborted. Throws an error that waiting cannot end. */
  async *batches(): AsyncGenerator<WatchBatch, void, undefined> {
    const { signal, watched } = this.#options;
    const isWanted = ({ type }: WatchEvent): boolean =>
      watched.only === undefined || (watched.only === 'puts') === (type === 'put');
    const startMs = this.#time.nowMs();
    while (!signal.aborted) {
      try {
        if (!this.#hasStarted) await this.#start();
        for await (const batch of this.#next === null ? this.#compare() : this.#follow(this.#next)) {
          for (const { type, entry } of batch.events) {
            if (type === 'put') this.#remember(entry, entry.modRevision);
            else this.#revisions.delete(nameOf(entry));
          }
          const events = batch.events.filter(isWanted);
          if (events.length > 0 || batch.events.length === 0) yield { revision: batch.revision, events };
        }
      } catch (error) {
        if (!signal.aborted) await this.#recover(error, this.#time.nowMs() - startMs);
      }
    }
  }

  /** Reads the keys that exist before the first change. */
  async #start(): Promise<void> {
    const { client, range, watched, signal } = this.#options;
    const revision = await this.#currentRevision();
    // Nobody knows what has changed since the user started the watch, so every key counts as changed.
    if (!this.#hasWaited || watched.startRevision !== undefined) {
      const next = watched.startRevision ?? revision + 1;
      for await (const entry of client.range(range, { revision, keysOnly: true, signal })) {
        this.#remember(entry, entry.modRevision < next ? entry.modRevision : outdated);
        if (this.#isFull) break;
      }
      this.#next = next;
    }
    this.#hasStarted = true;
  }

  async *#follow(startRevision: number): AsyncGenerator<WatchBatch, void, undefined> {
    const { client, range, signal } = this.#options;
    // Both kinds of changes are needed to know which keys exist.
    const { only: _only, ...watched } = this.#options.watched;
    await using changes = client.watch(range, { ...watched, startRevision, signal });
    await changes.ready;
    this.#answered();
    for await (const batch of changes.batches()) {
      this.#next = batch.revision + 1;
      yield batch;
    }
  }

  /** Yields a put for each key that is not as remembered, and then a deletion for each that is gone. */
  async *#compare(): AsyncGenerator<WatchBatch, void, undefined> {
    const { client, range, signal } = this.#options;
    const revision = await this.#currentRevision();
    const gone = new Set(this.#revisions.keys());
    for await (const entry of client.range(range, { revision, signal })) {
      gone.delete(nameOf(entry));
      if (this.#revisions.get(nameOf(entry)) === entry.modRevision) continue;
      yield batchOf(EventType.PUT, entry);
    }
    for (const name of gone) {
      yield batchOf(EventType.DELETE, { key: Buffer.from(name, 'latin1'), modRevision: revision });
    }
    this.#next = revision + 1;
  }

  async #currentRevision(): Promise<number> {
    const { client, range, signal } = this.#options;
    const { revision } = await client.rangePage(range, { limit: 1, keysOnly: true, signal });
    this.#answered();
    return revision;
  }

  #remember(entry: KeyValue, revision: number): void {
    const { keysMax = 100_000, tell } = this.#options;
    const name = nameOf(entry);
    if (this.#revisions.size < keysMax || this.#revisions.has(name)) {
      this.#revisions.set(name, revision);
    } else if (!this.#isFull) {
      this.#isFull = true;
      tell(`the watch has more than ${keysMax} keys: after a compaction or a restore it may miss deletions`);
    }
  }

  /** Prepares the next attempt, or throws the error. */
  async #recover(error: unknown, ranMs: number): Promise<void> {
    const { watched, signal, tell } = this.#options;
    if (!(error instanceof QuorateError)) throw error;
    const { code } = error;
    // A restore during a read takes its revision away.
    const isRestored = code === 'cluster-restored' || code === 'future-revision';
    if (isRestored || code === 'compacted') {
      // Another timeline may have another value at the same revision.
      if (isRestored) for (const name of this.#revisions.keys()) this.#revisions.set(name, outdated);
      this.#next = null;
      this.#hasWaited = true;
      if (this.#told !== code) tell(`${error.message}. Catching up with the keys as they are now.`);
    } else {
      const mayPass = this.#hasStarted
        ? !refusals.includes(code)
        : error.isOutage && !wrongSettings.includes(code);
      const isOverdue = watched.patienceMs !== undefined && (this.#hasStarted || ranMs >= watched.patienceMs);
      if (!mayPass || isOverdue) throw error;
      this.#hasWaited = true;
      if (this.#told !== code) tell(`${error.message}. Trying again until the cluster answers.`);
    }
    this.#told = code;
    await this.#time.pause(retryMs, signal);
  }

  #answered(): void {
    if (this.#told !== null) this.#options.tell('the watch goes on');
    this.#told = null;
  }
}

function nameOf({ key }: KeyValue): string {
  return Buffer.from(key).toString('latin1');
}

function batchOf(type: EventType, entry: Partial<WireKeyValue>): WatchBatch {
  const event = new WatchEvent({ type, kv: WireKeyValue.create(entry), prevKv: undefined });
  return { revision: event.revision, events: [event] };
}
