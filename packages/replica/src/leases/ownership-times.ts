import type { Lease } from '@quorate/kv';
import { isOwnershipLease } from '@quorate/protocol';
import { lastTerm, type Term } from '@quorate/raft';
import { toStorageError } from '@quorate/storage';
import type { Driver } from '../driver/driver.ts';
import type { AppliedBatch, Feature } from '../driver/feature.ts';
import type { MachineTime, RenewalFile } from '../options/renewal-file.ts';
import { endTimeAt } from './end-time.ts';
import {
  decodeRecords,
  elapsedSince,
  encodeRecords,
  recordBytes,
  type RenewalRecord,
} from './renewal-record.ts';

/**
 * Lets ownership leases count downtime without a log entry for each renewal (decision 0037). The leader keeps one
 * record for each lease in the renewal file, and overwrites it before it answers a grant or a renewal. The next start
 * subtracts the elapsed time from the lease, but only if the record has the term of the last log entry: no other leader
 * can have renewed the lease then.
 *
 * A lease without such a record gets what the log gives it. So a missing record is always safe, and an outdated one
 * never is.
 */
export class OwnershipTimes implements Feature {
  /** Whether the member was the only voter when it was opened. Only then does it count downtime. */
  readonly isAlone: boolean;
  readonly #driver: Driver;
  readonly #file: RenewalFile;
  readonly #openedTerm: Term;
  readonly #openedIndex: number;
  /** The records of the last leader, until this member leads. */
  readonly #found = new Map<bigint, RenewalRecord>();
  /** The term of the records that this member writes. Null until it leads. */
  #term: Term | null = null;
  /** The remaining time of each lease when that term began. */
  #inheritedMs = new WeakMap<Lease, number>();
  #hasOverdue = false;
  #records = new Map<bigint, { readonly slot: number; readonly record: RenewalRecord }>();
  #freeSlots: number[] = [];
  #hasWarned = false;

  constructor(driver: Driver, file: RenewalFile) {
    const { configuration, term, state } = driver.core;
    this.#driver = driver;
    this.#file = file;
    this.#openedTerm = term;
    this.#openedIndex = state.log.lastIndex;
    const voters = [...configuration.voters, ...configuration.outgoingVoters];
    this.isAlone = voters.length === 1 && voters[0] === driver.memberId;
    for (const record of decodeRecords(file.found)) {
      if (record.term === lastTerm(state.log)) this.#found.set(record.id, record);
    }
  }

  /** Whether a lease had run out when this member began to lead. */
  get hasOverdue(): boolean {
    return this.#hasOverdue;
  }

  /** The remaining time of a lease when this member began to lead, in milliseconds. Undefined if only the log tells that. */
  inheritedMs(lease: Lease): number | undefined {
    return this.#term === this.#driver.core.term ? this.#inheritedMs.get(lease) : undefined;
  }

  /** Call it before the renewal of any lease is answered. Throws, and stops the member, if an outdated record stays in the file. */
  renewed({ id, ttlSeconds }: Lease): void {
    if (!isOwnershipLease(id)) return;
    this.#record(id, ttlSeconds * 1000, this.#records.get(id)?.record.ownerMaySurvive ?? true);
  }

  applied({ results, last }: AppliedBatch): void {
    const { core, store } = this.#driver;
    if (core.role === 'leader' && core.term === last.term && this.#term !== core.term) this.#begin(core.term);
    for (const { index, outcome, endedLeases } of results) {
      if (index <= this.#openedIndex) continue;
      if (endedLeases !== undefined) for (const id of endedLeases) this.#forget(id);
      if (outcome.response?.$case !== 'leaseGrant') continue;
      const lease = store.lease(outcome.response.leaseGrant.ID);
      if (lease === undefined || !isOwnershipLease(lease.id)) continue;
      this.#inheritedMs.delete(lease);
      this.#record(lease.id, lease.remainingMs, this.#file.hasOutsideOwners);
    }
  }

  async close(): Promise<void> {
    try {
      // When a member fails, its process goes on running, and so may the lease owners in it.
      if (this.#driver.failure === null) return;
      for (const { slot, record } of this.#records.values())
        this.#write(encodeRecords([{ ...record, ownerMaySurvive: true }]), slot);
    } catch (error) {
      this.#driver.logger.warn({ err: error }, 'could not update the renewals of locks');
    } finally {
      this.#file.close();
    }
  }

  /**
   * Subtracts the downtime from the leases, and records their remaining times in the new term. After a crash before
   * that write, the downtime does not count at all.
   */
  #begin(term: Term): void {
    const at = this.#file.now();
    const countsDowntime = this.isAlone && term === this.#openedTerm + 1;
    const records: RenewalRecord[] = [];
    const unstepped = { ...at, wallMs: at.wallMs - this.#file.clockStepMs() };
    this.#term = term;
    this.#inheritedMs = new WeakMap();
    for (const lease of this.#driver.store.leases()) {
      if (!isOwnershipLease(lease.id)) continue;
      const found = countsDowntime ? this.#found.get(lease.id) : undefined;
      const remainingMs = Math.min(
        lease.remainingMs,
        countsDowntime ? this.#leftMs(lease, unstepped) : Infinity,
      );
      if (countsDowntime) this.#inheritedMs.set(lease, remainingMs);
      records.push({ id: lease.id, term, remainingMs, at, ownerMaySurvive: found?.ownerMaySurvive ?? true });
    }
    this.#found.clear();
    this.#hasOverdue = records.some(({ remainingMs }) => remainingMs <= 0);
    this.#records = new Map(records.map((record, slot) => [record.id, { slot, record }]));
    this.#freeSlots = [];
    // The rest of the file has records of earlier terms, which no start trusts any more.
    if (records.length > 0) this.#write(encodeRecords(records), 0);
  }

  /** Without a record, a lease lasts until its logged end, if it has one. */
  #leftMs(lease: Lease, now: MachineTime): number {
    const found = this.#found.get(lease.id);
    if (found !== undefined) return found.remainingMs - elapsedSince(found, now);
    return endTimeAt(lease, now.wallMs) - now.wallMs;
  }

  #record(id: bigint, remainingMs: number, ownerMaySurvive: boolean): void {
    if (this.#term === null) return;
    const slot = this.#records.get(id)?.slot ?? this.#freeSlots.pop() ?? this.#records.size;
    const record = { id, term: this.#term, remainingMs, at: this.#file.now(), ownerMaySurvive };
    this.#records.set(id, { slot, record });
    this.#write(encodeRecords([record]), slot);
  }

  /** Erases the record of an ended lease. Its id may be granted again, and the record would then be outdated. */
  #forget(id: bigint): void {
    const slot = this.#records.get(id)?.slot;
    if (slot === undefined) return;
    this.#records.delete(id);
    this.#freeSlots.push(slot);
    this.#write(new Uint8Array(recordBytes), slot);
  }

  /** A write that fails may leave an outdated record, so the file is emptied then, which needs no room on the disk. */
  #write(bytes: Uint8Array, slot: number): void {
    try {
      this.#file.write(bytes, slot * recordBytes);
    } catch (error) {
      this.#empty();
      const message = 'cannot record the renewals of locks, so the next downtime may not count for them';
      if (!this.#hasWarned) this.#driver.logger.warn({ err: error, standing: 'renewals' }, message);
      this.#hasWarned = true;
    }
  }

  #empty(): void {
    try {
      this.#file.empty();
    } catch (error) {
      const failure = toStorageError(error, 'recording a renewal in', this.#file.path);
      this.#driver.fail(failure);
      throw failure;
    }
  }
}
