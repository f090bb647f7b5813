import assert from 'node:assert/strict';
import { setTimeout as sleep } from 'node:timers/promises';
import { type QuorateClient, QuorateError } from '@quorate/client';
import type { RandomStream } from '@quorate/raft/testing';

const prefix = 'ledger/';

type Entry = {
  readonly key: string;
  readonly value: string;
  /** While it is `putting` or `deleting`, the key may or may not exist. */
  state: 'putting' | 'present' | 'deleting' | 'absent';
  revision: number | null;
};

/** Writes keys, and knows which must exist. A key is put once and deleted at most once, so no put hides the loss of another. */
export class Ledger {
  acknowledged = 0;
  readonly #entries: Entry[] = [];
  readonly #random: RandomStream;

  constructor(random: RandomStream) {
    this.#random = random;
  }

  /** Makes one write after the other, until the signal is aborted. */
  async write(client: QuorateClient, signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      try {
        await this.#writeOne(client, signal);
        this.acknowledged += 1;
      } catch (error) {
        // The state of the entry allows both outcomes.
        if (!(error instanceof QuorateError)) throw error;
      }
      await sleep(this.#random.integer(10));
    }
  }

  /** Rejects unless the client's member has every write that was acknowledged, or that an earlier check has seen. */
  async check(client: QuorateClient): Promise<void> {
    const stored = new Map(
      (await Array.fromAsync(client.range({ prefix }))).map((one) => [one.keyText(), one]),
    );
    for (const entry of this.#entries) {
      const found = stored.get(entry.key);
      if (found === undefined) {
        assert(entry.state !== 'present', `the put of ${entry.key} is lost`);
        if (entry.state === 'deleting') entry.state = 'absent';
        continue;
      }
      assert(entry.state !== 'absent', `the deletion of ${entry.key} is lost`);
      assert(found.text() === entry.value, `${entry.key} has another value`);
      entry.revision ??= found.modRevision;
      assert(found.modRevision === entry.revision, `${entry.key} has another revision`);
      if (entry.state === 'putting') entry.state = 'present';
    }
  }

  async #writeOne(client: QuorateClient, signal: AbortSignal): Promise<void> {
    const random = this.#random;
    const mayBeNilext = random.chance(0.75);
    const old = this.#entries[random.integer(this.#entries.length + 1)];
    if (old?.state === 'present' && random.chance(0.4)) {
      old.state = 'deleting';
      await (mayBeNilext ? client.remove(old.key, { signal }) : client.delete(old.key, { signal }));
      old.state = 'absent';
      return;
    }
    const key = `${prefix}${this.#entries.length}`;
    const value = ''.padEnd(random.pick([20, 500, 10_000]), key);
    const entry: Entry = { key, value, state: 'putting', revision: null };
    this.#entries.push(entry);
    if (mayBeNilext) await client.set(key, value, { signal });
    else entry.revision = (await client.put(key, value, { signal })).revision;
    entry.state = 'present';
  }
}
