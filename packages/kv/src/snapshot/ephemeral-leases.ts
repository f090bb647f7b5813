import { isEphemeralLease } from '@quorate/protocol';
import type { Fact, PositionedRecord } from '../engine/engine.ts';
import type { Key } from '../key-range.ts';
import { LeaseTable } from '../leases/lease-table.ts';
import { QuotaTable } from '../mvcc/quota-table.ts';
import { decodeHeader } from '../mvcc/record.ts';

/** The number of leases that a revision bump revokes, that of their keys, and their longest granted TTL, or 0. */
export type Revocation = { readonly leases: number; readonly keys: number; readonly ttlSeconds: number };

/**
 * The leases that a revision bump revokes, because the old cluster may have given their keys to other owners. A short
 * lease without keys is among them: its owner may have taken a lock with it after the snapshot.
 */
export class EphemeralLeases {
  /** The keys that these leases hold, each with the bytes that a quota counts for it. */
  readonly keys = new Map<Key, number>();
  readonly #ids = new Set<bigint>();
  readonly #entryNames = new Set<string>();
  #ttlSeconds = 0;

  get revocation(): Revocation {
    return { leases: this.#ids.size, keys: this.keys.size, ttlSeconds: this.#ttlSeconds };
  }

  /** It must get all metadata before the first record. */
  noteMetadata(facts: readonly Fact[]): void {
    const table = new LeaseTable();
    table.restore(facts);
    for (const lease of table.all()) {
      if (!isEphemeralLease(lease)) continue;
      this.#ids.add(lease.id);
      this.#ttlSeconds = Math.max(this.#ttlSeconds, lease.ttlSeconds);
      table.remove(lease.id);
    }
    for (const name of table.takeMetadata().removedFacts) this.#entryNames.add(name);
  }

  noteRecords(records: readonly PositionedRecord[]): void {
    if (this.#ids.size === 0) return;
    for (const { header, value } of records) {
      const { key, lease } = decodeHeader(header);
      if (this.#ids.has(lease)) this.keys.set(key, key.length + value.length);
      else this.keys.delete(key);
    }
  }

  /** Returns all metadata of the snapshot without these leases, and with quotas that no longer count their keys. */
  revokedIn(facts: readonly Fact[]): Fact[] {
    const quotas = new QuotaTable();
    quotas.restore(facts);
    for (const [key, bytes] of this.keys) quotas.addChange(quotas.of(key), key, -bytes, -1);
    quotas.endStep();
    const changed = new Map(quotas.takeMetadata().facts.map((fact) => [fact.name, fact]));
    return facts
      .filter(({ name }) => !this.#entryNames.has(name))
      .map((fact) => changed.get(fact.name) ?? fact);
  }
}
