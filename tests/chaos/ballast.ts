import assert from 'node:assert/strict';
import type { QuorateClient } from '@quorate/client';
import type { CallRecord } from './call-history.ts';
import type { StoreAccess } from './store-access.ts';
import { type StoreView, viewOperation, viewResult } from './store-view.ts';

/** The keys of the ballast come after those of all clients. */
export const ballastPrefix = '~ballast/';
const valueBytes = 256;
const keysPerCall = 10_000;
/** This part of the keys has an older version, which a compaction removes during the faults. */
const rewrittenPart = 1 / 4;

/**
 * Keys that make a store large, so that snapshots take seconds and the index has a file. They are written before the
 * faults. Clients see neither them nor their revisions, so their history is that of a store that began empty.
 */
export class Ballast {
  /** The number of revisions that the ballast has taken. */
  readonly revisions: number;
  readonly #keys: number;

  /** Fills an empty store. */
  static async write(client: QuorateClient, keys: number): Promise<Ballast> {
    await putAll(client, Math.floor(keys * rewrittenPart), () => 'old');
    await putAll(client, keys, valueOf);
    const { revision } = await client.rangePage({ key: ballastPrefix });
    return new Ballast(keys, revision - 1);
  }

  private constructor(keys: number, revisions: number) {
    this.#keys = keys;
    this.revisions = revisions;
  }

  /** Access to the store without the ballast. */
  hiddenFrom(access: StoreAccess): StoreAccess {
    const inward = shiftedBy(this.revisions);
    const outward = shiftedBy(-this.revisions);
    return async (operation, signal) => {
      const result = viewResult(await access(viewOperation(operation, inward), signal), outward);
      // A member that has restarted may still apply the ballast. For clients that is the empty store.
      const mayBeOld = operation.type === 'range' && operation.serializable;
      const isOlder = result.type === 'range' && result.revision !== null && result.revision < 1;
      return mayBeOld && isOlder ? { ...result, revision: 1 } : result;
    };
  }

  /** Calls through `hiddenFrom`, with the results as the store gave them. */
  inWholeStore(records: readonly CallRecord[]): readonly CallRecord[] {
    const inward = shiftedBy(this.revisions);
    return records.map((record) =>
      record.result === null ? record : { ...record, result: viewResult(record.result, inward) },
    );
  }

  /** Rejects unless the client's member has every key with its value. */
  async check(client: QuorateClient): Promise<void> {
    let number = 0;
    for await (const entry of client.range({ prefix: ballastPrefix })) {
      assert.equal(entry.keyText(), keyOf(number));
      assert.equal(entry.text(), valueOf(number));
      number += 1;
    }
    assert.equal(number, this.#keys, `${number} of ${this.#keys} keys are there`);
  }
}

async function putAll(client: QuorateClient, keys: number, value: (number: number) => string): Promise<void> {
  for (let first = 0; first < keys; first += keysPerCall) {
    const numbers = Array.from({ length: Math.min(keysPerCall, keys - first) }, (_, at) => first + at);
    const entries = numbers.map((number) => [keyOf(number), value(number)] as const);
    await client.putMany(entries, { chunked: true });
  }
}

function keyOf(number: number): string {
  return `${ballastPrefix}${String(number).padStart(9, '0')}`;
}

function valueOf(number: number): string {
  return ''.padEnd(valueBytes, `${number} `);
}

function shiftedBy(revisions: number): StoreView {
  return {
    key: (key) => key,
    end: (end) => (end === null || end > ballastPrefix ? ballastPrefix : end),
    revision: (revision) => revision + revisions,
  };
}
