import type { QueueReader } from '../store/queue-reader.ts';

/** A job can have more than a MiB, so one request reads only eight. */
const batchKeysMax = 16;
/** A longer value counts as several reads, because a member refuses large reads that pile up. */
const smallValueLength = 32 * 1024;
/** The first requests of a list expect large values. */
const firstKeyWeight = 4;

type Texts = (string | null)[];

export type BatchSource = {
  /** Runs a query after all earlier writes. `weigh` is for `ReadGate`. */
  read(query: (reader: QueueReader) => Promise<Texts>, weigh: () => number): Promise<Texts>;
  /** Changes with every write that is submitted. */
  writeCount(): number;
};

/** Lets reads that are made together share requests, as those for the jobs of a list are. */
export class KeyBatches {
  readonly #source: BatchSource;
  #open: { readonly keys: string[]; readonly writeCount: number; readonly texts: Promise<Texts> } | null =
    null;
  #running = 0;
  /** For how many small reads a key counts, by the last answer. */
  #keyWeight = firstKeyWeight;

  constructor(source: BatchSource) {
    this.#source = source;
  }

  /** Reads keys at one revision. */
  async read(...keys: readonly string[]): Promise<Texts> {
    const writeCount = this.#source.writeCount();
    // A batch waits only for the writes before its first read.
    if (this.#open?.writeCount !== writeCount || this.#open.keys.length + keys.length > batchKeysMax) {
      const all: string[] = [];
      void Promise.resolve().then(() => (this.#open = null));
      this.#open = { keys: all, writeCount, texts: this.#send(all) };
    }
    const end = this.#open.keys.push(...keys);
    return (await this.#open.texts).slice(end - keys.length, end);
  }

  /** `keys` grows until the next microtask, which is before the query runs. */
  async #send(keys: readonly string[]): Promise<Texts> {
    if (this.#running++ === 0) this.#keyWeight = firstKeyWeight;
    try {
      return await this.#source.read(
        async (reader) => this.#weigh(await reader.texts(keys)),
        () => keys.length * this.#keyWeight,
      );
    } finally {
      this.#running -= 1;
    }
  }

  #weigh(texts: Texts): Texts {
    const length = texts.reduce((sum, text) => sum + (text?.length ?? 0), 0);
    this.#keyWeight = Math.max(1, Math.ceil(length / texts.length / smallValueLength));
    return texts;
  }
}
