import { nextTick } from 'node:process';
import { setTimeout as sleep } from 'node:timers/promises';
import { type QuorateClient, QuorateError, type Watch } from '@quorate/client';
import { KeySpace } from './key-space.ts';
import { fromLine, toLine } from './message-text.ts';

/** The name of the one key. Each write replaces the last, and a watch delivers them all. */
const name = 'messages';
/** The last write vanishes after this time. */
const ttlMs = 60_000;
/** Messages share a write up to this size. A larger one is written alone, so that its refusal costs no other. */
const writeMaxBytes = 256 * 1024;
/** The most bytes that wait for the cluster. */
const waitingMaxBytes = 16 * 1024 * 1024;
/** The pause before `follow` restarts a failed watch. It doubles with each failure, up to the maximum. */
const pauseMinMs = 100;
const pauseMaxMs = 5_000;

/** A point in the order of messages. A restore can set the revision back, so `restores` counts those that were noticed. */
export type Position = { readonly restores: number; readonly revision: number };

export function isAfter(one: Position, other: Position): boolean {
  return one.restores === other.restores ? one.revision > other.revision : one.restores > other.restores;
}

type Listener = (message: unknown, position: Position) => void;
type Write = {
  readonly index: number;
  readonly lines: string[];
  bytes: number;
  readonly done: Promise<void>;
};

/**
 * Carries messages to all processes that use the same prefix, also to the sender. All get them in the same order, and
 * those of one sender in the order of `send`: it has one write under way, and the next takes what has gathered.
 *
 * Missed messages give a process warning, which begins with `label`.
 */
export class MessageChannel {
  readonly #client: QuorateClient;
  readonly #space: KeySpace;
  readonly #label: string;
  readonly #listeners = new Set<Listener>();
  #watching: { readonly ending: AbortController; readonly done: Promise<void> } | null = null;
  /** The write that takes more messages. */
  #open: Write | null = null;
  /** Resolves when the latest write has succeeded or failed. */
  #written: Promise<unknown> = Promise.resolve();
  #writes = 0;
  /** The last failure, and the number of writes that existed when that write began. */
  #failure: { readonly error: unknown; readonly writes: number } | null = null;
  #waitingBytes = 0;
  #restores = 0;
  /** Keeps an outage from repeating its warning. */
  #lastWarning = '';

  constructor(client: QuorateClient, prefix: string, label = 'socket.io') {
    this.#client = client;
    this.#label = label;
    this.#space = new KeySpace(client, prefix);
  }

  /** The listener gets messages from the next `send` on, which also restarts a watch that has failed. */
  listen(listener: Listener): void {
    this.#listeners.add(listener);
  }

  /** The present position, which includes every earlier `send` of this channel. Rejects if the cluster cannot be read. */
  async position(): Promise<Position> {
    await this.#written;
    return { restores: this.#restores, revision: await this.#space.revision() };
  }

  /**
   * Like `listen`, but needs no `send`: unless a watch is running, one starts after `start`. That watch restarts by itself
   * after a failure, until the last listener leaves or the client is closed.
   */
  follow(listener: Listener, start: Position): void {
    this.#listeners.add(listener);
    if (this.#watching !== null) return;
    const ending = new AbortController();
    this.#watching = { ending, done: this.#keepWatching(start.revision + 1, ending.signal) };
  }

  /** Resolves when all that was sent before has been written, or has failed. */
  async leave(listener: Listener): Promise<void> {
    this.#listeners.delete(listener);
    await this.#written;
    if (this.#listeners.size > 0) return;
    const watching = this.#watching;
    this.#watching = null;
    watching?.ending.abort();
    await watching?.done;
  }

  /** Like `enqueue`, but a failure is also a process warning, because socket.io drops the errors of its adapter. */
  async send(message: unknown): Promise<void> {
    try {
      await this.enqueue(message);
      this.#lastWarning = '';
    } catch (error) {
      this.warn('a message may not have reached the other servers', error);
      throw error;
    }
  }

  /** Resolves when a majority has the message. */
  async enqueue(message: unknown): Promise<void> {
    const line = toLine(message);
    const bytes = Buffer.byteLength(line) + 1;
    if (this.#waitingBytes + bytes > waitingMaxBytes) {
      throw new QuorateError('client-overloaded', 'more than 16 MiB of messages would wait for the cluster');
    }
    if (this.#open === null || this.#open.bytes + bytes > writeMaxBytes) {
      const done = this.#written.then(async () => this.#write(write));
      const write: Write = { index: this.#writes, lines: [], bytes: 0, done };
      this.#writes += 1;
      this.#open = write;
      this.#written = Promise.allSettled([write.done]);
    }
    this.#open.lines.push(line);
    this.#open.bytes += bytes;
    this.#waitingBytes += bytes;
    try {
      await this.#open.done;
    } finally {
      this.#waitingBytes -= bytes;
    }
  }

  async #write(write: Write): Promise<void> {
    // It has waited for the whole of a failed write. With a timeout for each, a full queue would take many minutes.
    if (this.#failure !== null && write.index < this.#failure.writes) throw this.#failure.error;
    this.#open = null;
    const writes = this.#writes;
    try {
      if (this.#watching === null && this.#listeners.size > 0) {
        // The watch starts before this write, so that it misses no answer.
        const startRevision = (await this.#space.revision()) + 1;
        const ending = new AbortController();
        this.#watching = { ending, done: this.#watch(startRevision, ending.signal) };
      }
      await this.#space.put({ name, value: write.lines.join('\n'), ttlMs });
    } catch (error) {
      const isTooLarge = error instanceof QuorateError && error.code === 'request-too-large';
      if (!isTooLarge) this.#failure = { error, writes };
      throw error;
    }
  }

  async #watch(first: number, signal: AbortSignal): Promise<void> {
    const key = this.#space.range(name).prefix;
    for (let startRevision: number | null = first; startRevision !== null; ) {
      try {
        await this.#read(this.#client.watch(key, { startRevision, only: 'puts', signal }));
        return;
      } catch (error) {
        if (signal.aborted || (error instanceof QuorateError && error.code === 'client-closed')) return;
        this.warn('this server has missed messages', error);
        startRevision = error instanceof QuorateError ? error.compactedRevision : null;
      }
    }
    this.#watching = null;
  }

  async #keepWatching(first: number, signal: AbortSignal): Promise<void> {
    const key = this.#space.range(name).prefix;
    for (let startRevision = first, pauseMs = 0; ; ) {
      let watch: Watch | null = null;
      try {
        if (pauseMs > 0) await sleep(pauseMs, undefined, { signal });
        startRevision ||= (await this.#space.revision(signal)) + 1;
        // Progress reports keep the revision current, so that a restart of an idle watch is not behind a compaction.
        watch = this.#client.watch(key, { startRevision, only: 'puts', progress: true, signal });
        return await this.#read(watch);
      } catch (error) {
        const failure = error instanceof QuorateError ? error : null;
        if (signal.aborted || failure?.code === 'client-closed') return;
        if (failure?.hasMemberStopped) return this.warn('this process receives no more messages', error);
        if (watch !== null && watch.revision >= startRevision) {
          startRevision = watch.revision + 1;
          pauseMs = 0;
          this.#lastWarning = '';
        }
        const isRestored = failure?.code === 'cluster-restored';
        if (isRestored) this.#restores += 1;
        // After a restore, 0 asks for the present revision.
        const afterLoss = isRestored ? 0 : (failure?.compactedRevision ?? null);
        this.warn(afterLoss === null ? 'messages are delayed' : 'this process has missed messages', error);
        startRevision = afterLoss ?? startRevision;
        pauseMs = afterLoss === null ? Math.min(2 * pauseMs || pauseMinMs, pauseMaxMs) : 0;
      }
    }
  }

  async #read(watch: Watch): Promise<void> {
    for await (const event of watch) {
      const position = { restores: this.#restores, revision: event.revision };
      for (const line of event.text().split('\n')) this.#deliver(line, position);
    }
  }

  #deliver(line: string, position: Position): void {
    let message: unknown;
    try {
      message = fromLine(line);
    } catch (error) {
      this.warn(`another program writes to ${this.#space.range(name).prefix}`, error);
      return;
    }
    for (const listener of this.#listeners) callListener(listener, message, position);
  }

  /** Emits a process warning, unless it equals the last one. */
  warn(event: string, error: unknown): void {
    const warning = `${this.#label}: ${event}: ${error instanceof Error ? error.message : String(error)}`;
    if (warning !== this.#lastWarning) process.emitWarning(warning, 'QuorateWarning');
    this.#lastWarning = warning;
  }
}

/** As with an event of Node.js, what a listener throws is an uncaught exception. The caller goes on. */
export function callListener<Values extends unknown[]>(
  listener: (...values: Values) => unknown,
  ...values: Values
): void {
  try {
    listener(...values);
  } catch (error) {
    nextTick(() => {
      throw error;
    });
  }
}
