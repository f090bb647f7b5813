import { setTimeout as sleep } from 'node:timers/promises';
import { type QuorateClient, QuorateError } from '@quorate/client';
import type { RandomStream } from '@quorate/raft/testing';

const keysCount = 2_000;
const batchMax = 100;
const pauseMs = 50;
/** So long that a call survives every change of leaders. */
const timeoutMs = 120_000;

/** The numbers that a key may have: those of all writes that may take effect last. */
type Expected = { least: number; latest: number };

/**
 * Sets keys to ever higher numbers for as long as the run lasts, and finds out whether an acknowledged write is lost later:
 * in restarts, compactions, snapshots or with a replaced member. Each key has one writer, so its value is known.
 */
export class SteadyWriter {
  /** Explanations of violations. */
  readonly problems: string[] = [];
  readonly #client: QuorateClient;
  readonly #random: RandomStream;
  readonly #expected: readonly Expected[] = Array.from({ length: keysCount }, () => ({
    least: 0,
    latest: 0,
  }));
  readonly #pauseMs: number;
  #stopping = false;

  constructor(client: QuorateClient, random: RandomStream, pauseFactor: number) {
    this.#pauseMs = pauseMs * pauseFactor;
    this.#client = client;
    this.#random = random;
  }

  /** Writes and reads until it is stopped. */
  async run(): Promise<void> {
    while (!this.#stopping) {
      const first = this.#random.integer(keysCount - batchMax);
      const keys = Array.from({ length: this.#random.between(1, batchMax) }, (_, index) => first + index);
      await Promise.all(keys.map((key) => this.#write(key)));
      await this.#check(this.#random.integer(keysCount));
      await sleep(this.#pauseMs);
    }
  }

  stop(): void {
    this.#stopping = true;
  }

  /** Checks every key. To be called after the end of `run`. */
  async checkAll(): Promise<void> {
    if (this.#expected.every(({ least }) => least === 0)) this.problems.push('no write was acknowledged');
    const keys = [...this.#expected.keys()];
    for (let first = 0; first < keysCount; first += batchMax) {
      await Promise.all(keys.slice(first, first + batchMax).map((key) => this.#check(key)));
    }
  }

  async #write(key: number): Promise<void> {
    const expected = this.#expectedOf(key);
    const isCertain = expected.least === expected.latest;
    expected.latest += 1;
    const value = String(expected.latest).padEnd(this.#random.between(10, 1_000), '.');
    try {
      await this.#client.put(nameOf(key), value, { timeoutMs });
      // A write without an answer may take effect later than this one.
      if (isCertain) expected.least = expected.latest;
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
    }
  }

  async #check(key: number): Promise<void> {
    const { least, latest } = this.#expectedOf(key);
    try {
      const entry = await this.#client.get(nameOf(key), { timeoutMs });
      const value = Number.parseInt(entry?.text() ?? '0', 10);
      if (value < least || value > latest) {
        this.problems.push(`${nameOf(key)} is ${value} after ${least} was acknowledged, of ${latest} writes`);
      }
    } catch (error) {
      if (!(error instanceof QuorateError)) throw error;
    }
  }

  #expectedOf(key: number): Expected {
    const expected = this.#expected[key];
    if (expected === undefined) throw new RangeError(`there is no key ${key}`);
    return expected;
  }
}

function nameOf(key: number): string {
  return `soak/steady/${key}`;
}
