import assert from 'node:assert/strict';
import type { QuorateClient } from 'quorate';

type Entry = { readonly key: Uint8Array; readonly value: Uint8Array };

/** The keys of one row, with the values that the store must have. An index beyond the last key starts again at the first. */
export class Keys {
  readonly #client: QuorateClient;
  readonly #prefix: string;
  readonly #valueBytes: number;
  readonly #values: string[];
  #changes = 0;
  #revision = 0;

  private constructor(client: QuorateClient, prefix: string, count: number, valueBytes: number) {
    this.#client = client;
    this.#prefix = prefix;
    this.#valueBytes = valueBytes;
    this.#values = new Array<string>(count).fill('');
  }

  /** Writes `count` keys below `prefix`. */
  static async fill(client: QuorateClient, prefix: string, count: number, valueBytes = 256): Promise<Keys> {
    const keys = new Keys(client, prefix, count, valueBytes);
    await keys.putAll();
    return keys;
  }

  /** The end of the range of all keys. */
  get end(): string {
    return `${this.#prefix}0`;
  }

  /** The revision of the next write, if all before it were checked. */
  get nextRevision(): number {
    return this.#revision + 1;
  }

  name(index: number): string {
    return `${this.#prefix}/${String(index % this.#values.length).padStart(8, '0')}`;
  }

  /** Returns a new value for a key, and expects it from now on. */
  change(index: number): string {
    this.#changes += 1;
    const value = String(this.#changes).padEnd(this.#valueBytes, 'v');
    this.#values[index % this.#values.length] = value;
    return value;
  }

  /** Starts a put of a new value for every key at once. */
  async putAll(): Promise<void> {
    const puts = this.#values.map((_, index) => this.#client.put(this.name(index), this.change(index)));
    const revisions = (await Promise.all(puts)).map(({ revision }) => revision);
    assert(Math.min(...revisions) > this.#revision, 'a put has answered with an old revision');
    this.#revision = Math.max(...revisions);
  }

  /** For a write that is the only one since the last check or `putAll`. */
  checkNextRevision(revision: number): void {
    this.#revision += 1;
    assert.equal(revision, this.#revision, `a put has the revision ${revision}, not ${this.#revision}`);
  }

  checkEntry(index: number, entry: Entry | null | undefined): void {
    const name = this.name(index);
    assert(entry !== null && entry !== undefined && textOf(entry.key) === name, `${name} is missing`);
    assert(textOf(entry.value) === this.#values[index % this.#values.length], `${name} has a wrong value`);
  }

  /** Reads all keys, and checks their values. */
  async checkStore(): Promise<void> {
    let index = 0;
    for await (const entry of this.#client.range({ from: this.name(0), to: this.end })) {
      this.checkEntry(index, entry);
      index += 1;
    }
    assert.equal(index, this.#values.length, `the store has ${index} keys below ${this.#prefix}`);
  }
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString();
}
