import assert from 'node:assert/strict';
import { hash } from 'node:crypto';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { openBackupReader } from '@quorate/backup/node';
import { openMember, type QuorateClient, restoreMemberAt } from 'quorate';
import { eventually } from '../../system/harness/eventually.ts';
import { bulkPrefix, patient } from './bulk.ts';
import { Check } from './check.ts';
import { readJournals } from './journal.ts';
import { expiringPrefix, writesPrefix } from './journaled-load.ts';
import type { LoadedProcesses } from './loaded-processes.ts';

/** Every key of a store, with its version, its revision and its value. */
type Listing = ReadonlyMap<string, string>;
/** `expected` has the writes that were acknowledged before `revision` was read, and were not deleted yet. */
type Audit = { readonly revision: number; readonly listing: Listing; readonly expected: Listing };

/**
 * Compares the store with the journals. It keeps the store small by deleting each written key after two audits have
 * seen it. Nothing else deletes those keys, so a write that takes effect at any time appears in some audit.
 */
export class Auditor {
  readonly #cluster: LoadedProcesses;
  readonly #audits: Audit[] = [];
  readonly #deleted = new Set<string>();
  readonly #acknowledged = new Check('every acknowledged write is there, once', 'comparisons');
  readonly #agreement = new Check('all members have the same data', 'listings');
  readonly #refused = new Check('no write with the outcome none is there', 'writes');
  readonly #counters = new Check('increments and transactions count once', 'counters');
  readonly #backedUp = new Check('the restored backup has every acknowledged write', 'comparisons');
  readonly #restored = new Check('the backup has no gap, and equals the store at every audit', 'restores');

  constructor(cluster: LoadedProcesses) {
    this.#cluster = cluster;
  }

  get checks(): readonly Check[] {
    return [
      this.#acknowledged,
      this.#refused,
      ...(this.#cluster.observers.length > 1 ? [this.#agreement] : []),
      this.#counters,
      this.#backedUp,
      this.#restored,
    ];
  }

  /** Resolves to the number of keys in the store. */
  async audit(): Promise<number> {
    const { observers, directory } = this.#cluster;
    const [first, ...others] = observers;
    const expected = new Map<string, string>();
    for (const write of await readJournals(directory, 'write')) {
      if (write.outcome === 'acknowledged' && !this.#deleted.has(write.key))
        expected.set(write.key, `1 ${write.revision} ${write.key}`);
    }
    const { revision } = await first.rangePage({ prefix: '' }, { countOnly: true, ...patient });
    const listing = await list(first, revision);
    compare(this.#acknowledged, expected, listing, `at revision ${revision}`);
    for (const key of listing.keys())
      if (this.#deleted.has(key)) this.#acknowledged.observe(`${key} is back after its deletion`);
    for (const other of others)
      this.#agreement.observe(findDifference(listing, await list(other, revision), String(other.endpoints)));
    this.#audits.push({ revision, listing, expected });
    return listing.size;
  }

  /** Deletes the written keys that the audit before the last has seen. */
  async sweep(): Promise<void> {
    const seen = [...(this.#audits.at(-2)?.listing.keys() ?? [])];
    const keys = seen.filter((key) => key.startsWith(writesPrefix) && !this.#deleted.has(key));
    for (const key of keys) this.#deleted.add(key);
    while (keys.length > 0) {
      const batch = keys.splice(0, 100);
      await this.#cluster.observers[0].transact((tx) => {
        for (const key of batch) tx.delete(key);
      }, patient);
    }
  }

  /** Call it after the last audit, when the load has stopped. */
  async checkOutcomes(): Promise<void> {
    for (const write of await readJournals(this.#cluster.directory, 'write')) {
      if (write.outcome !== 'none') continue;
      const isThere = this.#audits.some(({ listing }) => listing.has(write.key));
      this.#refused.observe(isThere ? `${JSON.stringify(write)} took effect` : null);
    }
    const living = new Set([...this.#cluster.running].map(({ name }) => name));
    for (const [name, progress] of this.#cluster.reported) {
      for (const kind of ['increments', 'transactions'] as const) {
        const stored = Number(
          (await this.#cluster.observers[0].get(`${kind}/${name}`, patient))?.text() ?? 0,
        );
        // A process that has ended may have done more after its last report.
        const isRight = living.has(name) ? stored === progress[kind] : stored >= progress[kind];
        this.#counters.observe(isRight ? null : `${kind}/${name} is ${stored}, but was ${progress[kind]}`);
      }
    }
  }

  /** The cluster must still run, so that it uploads the last writes. */
  async awaitBackup(): Promise<void> {
    const spans = await eventually('the backup has the last audit', async () => {
      const { chains } = (await openBackupReader({ url: this.#cluster.backupUrl })).catalog;
      const all = chains.flatMap((chain) => chain.spans);
      assert.ok(all.some(({ end }) => end.revision >= (this.#audits.at(-1)?.revision ?? 0)));
      return all;
    });
    if (spans.length !== 1) this.#restored.observe(`the backup has ${spans.length} spans`);
  }

  /** Restores the backup at the revision of each audit, because the last state lacks the deleted keys. */
  async checkBackup(): Promise<void> {
    const dataDir = join(this.#cluster.directory, 'restored');
    for (const { revision, listing, expected } of this.#audits) {
      await restoreMemberAt(
        { dataDir },
        { url: this.#cluster.backupUrl, revision, bumpRevision: 1_000_000_000, wait: false },
      );
      const restored = await listDirectory(dataDir);
      compare(this.#backedUp, expected, restored, `in the restore of revision ${revision}`);
      this.#restored.observe(findDifference(listing, restored, `the restore of revision ${revision}`));
      await rm(dataDir, { recursive: true });
    }
  }
}

async function listDirectory(dataDir: string): Promise<Listing> {
  await using member = await openMember({ dataDir });
  return await list(member.client);
}

async function list(client: QuorateClient, revision?: number): Promise<Listing> {
  const listing = new Map<string, string>();
  for await (const entry of client.range({ prefix: '' }, { revision, ...patient })) {
    const key = entry.keyText();
    // In a restored store, these keys may expire before they are read.
    if (key.startsWith(expiringPrefix)) continue;
    const value = key.startsWith(bulkPrefix) ? hash('sha1', entry.value) : entry.text();
    listing.set(key, `${entry.version} ${entry.modRevision} ${value}`);
  }
  return listing;
}

function compare(check: Check, expected: Listing, found: Listing, where: string): void {
  for (const [key, entry] of expected)
    check.observe(found.get(key) === entry ? null : `${key} is "${found.get(key)}" ${where}, not "${entry}"`);
}

function findDifference(expected: Listing, found: Listing, owner: string): string | null {
  const key = [...expected.keys(), ...found.keys()].find((each) => expected.get(each) !== found.get(each));
  return key === undefined ? null : `${owner} has ${key} as "${found.get(key)}", not "${expected.get(key)}"`;
}
