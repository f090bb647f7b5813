import {
  batchedWritesOf,
  type CommandBody,
  type DecodedCommand,
  type Engine,
  Store,
  type StoreEntry,
} from '@quorate/kv';
import { decodeEntry } from '../format/segment.ts';

const nobody = { awaits: () => false };
/** Entries are applied in batches of at most these sizes, between which other work runs. */
const batchMaxEntries = 256;
const batchMaxBytes = 256 * 1024;

/** An empty engine for temporary use. */
export interface Scratch {
  readonly engine: Engine;
  /** Lets other work run, and the engine catch up. */
  pause(): Promise<void>;
  /** Removes what the closed engine has left. */
  remove(): Promise<void>;
}

export type ScratchSource = {
  readonly openScratch: () => Promise<Scratch>;
  readonly signal?: AbortSignal | undefined;
};

/** A store of no cluster, on a scratch engine. */
export class ScratchStore implements AsyncDisposable {
  readonly store: Store;
  readonly #scratch: Scratch;
  readonly #signal: AbortSignal | undefined;
  #closing: Promise<void> | null = null;

  /** Once `signal` is aborted, the methods reject with its reason. */
  static async open({ openScratch, signal }: ScratchSource): Promise<ScratchStore> {
    return new ScratchStore(await openScratch(), signal);
  }

  private constructor(scratch: Scratch, signal: AbortSignal | undefined) {
    this.store = Store.open(scratch.engine);
    this.#scratch = scratch;
    this.#signal = signal;
  }

  install(content: AsyncIterable<Uint8Array>): Promise<void> {
    return this.store.install(content, () => this.pause());
  }

  /** Applies the entries that follow the last applied one. */
  async apply(entries: readonly StoreEntry[]): Promise<void> {
    let batch: StoreEntry[] = [];
    let bytes = 0;
    for (const entry of entries) {
      batch.push({ ...entry, decoded: decodeEntry(entry) });
      bytes += entry.data?.length ?? 0;
      if (batch.length < batchMaxEntries && bytes < batchMaxBytes && entry !== entries.at(-1)) continue;
      while (this.store.appliedIndex < entry.index) {
        this.store.applySlice(batch, nobody);
        await this.pause();
      }
      [batch, bytes] = [[], 0];
    }
  }

  /**
   * Applies entries until the store has a revision. An entry may make many, so each write is applied as an entry of its own.
   * The store's applied index is then no longer that of the log, and nothing more can be applied.
   */
  async applyThroughRevision(entries: readonly StoreEntry[], revision: number): Promise<void> {
    const { store } = this;
    for (const entry of entries) {
      const command = decodeEntry(entry);
      if (command === undefined) continue;
      for (const body of singleWrites(command)) {
        if (store.revision >= revision) return;
        const index = store.appliedIndex + 1;
        store.apply([{ ...entry, index, decoded: { ...command, body } }], nobody);
        if (index % batchMaxEntries === 0) await this.pause();
      }
    }
  }

  /** Lets other work run, and the engine catch up. */
  async pause(): Promise<void> {
    await this.#scratch.pause();
    this.#signal?.throwIfAborted();
  }

  /** Removes the data. May be called again. */
  close(): Promise<void> {
    return (this.#closing ??= this.#remove());
  }

  async #remove(): Promise<void> {
    try {
      // Closing the store would write its index for a next start.
      await this.#scratch.engine.close();
    } finally {
      await this.#scratch.remove();
    }
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.close();
  }
}

/** Commands that together do what this one does, and each of which makes at most one revision. */
function singleWrites({ body, author }: DecodedCommand): readonly CommandBody[] {
  if (body.$case === 'expireLeases') {
    return body.expireLeases.ids.map((id) => ({
      ...body,
      expireLeases: { ...body.expireLeases, ids: [id] },
    }));
  }
  if (body.$case !== 'putMany' && body.$case !== 'writeBatch') return [body];
  const { writes, isAcknowledged } =
    body.$case === 'writeBatch'
      ? body.writeBatch
      : { writes: batchedWritesOf(body.putMany, author ?? undefined), isAcknowledged: false };
  return writes.map((write) => ({ $case: 'writeBatch', writeBatch: { writes: [write], isAcknowledged } }));
}

/** The name of a folder in which a state is built begins with this, and ends with six random characters. */
export const scratchPrefix = 'quorate-scratch-';
