import type { QueueReader } from '../store/queue-reader.ts';

/** One request reads at most eight jobs, because each can be larger than 1 MiB. A job has two keys. */
const batchKeysMax = 8 * 2;
/**
 * `ReadGate` limits how many reads run at once. A value longer than this counts as several reads, because a member
 * refuses large reads if too many are pending.
 */
const smallValueLength = 32 * 1024;
/**
 * `ReadGate` limits how many reads run at once. Until the store has answered one, the size of the jobs is unknown, so
 * each key counts as this many reads.
 */
const firstKeyWeight = 4;

type Texts = (string | null)[];

export type BatchSource = {
  /**
   * Runs a query after all earlier writes have settled. `weigh` returns how much it counts against the limit of
   * concurrent reads.
   */
  read(query: (reader: QueueReader) => Promise<Texts>, weigh: () => number): Promise<Texts>;
  /** Returns a number that grows with every submitted write. */
  writeCount(): number;
};

/**
 * Combines reads that start at the same time into shared requests. BullMQ loads a list of jobs with one read for each
 * job.
 */
export class KeyBatches {
  readonly #source: BatchSource;
  #open: { readonly keys: string[]; readonly writeCount: number; readonly texts: Promise<Texts> } | null =
    null;
  #running = 0;
  /**
   * How much each key counts against the limit of concurrent reads, estimated from the sizes of the values that were
   * read last.
   */
  #keyWeight = firstKeyWeight;

  constructor(source: BatchSource) {
    this.#source = source;
  }

  /** Reads the values of keys at one revision. The value of a missing key is null. */
  async read(...keys: readonly string[]): Promise<Texts> {
    const writeCount = this.#source.writeCount();
    // Start a new request if the program has submitted a write since the last request was begun. That request would not
    // wait for the write, so this read could miss it.
    if (this.#open?.writeCount !== writeCount || this.#open.keys.length + keys.length > batchKeysMax) {
      const all: string[] = [];
      void Promise.resolve().then(() => (this.#open = null));
      this.#open = { keys: all, writeCount, texts: this.#send(all) };
    }
    const end = this.#open.keys.push(...keys);
    return (await this.#open.texts).slice(end - keys.length, end);
  }

  /** Sends one request. `read` may still add to `keys` until the next microtask, and the query runs only after that. */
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
