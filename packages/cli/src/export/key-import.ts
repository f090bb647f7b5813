import {
  type CallOptions,
  type KeyValue,
  operation,
  type QuorateClient,
  QuorateError,
} from '@quorate/client';
import {
  compareExisting,
  type ExistingKey,
  importedTtlMaxSeconds,
  leasesToCompare,
  readWallClockLeases,
  secondsLeft,
} from '@quorate/admin/transfer';
import type { ExportedEntry } from '../format/exported-lines.ts';
import type { Change } from '../undo/undo-hint.ts';
import type { FileSummary } from './check-entries.ts';
import { leaseSourceOf } from './lease-source.ts';

/** The default of `--max-txn-ops`, and well below that of `--max-request-bytes`. */
const stepMaxKeys = 128;
const stepMaxBytes = 256 * 1024;

/**
 * Several requests are in flight, so that the command, the network and the members' disks work at the same time. They have
 * about 1 MiB together, or they would time out on a slow link.
 */
function lanesFor({ valueMaxBytes }: FileSummary): number {
  return valueMaxBytes > stepMaxBytes ? 1 : 4;
}

/**
 * What an import does with the keys of a file. Two counts are of keys that stay with a live granted lease: `leased` for those
 * with another value, and `otherEnd` for those among the unchanged that have only another expiry.
 */
export type ImportCounts = Record<
  'created' | 'overwritten' | 'unchanged' | 'expired' | 'leased' | 'otherEnd',
  number
>;

type Write = { readonly entry: ExportedEntry; readonly outcome: 'created' | 'overwritten' };
/** `seconds` is null for a key that does not expire. */
type Put = { readonly key: Uint8Array; readonly value: Uint8Array; readonly seconds: number | null };

/** Writes the entries of a file to a cluster, each with the time that it has left. */
export class KeyImport {
  /** The keys that `run` has met so far. `created` and `overwritten` include those whose write has failed. */
  readonly counts: ImportCounts = {
    created: 0,
    overwritten: 0,
    unchanged: 0,
    expired: 0,
    leased: 0,
    otherEnd: 0,
  };
  readonly #client: QuorateClient;
  readonly #call: CallOptions;
  readonly #clock: { dateMs(): Promise<number> };
  /** The cluster's time at the start. It is not read for a file without expiring keys. */
  #startMs: number | null = null;
  #hasTtlPuts = true;
  #written = 0;
  #change: Change | null = null;

  constructor(client: QuorateClient, call: CallOptions, clock: { dateMs(): Promise<number> }) {
    this.#client = client;
    this.#call = call;
    this.#clock = clock;
  }

  /** The number of keys that `run` has written so far. */
  get written(): number {
    return this.#written;
  }

  /** What `run` has changed so far, also if it has failed. Null if that is nothing. */
  get change(): Change | null {
    return this.#change;
  }

  /**
   * Compares and writes the entries, a transaction at a time. With `includesLeased`, other values of live granted leases
   * are overwritten. After a failure, it waits for the transactions in flight, so that `written` and `change` include them.
   */
  async run(
    entries: AsyncIterable<ExportedEntry>,
    summary: FileSummary,
    includesLeased: boolean,
  ): Promise<void> {
    if (summary.hasExpiry) this.#startMs = await this.#clock.dateMs();
    const steps = stepsOf(entries);
    // A loop that throws closes the shared generator, which ends the other loops.
    const writeSteps = async (): Promise<void> => {
      for await (const step of steps) await this.#writeStep(await this.#plan(step, includesLeased));
    };
    const results = await Promise.allSettled(Array.from({ length: lanesFor(summary) }, writeSteps));
    const errors = results.flatMap((result): unknown[] =>
      result.status === 'rejected' ? [result.reason] : [],
    );
    if (errors.length > 0) throw errors.find(mayHaveWritten) ?? errors[0];
  }

  /** Compares the entries with the cluster's keys. */
  async #plan(entries: readonly ExportedEntry[], includesLeased: boolean): Promise<readonly Write[]> {
    const living = entries.filter((entry) => this.#secondsOf(entry, 0) !== 0);
    this.counts.expired += entries.length - living.length;
    const existing = await this.#readExisting(living);
    const leases = await readWallClockLeases(
      leaseSourceOf(this.#client, this.#call, this.#clock),
      leasesToCompare(existing.filter((each) => each !== null)),
    );
    const writes: Write[] = [];
    for (const [index, entry] of living.entries()) {
      const present = existing[index] ?? null;
      const comparison = present === null ? null : compareExisting(present, leases, this.#startMs ?? 0);
      if (comparison === 'same') this.counts.unchanged += 1;
      else if (comparison === 'held' && present?.hasSameValue === true) {
        this.counts.unchanged += 1;
        this.counts.otherEnd += 1;
      } else if (comparison === 'held' && !includesLeased) this.counts.leased += 1;
      else {
        const outcome = present === null ? 'created' : 'overwritten';
        this.counts[outcome] += 1;
        writes.push({ entry, outcome });
      }
    }
    return writes;
  }

  async #readExisting(entries: readonly ExportedEntry[]): Promise<(ExistingKey | null)[]> {
    const keys = entries.map(({ key }) => key);
    const found = await this.#client.getMany(keys, { ...this.#call, chunked: true });
    return entries.map((entry, index) => existingKeyOf(entry, found[index] ?? null));
  }

  async #writeStep(step: readonly Write[]): Promise<void> {
    const elapsedMs = this.#startMs === null ? 0 : (await this.#clock.dateMs()) - this.#startMs;
    const puts: Put[] = [];
    for (const { entry, outcome } of step) {
      const seconds = this.#secondsOf(entry, elapsedMs);
      if (seconds === 0) {
        this.counts[outcome] -= 1;
        this.counts.expired += 1;
      } else puts.push({ key: entry.key, value: entry.value, seconds });
    }
    if (puts.length === 0) return;
    const before = (await this.#commit(puts)) - 1;
    this.#written += puts.length;
    // Transactions may be answered in another order than they were applied.
    if (this.#change !== null && before < this.#change.revision)
      this.#change = { ...this.#change, revision: before };
    for (const { key } of puts)
      this.#change = widened(this.#change ?? { first: key, last: key, revision: before }, key);
  }

  #secondsOf({ expiry }: ExportedEntry, elapsedMs: number): number | null {
    if (expiry === null) return null;
    return Math.min(secondsLeft(expiry, this.#startMs ?? 0, elapsedMs), importedTtlMaxSeconds);
  }

  /** Resolves to the revision of the transaction. */
  async #commit(puts: readonly Put[]): Promise<number> {
    if (this.#hasTtlPuts) {
      const operations = puts.map(({ key, value, seconds }) =>
        operation.put(key, value, seconds === null ? {} : { ttlSeconds: seconds }),
      );
      try {
        const { revision } = await this.#client
          .transaction()
          .then(...operations)
          .commit(this.#call);
        return revision;
      } catch (error) {
        if (!lacksTtlPuts(error)) throw error;
        this.#hasTtlPuts = false;
      }
    }
    return this.#commitWithLeases(puts);
  }

  /** Keys that end in the same second share a lease. If the transaction fails, the empty leases expire. */
  async #commitWithLeases(puts: readonly Put[]): Promise<number> {
    const ttls = [...new Set(puts.map(({ seconds }) => seconds))].filter((seconds) => seconds !== null);
    const granted = await Promise.all(
      ttls.map((ttlSeconds) => this.#client.createLease({ ...this.#call, ttlSeconds, forKeys: true })),
    );
    const leases = new Map<number | null, bigint | undefined>(
      ttls.map((seconds, index) => [seconds, granted[index]?.id]),
    );
    const operations = puts.map(({ key, value, seconds }) =>
      operation.put(key, value, { lease: leases.get(seconds) ?? 0n }),
    );
    const { revision } = await this.#client
      .transaction()
      .then(...operations)
      .commit(this.#call);
    return revision;
  }
}

function existingKeyOf({ key, value, expiry }: ExportedEntry, present: KeyValue | null): ExistingKey | null {
  if (present === null) return null;
  const hasSameValue = Buffer.compare(present.value, value) === 0;
  return { key: Buffer.from(key).toString('latin1'), lease: present.lease, hasSameValue, expiry };
}

function widened(change: Change, key: Uint8Array): Change {
  if (Buffer.compare(key, change.first) < 0) return { ...change, first: key };
  return Buffer.compare(key, change.last) > 0 ? { ...change, last: key } : change;
}

function mayHaveWritten(error: unknown): boolean {
  return error instanceof QuorateError && error.outcome === 'unknown';
}

/** Whether etcd has refused the puts with a TTL in a transaction. */
function lacksTtlPuts(error: unknown): boolean {
  return error instanceof QuorateError && error.code === 'unimplemented';
}

async function* stepsOf(
  entries: AsyncIterable<ExportedEntry>,
): AsyncGenerator<readonly ExportedEntry[], void> {
  let step: ExportedEntry[] = [];
  let bytes = 0;
  for await (const entry of entries) {
    const size = entry.key.length + entry.value.length;
    if (step.length === stepMaxKeys || (step.length > 0 && bytes + size > stepMaxBytes)) {
      yield step;
      [step, bytes] = [[], 0];
    }
    step.push(entry);
    bytes += size;
  }
  if (step.length > 0) yield step;
}
