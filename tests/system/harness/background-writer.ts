import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type QuorateClient, QuorateError } from '@quorate/client';
import { eventually } from './eventually.ts';

/** The pause between two writes of a loop, so that writes do not keep the members busy. */
const pauseMs = 10;

/**
 * Writes one key after the other while a test injects faults, and remembers the acknowledged writes. Each key is
 * written once, so the store must have all acknowledged ones at the end.
 */
export class BackgroundWriter {
  readonly acknowledged = new Map<string, string>();
  /** The errors of failed writes. These writes may or may not have taken effect. */
  readonly failures: string[] = [];
  #stopping = false;
  readonly #loops: readonly Promise<void>[];

  /** Starts at once, with `parallel` requests in flight. Ends with `stop`, or when the client is closed. */
  constructor(client: QuorateClient, prefix: string, parallel = 4) {
    this.#loops = Array.from({ length: parallel }, (_, index) => this.#loop(client, `${prefix}/${index}`));
  }

  /** Waits until `count` more writes are acknowledged, so that the cluster makes progress again. */
  async progress(count: number): Promise<void> {
    const wanted = this.acknowledged.size + count;
    await eventually(`${count} more acknowledged writes`, () => {
      assert(this.acknowledged.size >= wanted, `${this.acknowledged.size} of ${wanted}`);
    });
  }

  async stop(): Promise<void> {
    this.#stopping = true;
    await Promise.all(this.#loops);
  }

  /** Asserts that the content of the store (lines `key=value ...`) has every acknowledged write. */
  assertContained(content: readonly string[]): void {
    const found = new Set(content.map((line) => line.split(' ')[0]));
    const lost = [...this.acknowledged].filter(([key, value]) => !found.has(`${key}=${value}`));
    assert.deepEqual(lost, [], `${lost.length} of ${this.acknowledged.size} acknowledged writes are lost`);
  }

  async #loop(client: QuorateClient, prefix: string): Promise<void> {
    for (let number = 0; !this.#stopping; number += 1) {
      const key = `${prefix}/${number}`;
      const value = `value-${number}`;
      const acknowledged = await client.put(key, value).then(
        () => true,
        (error: unknown) => {
          this.failures.push(String(error));
          // A test that has failed does not call `stop`, and these loops would keep its process running for ever.
          if (error instanceof QuorateError && error.code === 'client-closed') this.#stopping = true;
          return false;
        },
      );
      if (acknowledged) {
        this.acknowledged.set(key, value);
      }
      await sleep(pauseMs);
    }
  }
}
